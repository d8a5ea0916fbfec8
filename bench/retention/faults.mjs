/** Disk faults of a replica whose journal continues from a snapshot. Each function resolves when the cluster has recovered. */
import { closeSync, existsSync, openSync, readdirSync, readFileSync, rmSync, writeSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as pause } from "node:timers/promises";
import { decodeSegmentHeader, locateRecord } from "@redoubt/cluster/bench";

/** @typedef {import("../../e2e/harness/local-cluster.ts").LocalCluster} LocalCluster */

const POLL_MS = 1_000;

/** @param {string} what @param {number} limitMs @param {() => Promise<boolean> | boolean} isDone @returns {Promise<number>} milliseconds */
async function until(what, limitMs, isDone) {
  const startedAt = performance.now();
  while (!(await isDone())) {
    if (performance.now() - startedAt > limitMs) throw new Error(`${what} within ${limitMs} ms`);
    await pause(POLL_MS);
  }
  return Math.round(performance.now() - startedAt);
}

/** @param {string} data @param {string} server */
function journalOf(data, server) {
  const journals = readdirSync(join(data, "nodes")).map((node) => join(data, "nodes", node, server, "journal"));
  const journal = journals.find((folder) => existsSync(folder));
  if (journal === undefined) throw new Error(`${server} has no journal`);
  return journal;
}

/** @param {string} journal @returns {{ identity: string, through: number, horizon: { slot: number } }} */
const baseOf = (journal) => JSON.parse(readFileSync(join(journal, "horizon.json"), "utf8")).base;

/** @param {LocalCluster} cluster @param {string} server @param {number} limitMs */
export async function wipeReplica(cluster, server, limitMs) {
  const journal = journalOf(cluster.data, server);
  const before = baseOf(journal).identity;
  await cluster.redoubt("server", "stop", server, "--kill");
  rmSync(journal, { recursive: true });
  await cluster.redoubt("server", "start", server);
  const ms = await until(`${server} was not a member again`, limitMs, async () => {
    if (!existsSync(join(journal, "horizon.json"))) return false;
    const found = (await cluster.servers()).find(({ name }) => name === server);
    return found?.state === "up" && found.role === "member" && found.transfer !== undefined;
  });
  const { identity, horizon } = baseOf(journal);
  if (identity === before) throw new Error(`${server} still has its old journal`);
  return { ms, horizonSlot: horizon.slot };
}

/**
 * Nothing tells the replica, and no request reads the place, so only its scrub can find the damage.
 * @param {string} path @param {number} position @param {number} limitMs
 */
function flipAndAwaitRepair(path, position, limitMs) {
  const original = readFileSync(path).readUInt8(position);
  const file = openSync(path, "r+");
  writeSync(file, Uint8Array.of(original ^ 0x10), 0, 1, position);
  closeSync(file);
  return until(
    `byte ${position} of ${path} was not repaired`,
    limitMs,
    () => readFileSync(path)[position] === original,
  );
}

/** @param {LocalCluster} cluster @param {string} server @param {number} limitMs */
export async function flipBits(cluster, server, limitMs) {
  const journal = journalOf(cluster.data, server);
  // A move of the horizon would remove the damage without a repair.
  await cluster.redoubt("history", "retention", "off");
  await until("the horizon did not come to rest", limitMs, async () => {
    const { horizon, movingTo } = await cluster.api.retention.show.query();
    return movingTo === null && horizon?.slot === baseOf(journal).horizon.slot;
  });
  const { horizon, through } = baseOf(journal);
  const snapshot = join(journal, `${String(horizon.slot).padStart(16, "0")}.snapshot`);
  const snapshotMs = await flipAndAwaitRepair(snapshot, Math.floor(readFileSync(snapshot).length / 2), limitMs);
  const { path, offset, bytes } = await recentBatch(journal, through);
  return { snapshotMs, journalMs: await flipAndAwaitRepair(path, offset + Math.floor(bytes / 2), limitMs) };
}

/**
 * The largest of some records in the newest closed segment, which is not compressed. It is a batch of transfers.
 * @param {string} journal @param {number} from
 */
async function recentBatch(journal, from) {
  const segments = readdirSync(journal).filter((name) => name.endsWith(".segment"));
  const header = decodeSegmentHeader(readFileSync(join(journal, segments.sort().slice(-2)[0] ?? "")));
  const first = Math.max(from, header?.firstRecord ?? 0);
  const found = [];
  for (let record = first; record < first + 20; record++) found.push((await locateRecord(journal, record)) ?? []);
  const [largest] = found.flat().sort((one, other) => other.bytes - one.bytes);
  if (!largest) throw new Error(`${journal} has no record after ${first}`);
  return largest;
}
