/** Masters on real journals and stores. The test plays a third master, which tells them what was decided. */
import { cpSync, mkdtempSync, readdirSync, rmSync, statSync, truncateSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import {
  createStateMaster,
  digestText,
  type MasterCommand,
  type StateMasterEffect,
  type StateMasterInput,
} from "@redoubt/protocol";
import { encodeSummary, type PaxosMessage, type RequestId, ZERO_DIGEST } from "@redoubt/shared";
import { pino } from "pino";
import { afterEach, beforeEach, expect, test, vi } from "vitest";
import { openJournal } from "../adapters/journal/index.ts";
import { DiskStore } from "../adapters/store/disk-store.ts";
import { Driver } from "../runtime/driver.ts";
import { createHasher } from "../runtime/hasher.ts";
import { recordCodec } from "../runtime/record-codec.ts";
import { CHECKPOINT_OWNER, StateFile } from "./state-file.ts";

const masters = ["state-master-1", "state-master-2", "state-master-3"] as const;
const [FIRST, SECOND, LEADER] = masters;
const hasher = createHasher();
const WRITES = 200;
const members = ["state-replica-1"];
const digestOf = (slot: number) => (slot < 3 ? ZERO_DIGEST : digestText(hasher, "test", `${slot}`));
const idOf = (slot: number) => digestOf(slot) as string as RequestId;
/** Neighbours differ within a surrogate pair. */
const nameOf = (slot: number, index: number) => `order/${slot}/${String.fromCodePoint(0x1f600 + index)}`;

function commandOf(slot: number): MasterCommand {
  const [holder, clusters] = ["execution-server-1", [{ from: 0, to: 1023 }]];
  if (slot === 1) return { kind: "openEpoch", clusters, epochMax: 0, holder, members, faultsTolerated: 0, invalid: [] };
  if (slot === 2) return { kind: "settle", epoch: 1, asOf: 1, survivors: [], voided: [] };
  const digest = digestOf(slot);
  const writes = Array.from({ length: WRITES }, (_, at) => ({
    object: nameOf(slot, at),
    number: 1,
    epoch: 1,
    c1: digest,
  }));
  const terms = {
    applicationVersion: "v1",
    readOnly: false,
    executionServer: holder,
    regulatorEpoch: 1,
    clusters: [{ cluster: 0, epoch: 1, members }],
    home: 0,
    profile: "optimized",
    testers: members,
    faultsTolerated: 0,
  } as const;
  const links = [{ cluster: 0, epoch: 1, predecessorSerial: slot - 1, follows: digestOf(slot - 1) }];
  const manifest = [{ requestId: idOf(slot), attempt: 1, admittedAt: 1, replyDigest: digest, writes }];
  const summary = encodeSummary({ terms, serial: slot, links, manifest }, digest);
  return { kind: "verify", changes: [{ change: { digest, summary }, testers: members }] };
}

let root: string;
let isLost: (message: PaxosMessage) => boolean;
const running = new Map<string, { receive(from: string, body: PaxosMessage): void; stop(): Promise<void> }>();
beforeEach(() => {
  root = mkdtempSync(join(tmpdir(), "redoubt-state-file-"));
  isLost = () => false;
});
afterEach(async () => {
  for (const master of running.values()) await master.stop();
  rmSync(root, { recursive: true });
});

const storeOf = (server: string) => join(root, server, "store");
const filesOf = (server: string) => readdirSync(join(root, server)).filter((name) => name.endsWith(".checkpoint"));

async function start(self: string) {
  const journal = await openJournal({
    directory: join(root, self),
    mayBeCut: true,
    segmentBytes: 2 ** 20,
    onFailure: (error) => expect.unreachable(error.message),
  });
  const [onDamaged, onWritten, onReplayed] = [vi.fn(), vi.fn(), vi.fn()];
  const store = await DiskStore.open({
    directory: storeOf(self),
    memory: { commitBytes: 2 ** 19, bufferBytes: 2 ** 19 },
    onDamaged,
  });
  const file = new StateFile(journal, store, pino({ enabled: false }), onWritten);
  const storage = { rows: store, cacheBytes: 4_096, snapshot: () => file.snapshot() };
  const window = { keptSlotsMax: 2, truncateSlots: 2, markRecords: 2, streamSlotsMax: 2 };
  const core = createStateMaster({ hasher, random: () => 0.5, storage }, { self, masters, window });
  const driver = new Driver<StateMasterInput, StateMasterEffect>({
    core,
    journal,
    codec: recordCodec,
    // Nobody is elected.
    send: ({ to, message }) => {
      if (message.kind === "paxos" && message.body.kind !== "preVoted" && !isLost(message.body))
        running.get(to)?.receive(self, message.body);
    },
    perform: () => undefined,
    onReplayed,
    checkpoints: { owner: CHECKPOINT_OWNER, store, storeBase: file },
  });
  await driver.start();
  const receive = (server: string, body: PaxosMessage) =>
    driver.input({ kind: "message", from: { component: "state-master", server }, message: { kind: "paxos", body } });
  const stop = async () => {
    running.delete(self);
    await driver.stop();
    for (const part of [file, store, journal]) await part.close();
  };
  running.set(self, { receive, stop });
  const decide = (through: number) => {
    for (let slot = core.decidedThrough + 1; slot <= through; slot++)
      receive(LEADER, {
        kind: "decided",
        entries: [{ slot, at: 1, ballot: { round: 1, master: 2 }, commands: [commandOf(slot)] }],
      });
  };
  const writeAndCut = async () => {
    onWritten.mockClear();
    file.snapshot()?.close?.();
    file.snapshot();
    await expect.poll(() => onWritten.mock.calls.length).toBe(1);
    await journal.cutBefore(onWritten.mock.calls[0]?.[0]);
  };
  const expectState = (through: number) => {
    expect(core.status()).toMatchObject({ objects: (through - 2) * WRITES, outcomes: through - 2 });
    for (let slot = 3; slot <= through; slot++) {
      expect(core.outcome(idOf(slot))).toMatchObject({ replyDigest: digestOf(slot) });
      const slots = Array.from({ length: WRITES }, (_, index) => core.objectHead(nameOf(slot, index))?.slot);
      expect(new Set(slots)).toEqual(new Set([slot]));
    }
  };
  return { core, journal, store, file, onDamaged, onReplayed, stop, decide, writeAndCut, expectState };
}

test.each(["kept", "deleted", "rolled back"])("a truncated journal loses nothing if the store is %s", async (fate) => {
  let master = await start(FIRST);
  master.decide(5);
  await master.writeAndCut();
  await master.stop();
  cpSync(storeOf(FIRST), join(root, "old"), { recursive: true });
  master = await start(FIRST);
  master.decide(10);
  master.journal.endSegment();
  master.decide(20);
  // A master journals only now and then how far its entries are decided, and here no leader would repeat that.
  const lastRecord = async () => recordCodec.decode(await master.journal.read(master.journal.records - 1));
  await expect.poll(async () => JSON.stringify(await lastRecord()), { timeout: 10_000 }).toContain("decidedThrough");
  await master.writeAndCut();
  expect(master.journal.statistics.firstRecord).toBeGreaterThanOrEqual(10);
  expect(filesOf(FIRST)).toHaveLength(1);
  await master.stop();
  if (fate !== "kept") rmSync(storeOf(FIRST), { recursive: true });
  if (fate === "rolled back") cpSync(join(root, "old"), storeOf(FIRST), { recursive: true });
  (await start(FIRST)).expectState(20);
});

test("a master reports progress while it rebuilds its store from the file", async () => {
  const master = await start(FIRST);
  master.decide(20);
  await master.writeAndCut();
  await master.stop();
  rmSync(storeOf(FIRST), { recursive: true });
  const { size } = statSync(join(root, FIRST, filesOf(FIRST)[0] as string));
  const left: number[] = (await start(FIRST)).onReplayed.mock.calls.flat();
  expect(left[0]).toBeGreaterThanOrEqual(size);
  expect(left.filter((bytes) => bytes > size / 10 && bytes < size - 1_000)).not.toEqual([]);
  expect(left).toEqual(left.toSorted((one, other) => other - one));
});

test("no row of a damaged file is used", async () => {
  const master = await start(FIRST);
  master.decide(20);
  await master.writeAndCut();
  await master.stop();
  const path = join(root, FIRST, filesOf(FIRST)[0] as string);
  truncateSync(path, statSync(path).size - 100);
  rmSync(storeOf(FIRST), { recursive: true });
  const restarted = await start(FIRST);
  restarted.decide(20);
  restarted.expectState(20);
});

test("a store that has lost a head is not written to the file", async () => {
  const master = await start(FIRST);
  master.decide(5);
  master.store.delete(`0:h${nameOf(4, 7)}`);
  master.file.snapshot();
  await expect.poll(() => master.onDamaged.mock.calls.length).toBe(1);
  expect(filesOf(FIRST)).toEqual([]);
});

test("a lagging master keeps its state until a snapshot is complete, and deletes the old rows afterwards", async () => {
  const source = await start(FIRST);
  source.decide(40);
  let master = await start(SECOND);
  master.decide(5);
  let last = Number.NaN;
  let isInterrupted = false;
  isLost = (message) => {
    if (message.kind === "snapshotOffer") last = message.parts - 1;
    isInterrupted ||= message.kind === "fetchSnapshot" && message.part === last;
    return isInterrupted;
  };
  await expect.poll(() => isInterrupted).toBe(true);
  expect(master.core.objectHead(nameOf(10, 0))).toBeUndefined();
  master.expectState(5);
  await master.stop();
  isLost = () => false;
  master = await start(SECOND);
  master.decide(5);
  await expect.poll(() => master.core.decidedThrough).toBe(40);
  master.expectState(40);
  await expect.poll(() => master.store.get(`0:h${nameOf(5, 0)}`)).toBeUndefined();
  await source.stop();
  await master.stop();
  rmSync(storeOf(SECOND), { recursive: true });
  (await start(SECOND)).expectState(40);
});
