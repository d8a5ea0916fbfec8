/** A self-signed certificate in two files, as an administrator has them. */
import "reflect-metadata";
import { webcrypto } from "node:crypto";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import * as x509 from "@peculiar/x509";
import { onTestFinished } from "vitest";
import type { CertificateFiles } from "../../adapters/certificates/certificate-files.ts";

const ALGORITHM = { name: "ECDSA", namedCurve: "P-256", hash: "SHA-256" } as const;
const DAY_MS = 86_400_000;

/** Call it inside a test; the folder is removed when the test ends. */
function temporaryFolder(): string {
  const folder = mkdtempSync(join(tmpdir(), "redoubt-certificate-"));
  onTestFinished(() => rmSync(folder, { recursive: true, force: true }));
  return folder;
}

export async function writeCertificate(
  name: string,
  { folder = temporaryFolder(), endsAt = Date.now() + DAY_MS, lifetimeMs = 30 * DAY_MS } = {},
): Promise<CertificateFiles> {
  x509.cryptoProvider.set(webcrypto as never);
  const keys = await webcrypto.subtle.generateKey(ALGORITHM, true, ["sign", "verify"]);
  const certificate = await x509.X509CertificateGenerator.createSelfSigned({
    name: `CN=${name}`,
    notBefore: new Date(endsAt - lifetimeMs),
    notAfter: new Date(endsAt),
    signingAlgorithm: ALGORITHM,
    keys: keys as never,
    extensions: [new x509.SubjectAlternativeNameExtension([{ type: "dns", value: name }])],
  });
  const files = { certificate: join(folder, "cert.pem"), key: join(folder, "key.pem") };
  const secret = Buffer.from(await webcrypto.subtle.exportKey("pkcs8", keys.privateKey)).toString("base64");
  writeFileSync(files.certificate, certificate.toString("pem"));
  writeFileSync(files.key, `-----BEGIN PRIVATE KEY-----\n${secret}\n-----END PRIVATE KEY-----\n`);
  return files;
}
