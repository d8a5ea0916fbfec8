import type { AppliedBatch, MasterStore, ObjectClusterRow, RetentionRow, StoredSlot } from "@redoubt/database";
import type { ApplyEffect } from "@redoubt/protocol";
import type { RowsMessage } from "@redoubt/shared";
import pino from "pino";
import { afterEach, describe, expect, test, vi } from "vitest";
import { JournalCutter } from "../../runtime/checkpoints/journal-cutter.ts";
import { MasterMetadata } from "./master-metadata.ts";
import { batchOf } from "./master-rows.ts";
import { RowFetcher, rowsAfter } from "./row-fetcher.ts";

const log = pino({ level: "silent" });

/** An in-memory database with the store's guarantees: it applies slots in order, and only at the expected position. */
class FakeStore {
  slots: StoredSlot[] = [];
  isDown = false;

  #check(): void {
    if (this.isDown) throw new Error("connection refused");
  }

  get applied(): bigint {
    return this.slots.at(-1)?.slot ?? 0n;
  }

  async appliedSlot(): Promise<bigint> {
    this.#check();
    return this.applied;
  }

  async clusters(): Promise<ObjectClusterRow[]> {
    this.#check();
    return [];
  }

  async slotsAfter(slot: bigint, limit: number): Promise<StoredSlot[]> {
    this.#check();
    return this.slots.filter((each) => each.slot > slot).slice(0, limit);
  }

  async payloadBytesAfter(slot: bigint, limit: number): Promise<number[]> {
    return (await this.slotsAfter(slot, limit)).map(({ payload }) => payload.length);
  }

  async retention(): Promise<RetentionRow> {
    return { reducedThrough: 0n, reducedAt: new Date(0), chainDigest: new Uint8Array(32) };
  }

  async applySlots({ slots, afterSlot }: AppliedBatch): Promise<bigint> {
    this.#check();
    if (afterSlot !== this.applied) throw new Error(`at ${this.applied}, expected ${afterSlot}`);
    this.slots.push(...slots.map(({ slot, at, kinds, payload }) => ({ slot, at, kinds, payload })));
    return this.applied;
  }
}

/** Every third slot decided something. */
const row = (number: number): ApplyEffect => ({
  kind: "apply",
  slot: number * 3,
  previous: (number - 1) * 3,
  at: 1_700_000_000_000 + number,
  decisions: [{ kind: "closed", requestId: number.toString(16).padStart(64, "0") as never, home: 1 }],
  rows: { versions: [], dead: [] },
});
const rows = (from: number, to: number): ApplyEffect[] =>
  Array.from({ length: to - from + 1 }, (_, index) => row(from + index));

const opened: MasterMetadata[] = [];
afterEach(() => {
  for (const metadata of opened.splice(0)) metadata.close();
});

/** A master's metadata beside a peer whose database holds slots of rows 1 … `peerRows`. */
async function begin(peerRows: number) {
  const store = new FakeStore();
  const peer = new FakeStore();
  if (peerRows > 0) await peer.applySlots({ ...batchOf(rows(1, peerRows)), afterSlot: 0n });
  const state = { rowsAfter: 0, mayCopy: true };
  const told: (number | undefined)[] = [];
  const fetcher: RowFetcher = new RowFetcher(
    () => ["state-master-2", "state-master-3"],
    (server, after) => {
      // The first peer has nothing to give.
      const answer: Promise<RowsMessage | undefined> =
        server === "state-master-2"
          ? Promise.resolve({ kind: "rows", after, through: after, rows: [] })
          : rowsAfter(peer as unknown as MasterStore, after);
      void answer.then((message) => message && fetcher.received(server, message));
    },
  );
  const metadata = new MasterMetadata({
    store: () => store as unknown as MasterStore,
    log,
    onFailure: () => undefined,
    onApplied: (slot) => told.push(slot),
    rowsAfter: () => state.rowsAfter,
    mayCopy: () => state.mayCopy,
    fetcher,
  });
  opened.push(metadata);
  const slots = () => store.slots.map(({ slot }) => Number(slot) / 3);
  return { store, peer, state, told, metadata, slots, fetcher };
}

