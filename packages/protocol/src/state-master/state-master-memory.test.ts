import type { Digest, RequestId } from "@redoubt/shared";
import { describe, expect, test, vi } from "vitest";
import { MemoryRows, StoreDamagedError } from "../store/row-store.ts";
import { nodeHasher } from "../testing/hasher.test-support.ts";
import { makeChain, type TestChange } from "./changes.test-support.ts";
import { ChecksumAudit } from "./primary/checksum-audit.ts";
import { MasterContext } from "./context.ts";
import { HeadTable } from "./metadata/head-table.ts";
import { MASTERS, MasterCluster } from "./master-cluster.test-support.ts";
import { createMetadataState } from "./metadata/metadata-state.ts";
import { OutcomeTable } from "./metadata/outcome-table.ts";
import { memorySpace } from "./metadata/table-space.ts";

const digest = (number: number): Digest & RequestId =>
  number.toString(16).padStart(8, "0").repeat(8) as string as Digest & RequestId;
const verified = (number: number) =>
  ({
    kind: "verified",
    change: { digest: digest(number + 1), requestId: digest(number), attempt: 2 },
    replyDigest: digest(number + 2),
  }) as const;

describe("outcomes of request ids", () => {
  test("are the same through growth and through a checkpoint", () => {
    const space = memorySpace();
    const table = new OutcomeTable(space);
    const expected = (number: number) =>
      number % 3 === 0 ? ({ kind: "closed", admittedAt: 7 } as const) : { ...verified(number), admittedAt: number };
    for (let number = 0; number < 3000; number++) table.set(digest(number), expected(number));
    const other = new OutcomeTable(space);
    other.load(structuredClone(table.pack()));
    for (let number = 0; number < 3000; number++) {
      expect(table.get(digest(number))).toEqual(expected(number));
      expect(other.get(digest(number))).toEqual(expected(number));
    }
    expect(other.has(digest(3000))).toBe(false);
    expect(other.size).toBe(3000);
    expect([...other]).toEqual([...table]);
  });

  test("closed before anything was verified do not expire early", () => {
    const table = new OutcomeTable(memorySpace());
    table.set(digest(1), { kind: "closed", admittedAt: 0 });
    table.set(digest(2), { ...verified(2), admittedAt: 1_700_000_000_000 });
    table.age(1_600_000_000_000);
    expect(table.has(digest(1))).toBe(true);
  });

  test("are bounded in number while they are recent", () => {
    const table = new OutcomeTable(memorySpace(), { generationMs: 10_000, generationMax: 10, generationsMax: 3 });
    for (let number = 0; number < 200; number++) table.set(digest(number), { kind: "closed", admittedAt: 5 });
    expect(table.size).toBeLessThanOrEqual(30);
    expect(table.has(digest(199))).toBe(true);
  });

  test("leave the store when they are dropped, and continue within a page after a restart", () => {
    const space = { ...memorySpace(), rows: new MemoryRows() };
    const table = new OutcomeTable(space, { generationMs: 10_000, generationMax: 1_000, generationsMax: 9 });
    for (let number = 0; number < 2_500; number++) table.set(digest(number), verified(number));
    table.keepNewest(2);
    expect(space.rows.rows.size).toBe(2);
    const other = new OutcomeTable(space);
    other.load(table.pack());
    other.set(digest(2_500), verified(2_500));
    expect([2_497, 2_498, 2_500].map((number) => other.has(digest(number)))).toEqual([false, true, true]);
    space.rows.rows.clear();
    expect(() => other.has(digest(2_498))).toThrow(StoreDamagedError);
  });

  test("are found when they are old, at every stage of tidying and after a restart, until the horizon passes them", () => {
    const space = { ...memorySpace(), rows: new MemoryRows() };
    const limits = { generationMs: 10_000, generationMax: 100, generationsMax: 3 };
    let table = new OutcomeTable(space, limits);
    const numbers = Array.from({ length: 650 }, (_, number) => number);
    const expectFrom = (horizon: number): void => {
      const found = numbers.map((number) => table.get(digest(number)) ?? table.getOld(digest(number)));
      expect(found).toEqual(
        numbers.map((number) => (number < horizon ? undefined : { ...verified(number), admittedAt: 5 })),
      );
    };
    for (const number of numbers) table.set(digest(number), { ...verified(number), admittedAt: 5 });
    table.age(6);
    expect(table.size).toBe(0);
    for (const horizon of [0, 0, 120, 120, 560, 560, 560, 650]) {
      table.keepNewest(650 - horizon);
      expectFrom(horizon);
      const packed = structuredClone(table.pack());
      table = new OutcomeTable(space, limits);
      table.load(packed);
      expectFrom(horizon);
      table.tidy(50);
      expectFrom(horizon);
    }
    table.tidy(650);
    // The last page of each log is not full yet.
    expect([table.stored, space.rows.rows.size]).toEqual([0, 2]);
  });

  test("that an earlier release has dropped are missing until the horizon passes them", () => {
    const space = memorySpace();
    const table = new OutcomeTable(space, { generationMs: 10_000, generationMax: 10, generationsMax: 2 });
    for (let number = 0; number < 30; number++) table.set(digest(number), verified(number));
    const { old: _, ...packed } = table.pack();
    const upgraded = new OutcomeTable(space);
    upgraded.load(packed);
    const isCompleteWith = (count: number): boolean => {
      upgraded.keepNewest(count);
      return upgraded.isComplete;
    };
    expect([table.isComplete, isCompleteWith(21), isCompleteWith(20)]).toEqual([true, false, true]);
  });

  test("are unknown for invalid ids", () => {
    const table = new OutcomeTable(memorySpace());
    table.set(digest(1), { kind: "closed" });
    expect(table.get("" as RequestId)).toBeUndefined();
    expect(table.get("zz" as RequestId)).toBeUndefined();
  });
});

