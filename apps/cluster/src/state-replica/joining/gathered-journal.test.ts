import { cpSync, existsSync, mkdirSync, readdirSync, renameSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import type { MissingHistory } from "@redoubt/protocol";
import { expect, test } from "vitest";
import { openJournal, type ReplayedBatch } from "../../adapters/journal/index.ts";
import { DiskStore } from "../../adapters/store/disk-store.ts";
import { useScratch } from "../../adapters/testing/scratch.test-support.ts";
import { recordCodec } from "../../runtime/record-codec.ts";
import type { OpenReplica } from "../open-replica.ts";
import {
  appendLater,
  commitSwitch,
  finishSwitch,
  gatheringFolder,
  prepareFolder,
  removeReplaced,
  writeNote,
} from "./gathered-journal.ts";
import { handOver } from "./hand-over.ts";

const scratch = useScratch();
const missing: MissingHistory = { through: 7, identity: "own", firstRecord: 1, abandoned: [] };
const promise = (epoch: number) => ({ kind: "promise", epoch, clusters: [] });
const identity = { kind: "identity", identity: "own" };

async function append(directory: string, records: readonly object[]) {
  const journal = await openJournal({ directory });
  for (const record of records) journal.append(recordCodec.encode(record));
  await journal.close();
  return journal.extent;
}

async function recordsIn(directory: string): Promise<unknown[]> {
  const journal = await openJournal({ directory });
  const records: unknown[] = [];
  await journal.replay(
    0,
    ({ payloads }) => void records.push(...payloads.map((each) => each && recordCodec.decode(each))),
  );
  await journal.close();
  return records;
}

async function gathered(own: string, history = missing): Promise<string> {
  const folder = gatheringFolder(own);
  mkdirSync(own, { recursive: true });
  prepareFolder(folder, history);
  await append(folder, [identity, promise(1), promise(2)]);
  writeNote(folder, history, 3);
  return folder;
}

test("each of the replica's later records is appended once, however often the copy is resumed", async () => {
  const own = join(scratch.path, "journal");
  const folder = await gathered(own);
  const first = await append(own, [identity, promise(8)]);
  expect([await appendLater(folder, missing, first), await appendLater(folder, missing, first)]).toEqual([1, 0]);
  expect(await appendLater(folder, missing, await append(own, [promise(9), promise(10)]))).toBe(2);
  expect(await recordsIn(folder)).toEqual([identity, ...[1, 2, 8, 9, 10].map(promise)]);
});

test("records that the replica has abandoned are not revived", async () => {
  const own = join(scratch.path, "journal");
  const abandoned = { from: 2, through: 4 };
  const history = { ...missing, abandoned: [abandoned] };
  const folder = await gathered(own, history);
  const extent = await append(own, [identity, ...[8, 9, 10].map(promise), { ...identity, abandoned }, promise(11)]);
  await appendLater(folder, history, extent);
  expect((await recordsIn(folder)).slice(3)).toEqual([promise(8), identity, identity, identity, promise(11)]);
});

test("what was gathered for another journal is discarded", async () => {
  const folder = await gathered(join(scratch.path, "journal"));
  prepareFolder(folder, missing);
  expect(await recordsIn(folder)).toHaveLength(3);
  prepareFolder(folder, { ...missing, identity: "new" });
  expect(await recordsIn(folder)).toEqual([]);
});

const moveUp = (own: string, name: string) => renameSync(join(own, "history.moving", name), join(own, name));
const removeOld = (own: string): void => {
  for (const name of ["0000000001.segment", "horizon.json", "0000000000000007.snapshot"]) rmSync(join(own, name));
  renameSync(join(own, "store"), join(own, "history.replaced"));
  renameSync(join(own, "history.complete"), join(own, "history.moving"));
};

test.each<[string, (own: string) => void]>([
  ["at once", () => undefined],
  ["while old files were removed", (own) => rmSync(join(own, "horizon.json"))],
  ["before anything was moved", removeOld],
  ["between two moves", (own) => [removeOld(own), moveUp(own, "store")]],
  ["after the moves", (own) => [removeOld(own), moveUp(own, "store"), moveUp(own, "0000000001.segment")]],
])("a switch that was interrupted %s is finished at the next start", async (_when, interrupt) => {
  const own = join(scratch.path, "journal");
  const folder = await gathered(own);
  await appendLater(folder, missing, await append(own, [identity, promise(8)]));
  for (const name of ["horizon.json", "0000000000000007.snapshot", "stamp.json"]) writeFileSync(join(own, name), "{}");
  mkdirSync(join(own, "store"));
  cpSync(join(own, "stamp.json"), join(folder, "store", "gathered"));
  commitSwitch(own);
  interrupt(own);
  finishSwitch(own);
  await removeReplaced(own);
  expect(readdirSync(own).sort()).toEqual(["0000000001.segment", "stamp.json", "store"]);
  expect(existsSync(join(own, "store", "gathered"))).toBe(true);
  expect(await recordsIn(own)).toEqual([identity, ...[1, 2, 8].map(promise)]);
});

/** A real journal and store, with a core that only notes what it replays. */
async function replicaIn(directory: string, steps: string[]) {
  const journal = await openJournal({ directory, segmentBytes: 4_096 });
  const store = await DiskStore.open({
    directory: join(directory, "store"),
    memory: { commitBytes: 1 << 20, bufferBytes: 1 << 20 },
  });
  const replayed: unknown[] = [];
  const replayMore = async ({ payloads }: ReplayedBatch) =>
    void replayed.push(...payloads.map((each) => each && recordCodec.decode(each)));
  const close = () => store.close().then(() => journal.close());
  const driver = { replayMore, halt: () => steps.push("halt") };
  return { journal, store, driver, replayed, isStarting: () => false, close } as unknown as OpenReplica & {
    replayed: unknown[];
  };
}

/** The replica stores a promise while its successor loads, and another just before it is halted. */
async function handingOver(isCurrent: boolean, whenHeld: (own: string) => void = () => undefined) {
  const own = join(scratch.path, "journal");
  await gathered(own);
  await append(own, [identity, promise(8)]);
  const steps: string[] = [];
  const old = await replicaIn(own, steps);
  let serving: Awaited<ReturnType<typeof replicaIn>> | undefined = old;
  const parts = {
    journalFolder: own,
    replica: () => old,
    async load(folder: string) {
      old.journal.append(recordCodec.encode(promise(9)));
      const next = await replicaIn(folder, steps);
      next.store.set("committed", Buffer.from("1"));
      await next.store.commit();
      next.store.set("changed", Buffer.from("2"));
      steps.push("loaded");
      return next;
    },
    async serve(successor?: OpenReplica) {
      steps.push(successor ? "successor" : "reopen");
      serving = successor as typeof old | undefined;
    },
    holdMessages(isHeld: boolean) {
      steps.push(isHeld ? "hold" : "release");
      if (isHeld) old.journal.append(recordCodec.encode(promise(10)));
      if (isHeld) whenHeld(own);
    },
  };
  const error = await handOver(parts, missing, () => isCurrent).then(
    () => undefined,
    ({ message }: Error) => message,
  );
  return { own, steps, serving, error };
}

test("messages are held only once the successor is loaded, and it goes on in the replica's folder with every record", async () => {
  const { own, steps, serving } = await handingOver(true);
  expect(steps).toEqual(["loaded", "hold", "halt", "successor", "release"]);
  expect(serving?.replayed).toEqual([8, 9, 10].map(promise));
  expect(["committed", "changed"].map((key) => String(serving?.store.get(key)))).toEqual(["1", "2"]);
  await expect(openJournal({ directory: own })).rejects.toThrow("already open");
  // Enough for new segments.
  const later = Array.from({ length: 200 }, (_, index) => promise(11 + index));
  for (const record of later) serving?.journal.append(recordCodec.encode(record));
  await serving?.store.commit();
  await serving?.close();
  await removeReplaced(own);
  expect(readdirSync(own).filter((name) => name.startsWith("history"))).toEqual([]);
  expect(await recordsIn(own)).toEqual([identity, ...[1, 2, 8, 9, 10].map(promise), ...later]);
});

test("a replica whose journal has changed meanwhile goes on without holding a message", async () => {
  const { steps, serving, error } = await handingOver(false);
  await serving?.close();
  expect([steps, error]).toEqual([["loaded"], "the replica's journal has changed meanwhile"]);
});

test("after a failure while messages are held, the replica's own journal is opened again with every record", async () => {
  const { own, steps, error } = await handingOver(true, (folder) => rmSync(join(folder, "history", "gathering.json")));
  expect([steps.slice(-2), error]).toEqual([["reopen", "release"], "the history has not been gathered yet"]);
  expect(await recordsIn(own)).toEqual([identity, ...[8, 9, 10].map(promise)]);
});
