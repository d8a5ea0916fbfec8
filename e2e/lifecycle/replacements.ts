/** The step that replaces every replica and master. */
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { expect } from "vitest";
import { scratch } from "../harness/suite.ts";
import { wipeMaster } from "../storage/wipe-master.ts";
import { SNAPSHOT_FROM, wipeReplica } from "../storage/wipe-replica.ts";
import { repairable, repairEntries } from "./repairs.ts";
import { LIMIT_MS, type Service } from "./service.ts";

const CALLERS = 32;
const filled = new WeakSet<object>();

/** Invoices that nobody settles, so that a new replica starts from a snapshot. The model ignores them. */
async function fill(service: Service): Promise<void> {
  if (filled.has(service.model)) return;
  filled.add(service.model);
  const caller = async (): Promise<void> => {
    for (let sent = 0; sent < SNAPSHOT_FROM / CALLERS; sent++) await service.send("invoice", {});
  };
  await Promise.all(Array.from({ length: CALLERS }, caller));
}

async function exported(service: Service): Promise<string> {
  const file = join(scratch.data, `${service.newName()}.jsonl`);
  await service.cluster.redoubt("data", "export", file);
  return readFileSync(file, "utf8");
}

/** Afterwards the export is the same, and the oldest deposit can be traced and repaired. */
export async function replaceAll(service: Service): Promise<string> {
  const { cluster } = service;
  await fill(service);
  const before = await exported(service);
  const replicas = await cluster.servers("state-replica");
  for (const { name } of [...replicas, ...(await cluster.servers("state-master"))]) {
    await cluster.holdsHistory(LIMIT_MS);
    if (name.startsWith("state-master")) await wipeMaster(cluster, LIMIT_MS, name);
    else await (await wipeReplica(cluster, name))(LIMIT_MS);
  }
  await cluster.holdsHistory(LIMIT_MS);
  expect(await exported(service)).toBe(before);
  const oldest = repairable(service).find(({ kind }) => kind === "deposit");
  if (!oldest) return "no deposit can be repaired";
  const { versions } = await cluster.api.requests.show.query({ requestId: oldest.requestId });
  expect(versions.length, "the versions that the oldest deposit wrote").toBeGreaterThan(0);
  for (const version of versions) expect(version.replicas, version.object).toHaveLength(replicas.length);
  return repairEntries(service, [oldest]);
}