test("a pass that began before the state was restored cannot confirm the number of objects", () => {
  const context = new MasterContext(createMetadataState(nodeHasher), () => 0);
  const audit = new ChecksumAudit(context);
  const head = { number: 1, epoch: 1, slot: 9, c1: digest(1), c2: digest(2) };
  for (const object of ["a/1", "a/2"]) context.state.heads.set(object, head);
  context.applied = 10;
  audit.restored(10);
  const { checksum } = context.state.heads.pack();
  const pass = (appliedThrough: number, objects: number) =>
    audit.take("state-replica-9", { kind: "checksums", identity: "joiner", appliedThrough, objects, checksum });
  expect(pass(9, 2)).toBeUndefined();
  expect(pass(10, 1)).toBeUndefined();
  expect(pass(10, 2)).toMatchObject({ identity: "joiner" });
});

test("heads are the same through growth and through a checkpoint", () => {
  const space = memorySpace();
  const table = new HeadTable(space);
  const head = (number: number) => ({
    number,
    epoch: 7,
    slot: number * 2 ** 33,
    c1: digest(number),
    c2: digest(number + 1),
  });
  for (let number = 0; number < 500; number++) table.set(`account/${number}`, head(number));
  table.set("account/3", head(99));
  const other = new HeadTable(space);
  other.load(structuredClone(table.pack()));
  expect(other.get("account/3")).toEqual(head(99));
  expect(other.get("account/499")).toEqual(head(499));
  expect([...other]).toEqual([...table]);
  other.set("account/500", head(500));
  expect(other.get("account/500")).toEqual(head(500));
  expect(other.size).toBe(501);
});

test("new objects seldom cost a read", () => {
  const space = { ...memorySpace(), cacheBytes: 8_192 };
  const get = vi.spyOn(space.rows, "get");
  const table = new HeadTable(space);
  const head = { number: 1, epoch: 1, slot: 1, c1: digest(1), c2: digest(2) };
  for (let number = 0; number < 2_500; number++) table.set(`order/${number}`, head);
  expect(get.mock.calls.length).toBeLessThan(25);
  const other = new HeadTable(space);
  other.load(table.pack());
  for (let number = 0; number < 2_500; number++)
    expect(table.numberOf(`order/${number}`) + other.numberOf(`order/${number}`)).toBe(2);
});