const numbers = (to: number) => Array.from({ length: to }, (_, index) => index + 1);

describe("a flush", () => {
  /** Under this load a batch would wait for two seconds. */
  const weighing = (number: number, weight: number): ApplyEffect => ({
    ...row(number),
    decisions: Array.from({ length: weight }, () => row(number).decisions).flat(),
  });

  async function connected() {
    const begun = await begin(0);
    begun.metadata.apply(row(1));
    await vi.waitFor(() => expect(begun.metadata.isConnected).toBe(true), 5_000);
    await begun.metadata.flush();
    expect(begun.slots()).toEqual([1]);
    return begun;
  }

  test("writes a batch that waits", async () => {
    const { metadata, slots } = await connected();
    metadata.apply(weighing(2, 300));
    await metadata.flush();
    expect(slots()).toEqual([1, 2]);
  });

  test("writes the second batch without a delay, too", async () => {
    const { metadata, slots } = await connected();
    metadata.apply(row(2));
    metadata.apply(weighing(3, 4_900));
    metadata.apply(weighing(4, 300));
    await metadata.flush();
    expect(slots()).toEqual(numbers(4));
  });

  test("gives up on a database that hangs, and the rows stay queued", async () => {
    const { metadata, store } = await connected();
    store.applySlots = () => new Promise(() => undefined);
    metadata.apply(row(2));
    await metadata.flush();
    expect(metadata.backlog).toBe(1);
  });

  test("does not wait for a database that is down", async () => {
    const { metadata, store } = await connected();
    store.isDown = true;
    metadata.databaseChanged();
    metadata.apply(row(2));
    const later = new Promise((resolve) => setImmediate(resolve, "waited"));
    expect(await Promise.race([metadata.flush(), later])).toBeUndefined();
  });
});

