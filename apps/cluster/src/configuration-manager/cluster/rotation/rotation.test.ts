import { readFileSync, rmSync } from "node:fs";
import { join } from "node:path";
import { afterEach, beforeEach, expect, test, vi } from "vitest";
import {
  createCertificateAuthority,
  openCertificateAuthority,
} from "../../../adapters/certificates/certificate-authority.ts";
import { generateEvidenceKeyPair } from "../../../adapters/certificates/index.ts";
import { readStaged } from "../../../adapters/certificates/staged-secrets.ts";
import { pinsOf } from "../../../adapters/certificates/trust.ts";
import { useScratch } from "../../../adapters/testing/scratch.test-support.ts";
import type { RotationState } from "../../../runtime/calls/rotation-operations.ts";
import type { ClusterFile } from "../../../runtime/configuration/cluster-file.ts";
import { dataLayout } from "../../../runtime/data-layout.ts";
import { writeSecretFiles } from "../../../adapters/disk/secret-files.ts";
import { AuditHead } from "../../access/audit/audit-head.ts";
import { readRetiredKeys } from "../../access/audit/retired-keys.ts";
import { NodeRecords } from "../nodes/node-records.ts";
import { MemoryFile } from "../../storage/memory.ts";
import { Rotation, type RotationParts } from "./rotation.ts";
import { stageSecrets } from "./secret-versions.ts";
import { TestJobs } from "../../testing/test-jobs.test-support.ts";

const ADMIN = { name: "local", role: "admin", via: "local" } as const;
const FILES = ["ca/key.pem", "ca/membership-key.pem", "secrets/user-key", "secrets/admin-token", "secrets/auth-secret"];
const cluster = { name: "test", nodes: [{ name: "a" }], degrees: {} } as unknown as ClusterFile;

const scratch = useScratch();
const folder = (): string => dataLayout(scratch.path).authority;
const read = (path: string): string => readFileSync(join(scratch.path, path), "utf8");
let world: { down: string[]; isBusy: (phase: string) => boolean; lost: string | null; hasWebhooks: boolean };
let events: string[];

/** A new process of the manager, which knows only what is on disk. Its agents do at once what they are asked. */
function startManager() {
  const memory = new MemoryFile(scratch.path);
  const nodes = new NodeRecords(cluster, memory, "a");
  const record = { address: "b", port: 1, roles: [], domain: "b", slots: 1, joinedAt: 1, key: "old" };
  if (!nodes.get("b")) nodes.put({ ...record, name: "b", state: "active" });
  const ask = async (_node: string, _operation: unknown, { nodeKey }: RotationState) => ({
    pending: world.isBusy(memory.value.rotation?.phase ?? "") ? "its files" : null,
    nextNodeKey: nodeKey?.isDue ? (await generateEvidenceKeyPair()).publicKeyPem : null,
  });
  const node = (name: string) => ({ state: world.down.includes(name) ? "down" : "up", since: 0 });
  const jobs = new TestJobs(memory);
  const rotation = new Rotation({
    jobs,
    cluster,
    memory,
    nodes,
    agents: { ask },
    registry: { node, servers: [] },
    server: { environment: { data: scratch.path }, layout: dataLayout(scratch.path) },
    gate: { obstacleTo: () => (world.lost ? { detail: world.lost } : undefined) },
    joining: { lockOut: (name: string) => nodes.setLockedOut(name, true), withdrawInvitations: () => undefined },
    restartProblem: async () => undefined,
    membership: { replace: () => events.push("restart") },
    clients: { list: async () => [] },
    alerts: { list: async () => (world.hasWebhooks ? [{ channel: "webhook" }] : []) },
  } as unknown as RotationParts);
  const note = (event: string) => async () => void events.push(event);
  const audit = { append: async () => note("audit")().then(() => ({ finish: async () => undefined })) };
  const tokens = { list: async () => [{ name: "ci", state: "active" }], revoke: note("tokens") };
  rotation.open({ audit, people: { revokeLogins: note("logins") }, tokens });
  const step = async (): Promise<string | undefined> => {
    await jobs.step();
    return memory.value.rotation?.phase;
  };
  return { rotation, nodes, jobs, step };
}

async function rotateAll(): Promise<void> {
  const { rotation, step } = startManager();
  await rotation.start("all", ADMIN);
  expect([await step(), await startManager().step()]).toEqual(["restart", "done"]);
}

