/**
 * The snapshot of a cluster on several hosts. Journals and the masters' databases come from the agents. The manager's memory
 * comes from the active manager, and keys, bundles and the other two databases from this host, which is a manager's.
 */
import { existsSync, readFileSync, statfsSync, statSync } from "node:fs";
import { dirname, join } from "node:path";
import { isUrl } from "@redoubt/shared";
import type { RunRecord } from "../../archive/backup-records.ts";
import { messageOf } from "../../archive/file-errors.ts";
import { handOverRun, readMemory } from "../../archive/host-operations.ts";
import { RefusedError } from "../../runtime/command-errors.ts";
import { readClusterFile } from "../../runtime/configuration/cluster-file.ts";
import { dataLayout } from "../../runtime/data-layout.ts";
import { portsOf } from "../../runtime/ports.ts";
import { HeldFiles } from "../held-files.ts";
import { type Inventory, readInventory } from "../inventory.ts";
import type { Snapshot, SnapshotTask } from "../snapshot.ts";
import { currentDatabases, SourceDatabases } from "../source-databases.ts";
import { inCommonPause } from "./common-pause.ts";
import { ManagerCalls, ManagerError } from "./manager-calls.ts";
import { RemoteDatabase } from "./remote-database.ts";
import { NODE_TIMEOUTS, type NodeTimeouts, RemoteNode } from "./remote-node.ts";

/** What a backup leaves free on the disk of the data folder, whatever other hosts send. */
const RESERVE_BYTES = 256 * 1024 * 1024;

/** A standby manager's copy of the memory is old, but it knows of the host to which the manager has moved. */
export function spansHosts(data: string): boolean {
  if (existsSync(dataLayout(data).nodeFile)) return true;
  try {
    return readInventory((name) => readFileSync(join(data, name))).hasOtherHosts;
  } catch {
    // The snapshot of one machine reports what is wrong with these files.
    return false;
  }
}

const callsOf = (data: string): ManagerCalls =>
  new ManagerCalls(data, portsOf(readClusterFile(data)?.portBase ?? 0).administration);

/** Only the active manager audits a run, and it may be on another host. True if that manager now has the record. */
export async function handOver(data: string, record: RunRecord): Promise<boolean> {
  const calls = callsOf(data);
  try {
    return await calls.ask(null, handOverRun, record);
  } catch {
    // The record stays here, until this host's manager is the active one.
    return false;
  } finally {
    calls.close();
  }
}

/** A function that throws once the backup leaves too little space for the cluster. */
export function spaceCheck(data: string, file: string): () => void {
  if (isUrl(file) || statSync(data).dev !== statSync(dirname(file)).dev) return () => undefined;
  return () => {
    const { bavail, bsize } = statfsSync(data);
    if (bavail * bsize < RESERVE_BYTES)
      throw new RefusedError(`cannot write ${file}: its disk also holds the data folder, and is nearly full`);
  };
}

/** What must not change while the snapshot is taken. */
const layoutOf = ({ journals, applications }: Inventory): string =>
  JSON.stringify([journals.map(({ folder }) => folder), applications]);

async function addJournals(held: HeldFiles, node: RemoteNode): Promise<void> {
  for (const { server, folder } of held.inventory.journals.filter((journal) => journal.node === node.name)) {
    try {
      for (const [name, file] of await node.journal(server)) held.files.set(join(folder, name), file);
    } catch (error) {
      held.unreadable.set(server, messageOf(node.blame(error)));
    }
  }
}

async function openDatabases(databases: SourceDatabases, inventory: Inventory, nodes: readonly RemoteNode[]) {
  const wanted = currentDatabases(inventory);
  const ofMasters = wanted.filter(({ schema }) => schema === "master");
  await databases.open(
    wanted.filter((database) => !ofMasters.includes(database)),
    true,
  );
  await databases.add(ofMasters, async ({ name }) => {
    const node = nodes.find(({ servers }) => servers.includes(`state-${name}`));
    if (!node) throw new Error(`state-${name} is not placed on any node`);
    return RemoteDatabase.open(node, `state-${name}`);
  });
}

export async function snapshotOfHosts(
  { order, cleanUps, progress, interrupted }: SnapshotTask,
  timeouts: NodeTimeouts & { readonly restMs?: number } = NODE_TIMEOUTS,
): Promise<Snapshot> {
  const { id, data, file, allowsDegraded } = order;
  const checkSpace = spaceCheck(data, file);
  checkSpace();
  const calls = callsOf(data);
  cleanUps.push(() => calls.close());
  const holdFiles = async () => new HeldFiles(data, await calls.ask(null, readMemory, null, { signal: interrupted }));
  let held = await holdFiles().catch((error: unknown) => {
    if (!(error instanceof ManagerError)) throw error;
    throw new RefusedError(`${error.message}; a cluster of several hosts can be backed up only while it runs`);
  });
  const planned = held.inventory;
  const nodes = [...new Set(planned.journals.map(({ node }) => node))].map((name) => {
    const servers = planned.journals.filter(({ node }) => node === name).map(({ server }) => server);
    return new RemoteNode({ calls, id, interrupted, timeouts }, name, servers);
  });
  const databases = new SourceDatabases(data, allowsDegraded);
  // The nodes are closed first, so that no database waits for a dead one.
  cleanUps.push(
    () => databases.close(),
    () => Promise.all(nodes.map((node) => node.close())),
  );
  progress.step(`connecting to ${nodes.map(({ name }) => name).join(", ")}`);
  await Promise.all(nodes.map((node) => node.open()));
  await openDatabases(databases, planned, nodes);
  progress.step("taking a snapshot");
  let moment = "";
  const pause = { nodes, allowsDegraded, print: progress.print, interrupted, restMs: timeouts.restMs };
  const stillMs = await inCommonPause(pause, async () => {
    moment = new Date().toISOString();
    [held] = await Promise.all([holdFiles(), databases.hold()]);
  });
  progress.print(`the servers were paused for at most ${Math.ceil(stillMs)} ms`);
  if (layoutOf(held.inventory) !== layoutOf(planned))
    throw new RefusedError("no backup was written, because servers or the application changed just now; try again");
  progress.step("reading the lists of the journals");
  await Promise.all(nodes.map((node) => addJournals(held, node)));
  return { held, databases, moment, stillMs: Math.ceil(stillMs), checkSpace };
}