describe("with small windows and databases", () => {
  const begin = () => {
    const cluster = new MasterCluster(31, {
      window: { keptSlotsMax: 8, truncateSlots: 4, markRecords: 4, streamSlotsMax: 6 },
    });
    expect(cluster.runUntil(() => cluster.primary() !== undefined)).toBe(true);
    return cluster;
  };
  const work = (cluster: MasterCluster, chain: readonly TestChange[]) => {
    for (const change of chain) {
      cluster.give([change]);
      cluster.run(30);
    }
    return cluster.runUntil(() => cluster.isVerifiedEverywhere(chain.at(-1) as TestChange), 8000);
  };

  test("a member that lags beyond the stream's window catches up from the database", () => {
    const cluster = begin();
    const chain = makeChain(
      Array.from({ length: 40 }, (_, number) => `r${number}`),
      cluster.openEpoch(),
    );
    cluster.member(2).isSilent = true;
    cluster.give([]);
    for (const change of chain) {
      cluster.give([change], [0, 1]);
      cluster.run(30);
    }
    expect(cluster.runUntil(() => cluster.isVerifiedEverywhere(chain.at(-1) as TestChange))).toBe(true);
    cluster.member(2).isSilent = false;
    const count = () => cluster.member(2).decisions.filter(({ kind }) => kind === "verified").length;
    expect(cluster.runUntil(() => count() === chain.length, 8000)).toBe(true);
    expect(cluster.member(2).decisions).toEqual(cluster.member(0).decisions);
  });

  test("a wiped master and its wiped database are rebuilt from the peers, and count again", () => {
    const cluster = begin();
    const epoch = cluster.openEpoch();
    const chain = makeChain(
      Array.from({ length: 60 }, (_, number) => `r${number}`),
      epoch,
    );
    expect(work(cluster, chain.slice(0, 30))).toBe(true);
    const victim = MASTERS.find((name) => name !== cluster.primaryName()) as string;
    cluster.wipeMaster(victim);
    expect(work(cluster, chain.slice(30))).toBe(true);
    cluster.startMaster(victim);
    const isBack = () => cluster.core(victim)?.status().isVoter === true && cluster.hasConverged();
    expect(cluster.runUntil(isBack, 8000)).toBe(true);
    const rows = (name: string) => cluster.masters.get(name)?.database.map(({ slot }) => slot);
    expect(
      cluster.runUntil(() => JSON.stringify(rows(victim)) === JSON.stringify(rows(cluster.primaryName() ?? ""))),
    ).toBe(true);
    expect(cluster.core(victim)?.status()).toMatchObject({ identity: "journal 1" });
    expect(cluster.core(victim)?.status().snapshotBytes).toBeGreaterThan(0);
  });

  test("a database restored from an old backup catches up from a peer while its master keeps voting", () => {
    const cluster = begin();
    const chain = makeChain(
      Array.from({ length: 30 }, (_, number) => `r${number}`),
      cluster.openEpoch(),
    );
    expect(work(cluster, chain)).toBe(true);
    cluster.run(500);
    const victim = MASTERS.find((name) => name !== cluster.primaryName()) as string;
    const host = cluster.masters.get(victim);
    cluster.restoreDatabase(victim, 5);
    expect(cluster.core(victim)?.status()).toMatchObject({ isVoter: true, isCopying: true });
    const complete = cluster.masters.get(cluster.primaryName() ?? "")?.database.length ?? 0;
    expect(
      cluster.runUntil(() => host?.database.length === complete && cluster.core(victim)?.status().isCopying === false),
    ).toBe(true);
  });

  test("a master does not buffer new rows during a long copy of its database", () => {
    const cluster = begin();
    const chain = makeChain(
      Array.from({ length: 60 }, (_, number) => `r${number}`),
      cluster.openEpoch(),
    );
    expect(work(cluster, chain.slice(0, 30))).toBe(true);
    const victim = MASTERS.find((name) => name !== cluster.primaryName()) as string;
    cluster.restoreDatabase(victim, 5);
    Object.assign(cluster.masters.get(victim) ?? {}, { isDatabaseUp: false });
    expect(work(cluster, chain.slice(30))).toBe(true);
    cluster.run(500);
    expect(cluster.masters.get(victim)?.database).toHaveLength(5);
    expect(cluster.core(victim)?.status().rowsAfter).toBe(cluster.primary()?.status().rowsAfter);
  });

  test("masters whose databases are down keep voting, and their decisions are buffered", () => {
    const cluster = begin();
    const chain = makeChain(
      Array.from({ length: 20 }, (_, number) => `r${number}`),
      cluster.openEpoch(),
    );
    for (const name of MASTERS) cluster.stopDatabase(name);
    expect(work(cluster, chain)).toBe(true);
    expect(cluster.primary()?.status().truncatedThrough).toBeLessThan(10);
  });
});

test("a scan gets the C1 of the newest version only if it names that version", () => {
  const heads = new HeadTable(memorySpace());
  heads.set("a", { number: 300, epoch: 1, slot: 2, c1: digest(1), c2: digest(2) });
  const found = [heads.uncheckedC1("a", 300), heads.uncheckedC1("a", 299), heads.uncheckedC1("b", 300)];
  expect(found).toEqual([digest(1), undefined, undefined]);
});