beforeEach(async () => {
  world = { down: [], isBusy: () => false, lost: null, hasWebhooks: false };
  events = [];
  await createCertificateAuthority(folder(), "test");
  const secrets = Object.fromEntries(FILES.slice(2).map((path) => [path, path.repeat(3)]));
  writeSecretFiles(scratch.path, {
    ...secrets,
    "ca/membership-key.pem": (await generateEvidenceKeyPair()).privateKeyPem,
  });
});
afterEach(() => void vi.useRealTimers());

test("a new manager continues in each phase, and the old authority is trusted until the last", async () => {
  const before = FILES.map(read);
  const [old] = pinsOf(read("ca/certificate.pem"));
  await startManager().rotation.start("all", ADMIN);
  const trust: string[] = [];
  for (const phase of ["prepare", "install", "restart", "renew", "retire", "done"]) {
    world.isBusy = (current) => current === phase;
    expect(await startManager().step()).toBe(phase);
    const { trustedPem } = await openCertificateAuthority(folder());
    trust.push(
      pinsOf(trustedPem)
        .map((pin) => (pin === old ? "old" : "new"))
        .join(),
    );
  }
  expect(trust).toEqual(["old,new", "new,old", "new,old", "new,old", "new", "new"]);
  expect(events).toEqual(["logins", "restart", "tokens", "audit"]);
  expect(FILES.filter((path, at) => read(path) === before[at])).toEqual([]);
  expect(startManager().nodes.get("b")?.key).toContain("PUBLIC KEY");
});

test("the authority opens if a crash has replaced only one of its two files", async () => {
  await stageSecrets(scratch.path, "test", { id: "1", groups: ["authority"] });
  const { before = {}, after = {} } = readStaged(folder()) ?? {};
  const [certificate, key] = ["ca/certificate.pem", "ca/key.pem"];
  writeSecretFiles(scratch.path, { [certificate]: after[certificate] ?? "" });
  expect((await openCertificateAuthority(folder())).certificatePem).toBe(before[certificate]);
  writeSecretFiles(scratch.path, { [certificate]: before[certificate] ?? "", [key]: after[key] ?? "" });
  expect((await openCertificateAuthority(folder())).certificatePem).toBe(after[certificate]);
});

test("a cluster that is restored without the staged secrets starts the rotation again", async () => {
  const { rotation, step } = startManager();
  await rotation.start("all", ADMIN);
  await step();
  rmSync(join(folder(), "rotation.json"));
  expect([await startManager().step(), await startManager().step()]).toEqual(["restart", "done"]);
  expect(readRetiredKeys(folder()).map(({ until }) => until)).toEqual([expect.any(Number), expect.any(Number)]);
});

test("a host that is down is locked out only by a new authority, after a while, and if the quorums remain", async () => {
  vi.useFakeTimers({ toFake: ["Date"] });
  Object.assign(world, { down: ["b"], lost: "too few would be left" });
  const { rotation, step, jobs } = startManager();
  await expect(rotation.start("all", ADMIN)).rejects.toThrow("b must be up first: too few would be left");
  world.lost = null;
  await expect(rotation.start("user-key", ADMIN)).rejects.toThrow("only a rotation that includes the authority");
  await rotation.start("authority", ADMIN);
  await expect(rotation.start("access", ADMIN)).rejects.toThrow("The rotation of secrets is already running");
  expect([await step(), jobs.actions[0]?.wait.subject]).toEqual(["prepare", "b"]);
  vi.advanceTimersByTime(30_000);
  expect(await step()).toBe("restart");
  expect((await rotation.show()).lockedOut).toEqual([
    { subject: "b", action: expect.stringContaining("node invite b") },
  ]);
});

test("the alert key is left to the operator while a webhook depends on it", async () => {
  world.hasWebhooks = true;
  await rotateAll();
  const { rotation, notReplaced } = await startManager().rotation.show();
  expect(rotation?.groups).not.toContain("alert-key");
  expect(notReplaced[0]?.action).toContain("redoubt secret rotate alert-key");
});

test("a retired key vouches for the audit log only up to its retirement", async () => {
  const headWith = (): AuditHead =>
    new AuditHead({
      file: join(scratch.path, "head.json"),
      cluster: "test",
      privateKey: read("ca/membership-key.pem"),
      retiredKeys: () => readRetiredKeys(folder()),
    });
  const [old, earlier] = [headWith(), new Date()];
  await rotateAll();
  const verdicts = [earlier, new Date(Date.now() + 1_000)].map((at) => {
    old.sign(1, "0".repeat(64), at);
    return [headWith().read() !== "forged", headWith().isSealed(["result"], old.seal(["result"]), at)];
  });
  expect(verdicts).toEqual([
    [true, true],
    [false, false],
  ]);
});