describe("a master's database", () => {
  test("gets no gap if it is replaced by an empty one while a batch waits", async () => {
    const { metadata, store, slots } = await begin(3);
    for (const each of rows(1, 3)) metadata.apply(each);
    await vi.waitFor(() => expect(metadata.backlog).toBe(0), 5_000);
    metadata.apply(row(4));
    await new Promise(setImmediate);
    store.slots = [];
    metadata.databaseChanged();
    await vi.waitFor(() => expect(slots()).toContain(4), 5_000);
    expect(slots()).toEqual(numbers(4));
  });

  test("has a queue that is bounded in bytes, and gets no gap if it overflows while a batch waits", async () => {
    const { metadata, slots } = await begin(40);
    metadata.apply(row(1));
    await new Promise(setImmediate);
    const large = { kind: "verified", summary: new Uint8Array(50_000 * 256) } as never;
    metadata.apply({ ...row(2), decisions: [large] });
    metadata.apply(row(3));
    expect(metadata.backlog).toBe(1);
    await vi.waitFor(() => expect(metadata.backlog).toBe(0), 5_000);
    expect(slots()).toEqual(numbers(40));
  });

  test("gets no gap if a snapshot arrives while earlier rows are queued", async () => {
    const { metadata, slots, state } = await begin(10);
    for (const each of [...rows(1, 3), ...rows(11, 12)]) metadata.apply(each);
    state.rowsAfter = 10 * 3;
    await vi.waitFor(() => expect(slots()).toContain(12), 5_000);
    expect(slots()).toEqual(numbers(12));
  });

  test("stays empty, with a short queue, until it may be filled", async () => {
    const { metadata, slots, state } = await begin(45);
    Object.assign(state, { mayCopy: false, rowsAfter: 45 * 3 });
    for (const each of rows(11, 50)) metadata.apply(each);
    await vi.waitFor(() => expect(metadata.backlog).toBe(5), 5_000);
    expect(slots()).toEqual([]);
    state.mayCopy = true;
    await vi.waitFor(() => expect(slots()).toEqual(numbers(50)), 5_000);
  });

  test("shares its peers with lookups for followers", async () => {
    const { fetcher } = await begin(5);
    const found = await Promise.all([0, 6, 6, 15].map((after) => fetcher.fetch(after)));
    expect(found.map((message) => message?.rows.length)).toEqual([5, 3, 3, undefined]);
  });

  test("does not queue the rows that its copy will bring", async () => {
    const { metadata, slots, peer, state } = await begin(0);
    for (const each of rows(11, 50)) metadata.apply(each);
    state.rowsAfter = 45 * 3;
    await vi.waitFor(() => expect(metadata.backlog).toBe(5), 5_000);
    await peer.applySlots({ ...batchOf(rows(1, 45)), afterSlot: 0n });
    await vi.waitFor(() => expect(slots()).toEqual(numbers(50)), 5_000);
  });

  test("writes rows as they arrive and reports its applied slot", async () => {
    const { metadata, slots, told } = await begin(0);
    for (const each of rows(1, 40)) metadata.apply(each);
    await vi.waitFor(() => expect(slots().length).toBe(40), 5_000);
    expect(slots()).toEqual(numbers(40));
    await vi.waitFor(() => expect(told.at(-1)).toBe(120), 10_000);
    expect(metadata.backlog).toBe(0);
  });

  test("that lacks rows gets them from a peer, byte for byte, before anything newer is written", async () => {
    const { metadata, slots, store, peer, state } = await begin(600);
    state.rowsAfter = 580 * 3;
    for (const each of rows(581, 620)) metadata.apply(each);
    await vi.waitFor(() => expect(slots().length).toBe(620), 5_000);
    expect(slots()).toEqual(numbers(620));
    const bytes = ({ slots: all }: FakeStore) =>
      all.slice(0, 600).map(({ payload }) => Buffer.from(payload).toString("hex"));
    expect(bytes(store).join(" ") === bytes(peer).join(" ")).toBe(true);
    expect(metadata.copied.rows).toBeGreaterThanOrEqual(580);
    expect(metadata.copied.bytes).toBeGreaterThan(0);
  });

  test("is filled after a snapshot restore, even if no new row follows", async () => {
    const { slots, state } = await begin(20);
    state.rowsAfter = 60;
    await vi.waitFor(() => expect(slots().length).toBe(20), 5_000);
    expect(slots()).toEqual(numbers(20));
  });

  test("that is restored from an old backup is detected and caught up", async () => {
    const { metadata, slots, store, told } = await begin(50);
    for (const each of rows(1, 30)) metadata.apply(each);
    await vi.waitFor(() => expect(slots().length).toBe(30), 5_000);
    expect(slots()).toEqual(numbers(30));
    store.slots = store.slots.slice(0, 7);
    for (const each of rows(31, 40)) metadata.apply(each);
    await vi.waitFor(() => expect(slots().length).toBeGreaterThanOrEqual(40), 5_000);
    expect(slots()).toEqual(numbers(slots().length));
    expect(told).toContain(undefined);
    expect(told).toContain(21);
  });

  test("that is down has rows queued, and is queried for its applied slot when it returns", async () => {
    const { metadata, slots, store, told } = await begin(0);
    store.isDown = true;
    for (const each of rows(1, 5)) metadata.apply(each);
    await vi.waitFor(() => expect(told).toContain(undefined), 10_000);
    expect(metadata.backlog).toBe(5);
    store.isDown = false;
    await vi.waitFor(() => expect(slots().length).toBe(5), 5_000);
    expect(slots()).toEqual(numbers(5));
  });
});

test("the journal is truncated only below what votes need and what the older of two checkpoints covers", () => {
  const cuts: number[] = [];
  const cutter = new JournalCutter({ cutBefore: async (number) => void cuts.push(number) }, log);
  cutter.allow(500);
  cutter.saved(300);
  expect(cuts).toEqual([]);
  cutter.saved(900);
  cutter.saved(1200);
  expect(cuts).toEqual([300, 500]);
  cutter.allow(1000);
  expect(cuts.at(-1)).toBe(900);
});
