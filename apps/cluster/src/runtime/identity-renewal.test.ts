import { join } from "node:path";
import { expect, test } from "vitest";
import { testFolder } from "../../../../tooling/test/test-folder.test-support.ts";
import { createCertificateAuthority } from "../adapters/certificates/certificate-authority.ts";
import { certifyHere } from "./identity-files.ts";
import { identityAge } from "./identity-renewal.ts";

const HOUR_MS = 3_600_000;

test("a certificate is old after eight hours, and invalid a day later or when the clock is set back", async () => {
  const scratch = testFolder();
  const folder = join(scratch, "tls");
  expect(identityAge(folder)).toBeUndefined();
  const authority = await createCertificateAuthority(join(scratch, "ca"), "one");
  await certifyHere(authority, { component: "node-agent", server: "node-1" }, folder);
  const ages = [0, 7, 9, 23, 25, -1].map((hours) => identityAge(folder, Date.now() + hours * HOUR_MS));
  expect(ages).toEqual(["fresh", "fresh", "old", "old", "ended", "ended"]);
});
