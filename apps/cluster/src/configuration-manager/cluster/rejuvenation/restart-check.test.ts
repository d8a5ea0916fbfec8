import { copyFileSync, mkdirSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { type Component, SERVER_COMPONENTS } from "@redoubt/shared";
import { expect, test } from "vitest";
import { testFolder } from "../../../../../../tooling/test/test-folder.test-support.ts";
import { generateEvidenceKeyPair } from "../../../adapters/certificates/index.ts";
import { BUNDLE_FILES, bundleHash, sha256 } from "../../../applications/load-application.ts";
import { restartProblem } from "../../../node-agent/requests/restart-problem.ts";
import { dataLayout } from "../../../runtime/data-layout.ts";
import { signMembership, writeMembership } from "../../../runtime/membership-file.ts";
import { writeCertificate } from "../../../traffic-regulator/http/certificate.test-support.ts";

/** A data folder with everything that is read at a start. */
async function prepare() {
  const data = testFolder();
  const write = (file: string, text: string): void => {
    mkdirSync(dirname(join(data, file)), { recursive: true });
    writeFileSync(join(data, file), text);
  };
  const files = Object.fromEntries(BUNDLE_FILES.map((name) => [name, sha256("{}")]));
  const hash = bundleHash(files as never);
  for (const name of BUNDLE_FILES) write(`applications/${hash}/${name}`, "{}");
  write(
    `applications/${hash}/manifest.json`,
    JSON.stringify({ format: 2, name: "a", title: "a", version: 1, hash, files }),
  );
  const keys = await generateEvidenceKeyPair();
  write("nodes/node-1/node-1/tls/membership-key.pem", keys.publicKeyPem);
  const membership = { version: 1, node: "node-1", servers: [], companions: [], directory: {} };
  writeMembership(dataLayout(data).membership("node-1"), signMembership(membership as never, keys.privateKeyPem));
  for (const file of ["ca/key.pem", "ca/membership-key.pem"]) write(file, keys.privateKeyPem);
  for (const file of ["admin-token", "webhook-key", "user-key"]) write(`secrets/${file}`, "s".repeat(40));
  write("main.cjs", "");
  const tls = await writeCertificate("a", { folder: data });
  for (const file of ["ca/certificate.pem", "nodes/node-1/node-1/tls/authority.pem"])
    copyFileSync(tls.certificate, join(data, file));
  const cluster = {
    application: hash,
    nodes: [{ name: "node-1", address: "127.0.0.1", port: 0 }],
    door: { address: "127.0.0.1", trustedProxies: [], tls },
  };
  const degrees = Object.fromEntries(SERVER_COMPONENTS.map((component) => [component, 1]));
  const settings = { format: 1, name: "a", profile: "basic", strictPaper: false, drills: false, portBase: 0 };
  write(
    "cluster.json",
    JSON.stringify({ ...cluster, ...settings, degrees, slotsPerNode: 1, createdAt: 0, startedAt: 0 }),
  );
  const context = { data, cluster, programs: [join(data, "main.cjs")], applications: [], databaseProblem: undefined };
  const problemOf = (component: Component, changes: object = {}) =>
    restartProblem(
      { name: component === "node-agent" ? "node-1" : `${component}-1`, component, node: "node-1" },
      { ...context, ...changes },
    );
  return { data, hash, cluster, write, problemOf };
}

test.each([
  ["traffic-regulator", "key.pem"],
  ["traffic-regulator", "cert.pem"],
  ["traffic-regulator", "secrets/user-key"],
  ["execution-server", "applications/HASH/execution.mjs"],
  ["state-replica", "nodes/node-1/membership.json"],
  ["state-master", "secrets/databases.json"],
  ["configuration-manager", "ca/key.pem"],
  ["configuration-manager", "cluster.json"],
  ["node-agent", "nodes/node-1/node-1/tls/authority.pem"],
] as const)("a %s is not restarted with a damaged %s", async (component, pattern) => {
  const { data, hash, write, problemOf } = await prepare();
  const file = pattern.replace("HASH", hash);
  expect(await problemOf(component)).toBeUndefined();
  write(file, "damaged");
  expect(await problemOf(component)).toContain(join(data, file));
});

test("nor without its program, a deployed bundle, its address or its database", async () => {
  const { cluster, problemOf } = await prepare();
  expect(await problemOf("state-replica", { programs: ["/missing/main.cjs"] })).toContain("/missing/main.cjs");
  expect(await problemOf("state-replica", { applications: ["f".repeat(64)] })).toContain("f".repeat(64));
  const moved = { ...cluster, door: { ...cluster.door, address: "192.0.2.1" } };
  expect(await problemOf("traffic-regulator", { cluster: moved })).toContain("cannot listen on 192.0.2.1");
  expect(await problemOf("configuration-manager", { databaseProblem: "refused" })).toContain("database is unavailable");
});
