import { join } from "node:path";
import { migrateDeploy, migrationsDirectory, openMasterStore } from "@redoubt/database";
import { afterAll, beforeAll, expect, test, vi } from "vitest";
import { type RunningPostgres, startPostgres } from "../../adapters/postgres/index.ts";
import { makeFastTestFolder, removeTestFolder } from "../../adapters/postgres/test-folders.ts";
import { FIRST_AT, History, MS_PER_SLOT, RARE } from "./decided-history.test-support.ts";
import { historyBounds, historyOrder, type HistorySources, versionsAt } from "./history-queries.ts";
import { batchOf } from "./master-rows.ts";
import { reducePayload } from "./reduced-slots.ts";

const TIMEOUT_MS = 120_000;
const SLOTS = 2_000;
const slots = new History().next(SLOTS);
const objects = ["account/1", "account/4", RARE, "account/none"];

let folder: string;
let postgres: RunningPostgres;
let database: ReturnType<typeof openMasterStore>;
let sources: HistorySources;

beforeAll(async () => {
  folder = await makeFastTestFolder();
  postgres = await startPostgres({ dataDirectory: join(folder, "postgres"), port: 0, databases: ["master"] });
  await migrateDeploy(postgres.url("master"), migrationsDirectory("master"));
  database = openMasterStore(postgres.url("master"));
  await database.store.applySlots(batchOf(slots));
  const stream = { chunk: (after: number) => (after < SLOTS ? undefined : { through: after, slots: [] }) };
  sources = {
    store: database.store,
    rows: { keysAfter: async () => [] },
    flush: async () => undefined,
    core: {
      headPrefix: "",
      decidedThrough: SLOTS,
      horizon: undefined,
      objectHead: () => undefined,
      uncheckedC1: () => undefined,
      stream,
    },
  };
}, TIMEOUT_MS);

afterAll(async () => {
  await database.close();
  await postgres.stop();
  await removeTestFolder(folder);
}, TIMEOUT_MS);

const numbersAt = async (slot: number, index: number): Promise<Record<string, number>> => {
  const { versions } = await versionsAt(sources, { kind: "versionsAt", objects, slot, index });
  return Object.fromEntries(versions?.map(({ object, number }) => [object, number]) ?? []);
};

test("a head's C1 comes from the core without reading its slot, unless the core has another version", async () => {
  const object = "account/1";
  const written = slots.flatMap(({ slot, rows }) => rows.versions.map((version) => ({ ...version, slot })));
  const [older, newest = expect.unreachable()] = written.filter((each) => each.object === object).slice(-2);
  const { number, epoch, c1, slot, requestId: writer } = newest;
  const question = { kind: "versionsAt", objects: [object], slot: SLOTS + 1, index: 0 } as const;
  for (const known of [newest, older, undefined]) {
    const read = vi.spyOn(database.store, "slotsAfter");
    const { versions } = await versionsAt({ ...sources, core: { ...sources.core, objectHead: () => known } }, question);
    expect(versions).toEqual([{ object, number, epoch, c1, slot, writer }]);
    expect(read).toHaveBeenCalledTimes(known === newest ? 0 : 1);
    read.mockRestore();
  }
});

test("a listing has the objects after a name, and the C1 only of those that have not changed since", async () => {
  const written = slots.flatMap(({ slot, rows }) => rows.versions.map((version) => ({ ...version, slot })));
  const heads = new Map(written.map((version) => [version.object, version]));
  const names = [...heads.keys()].filter((name) => name.startsWith("account/") && name > "account/1").sort();
  const slot = Math.max(...names.map((name) => heads.get(name)?.slot ?? 0));
  const question = { kind: "versionsAt", objects: [], slot, index: 0 } as const;
  const list = async (objectHead: HistorySources["core"]["objectHead"]) => {
    const uncheckedC1 = (object: string, number: number) =>
      objectHead(object)?.number === number ? objectHead(object)?.c1 : undefined;
    const listing = { prefix: "account/", after: "account/1" };
    return (await versionsAt({ ...sources, core: { ...sources.core, uncheckedC1 } }, { ...question, listing })).listing;
  };
  const checksums = names.map((name) => (heads.get(name)?.slot === slot ? null : heads.get(name)?.c1));
  expect(checksums.some(Boolean)).toBe(true);
  expect(await list((object) => heads.get(object))).toEqual({ names, checksums });
  const ahead = await list((object) => ({ ...(heads.get(object) ?? expect.unreachable()), number: SLOTS ** 2 }));
  expect(ahead?.checksums.some(Boolean)).toBe(false);
});

test("a master knows the order, the times and the versions of the past", { timeout: TIMEOUT_MS }, async () => {
  for (const slot of [1, 17, 18, 22, 1_900, SLOTS])
    for (const index of [0, 1]) {
      const written = slots.filter((each) => each.slot < slot + index).flatMap(({ rows }) => rows.versions);
      const expected = objects.map((object) => [object, written.filter((each) => each.object === object).length]);
      expect(await numbersAt(slot, index)).toEqual(Object.fromEntries(expected));
    }
  expect(await numbersAt(SLOTS + 2, 0)).toEqual({});

  while (await database.store.reduceOldest(500n, ({ payload }) => reducePayload(payload)));
  expect(await numbersAt(22, 0)).toEqual({ [RARE]: 1, "account/none": 0 });
  const order: number[] = [];
  for (let after = 0; after < SLOTS;) {
    const { batches, through } = await historyOrder(sources, after);
    order.push(...batches.map(({ slot }) => slot));
    after = through;
  }
  expect(order).toEqual(slots.filter(({ rows }) => rows.versions.length > 0).map(({ slot }) => slot));
  const slotAt = async (slot: number) => (await historyBounds(sources, FIRST_AT + slot * MS_PER_SLOT)).slotAtTime;
  expect([await slotAt(-5), await slotAt(23.5), await slotAt(1_003), await slotAt(9_999)]).toEqual([
    1, 24, 1_003, 2_001,
  ]);
});
