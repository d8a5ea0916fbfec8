import { cpSync, readFileSync, rmSync } from "node:fs";
import { join } from "node:path";
import { beforeEach, expect, test } from "vitest";
import { createCertificateAuthority } from "../../../adapters/certificates/certificate-authority.ts";
import { generateEvidenceKeyPair } from "../../../adapters/certificates/index.ts";
import { writeSecretFiles } from "../../../adapters/disk/secret-files.ts";
import { useScratch } from "../../../adapters/testing/scratch.test-support.ts";
import { applyPhase, stageSecrets } from "../../cluster/rotation/secret-versions.ts";
import { recordKeys, replacedKeys } from "./key-records.ts";

const scratch = useScratch();
const at = (...path: string[]) => join(scratch.path, ...path);
const problems = () => replacedKeys(at("own"), []).map(({ path, problem }) => `${path} ${problem}`);
const take = (from: string, path: string) => cpSync(at(from, path), at("own", path), { recursive: true });
const stage = () => stageSecrets(at("own"), "test", { id: "1", groups: ["authority", "user-key", "access"] });

beforeEach(async () => {
  for (const name of ["own", "other"]) {
    await createCertificateAuthority(at(name, "ca"), "test");
    const { privateKeyPem, publicKeyPem } = await generateEvidenceKeyPair();
    const secrets = ["user-key", "auth-secret", "admin-token"].map((file) => [`secrets/${file}`, name.repeat(20)]);
    const membership = { "ca/membership-key.pem": privateKeyPem, "ca/membership-key.pem.pub": publicKeyPem };
    writeSecretFiles(at(name), { ...membership, ...Object.fromEntries(secrets) });
  }
  recordKeys(at("own"));
  cpSync(at("own"), at("older"), { recursive: true });
});

test.each([
  ["secrets/user-key", "is not this cluster's", "is a copy from before a rotation"],
  ["secrets/auth-secret", "is not this cluster's", "is a copy from before a rotation"],
  ["ca/key.pem", "is not the counterpart of ca/certificate.pem", "is a copy from before a rotation"],
  ["ca/certificate.pem", "is not the counterpart of ca/key.pem", "is not the counterpart of ca/key.pem"],
  ["ca/membership-key.pem", "is not the counterpart of ca/membership-key.pem.pub", "is a copy from before a rotation"],
])("another cluster's and an older %s are recognized", async (path, foreign, older) => {
  await stage();
  for (const phase of ["install", "retire"] as const) applyPhase(at("own"), phase);
  expect(problems()).toEqual([]);
  take("other", path);
  expect(problems()).toEqual([`${path} ${foreign}`]);
  take("older", path);
  expect(problems()).toEqual([`${path} ${older}`]);
});

test("the whole authority from before a rotation is recognized, until the records are deleted", async () => {
  await stage();
  for (const phase of ["install", "retire"] as const) applyPhase(at("own"), phase);
  take("older", "ca");
  expect(problems()).toEqual(
    ["ca/key.pem", "ca/membership-key.pem"].map((path) => `${path} is a copy from before a rotation`),
  );
  rmSync(at("own", "key-records.json"));
  expect(problems()).toEqual([]);
});

test("a rotation that has replaced only some files is neither a problem nor recorded", async () => {
  const recorded = readFileSync(at("own", "key-records.json"), "utf8");
  await stage();
  applyPhase(at("own"), "install");
  take("older", "ca/certificate.pem");
  recordKeys(at("own"));
  expect(problems()).toEqual([]);
  expect(readFileSync(at("own", "key-records.json"), "utf8")).toBe(recorded);
});

test("a rotation records only the keys that it has replaced", async () => {
  await stageSecrets(at("own"), "test", { id: "1", groups: ["user-key"] });
  take("other", "ca/key.pem");
  take("other", "ca/certificate.pem");
  for (const phase of ["install", "retire"] as const) applyPhase(at("own"), phase);
  take("older", "ca");
  expect(problems()).toEqual([]);
});
