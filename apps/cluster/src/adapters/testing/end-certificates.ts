/**
 * Replaces all of a cluster's server certificates with ones about to expire, as if the clock had changed:
 * `end-certificates.ts <data folder> <milliseconds> [<authority's folder>]`. Prints how many were replaced.
 */
import { existsSync, readdirSync } from "node:fs";
import { join } from "node:path";
import { componentOf } from "@redoubt/shared";
import { dataLayout, TLS_FILES } from "../../runtime/data-layout.ts";
import { writeKeys } from "../../runtime/identity-files.ts";
import { openCertificateAuthority } from "../certificates/certificate-authority.ts";
import { generateLinkKeyPair } from "../certificates/index.ts";

const [, , data = "", lifetimeMs = "1000", authorityFolder] = process.argv;
const layout = dataLayout(data);
const authority = await openCertificateAuthority(authorityFolder ?? layout.authority);
const nodes = readdirSync(join(data, "nodes"));
const folders = nodes.flatMap((node) =>
  readdirSync(layout.nodeFolder(node)).map((server) => ({ server, folder: layout.tls(node, server) })),
);
const certified = folders.filter(({ folder }) => existsSync(join(folder, TLS_FILES.certificate)));
for (const { server, folder } of certified) {
  const { privateKeyPem, publicKeyPem } = await generateLinkKeyPair();
  const request = { component: componentOf(server) ?? "node-agent", server, publicKeyPem };
  const issued = await authority.issueCertificate({ ...request, lifetimeHours: Number(lifetimeMs) / 3_600_000 });
  writeKeys(folder, privateKeyPem, issued.certificatePem);
}
console.log(certified.length);
