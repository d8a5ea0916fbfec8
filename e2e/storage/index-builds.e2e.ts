/**
 * Deployments that change indexes, on a real cluster under write load: planted duplicates, a cancellation, `kill -9` of every
 * process halfway, an upgrade of indexed values, and a rollback. `INDEX_OBJECTS` sets the number of objects.
 */
import { afterAll, expect } from "vitest";
import { ApplicationFolders } from "../applications/application-folders.ts";
import { INDEXED, INVENTORY, UPGRADED } from "../applications/inventory-versions.ts";
import { outputOf } from "../harness/command.ts";
import { callUntilAnswered } from "../harness/http.ts";
import { after, check, countFrom, useCluster } from "../harness/suite.ts";
import { until } from "../harness/wait.ts";

const OBJECTS = countFrom("INDEX_OBJECTS", 20_000);
const LIMIT_MS = 60_000 + 15 * OBJECTS;
const SHELVES = 20;
const WRITERS = 8;
/** The writers use one object in this many. Writes to all objects would add a second pass of the same length. */
const SPREAD = 20;

const cluster = useCluster(["--app", INVENTORY, "--production"]);
const { caller } = cluster;
const folders = new ApplicationFolders(INVENTORY);

interface Item {
  readonly id: string;
  readonly code: string;
  readonly shelf: string;
  readonly price: number;
}

/** What the clients have stored. */
const model = new Map<string, Item>();
let serial = 0;
const itemOf = (number: number): Item => ({
  id: `item-${number}`,
  code: `code-${++serial}`,
  shelf: `shelf-${(serial * 7) % SHELVES}`,
  price: (serial * 7_919) % 10_007,
});

async function request(operation: string, input: object): Promise<{ body: string; attempts: number }> {
  const { status, text, attempts } = await callUntilAnswered(caller, operation, input, { deadlineMs: 180_000 });
  if (status !== 200) throw new Error(`${operation}: ${status} ${text}`);
  return { body: text, attempts };
}

async function put(items: readonly Item[]): Promise<number> {
  const { attempts } = await request("put", { items });
  for (const item of items) model.set(item.id, item);
  return attempts;
}

/** Writers that create, change and delete objects of their own until they are stopped. */
function startLoad() {
  const load = { writes: 0, retried: 0, slowestMs: 0, isStopped: false };
  const write = async (writer: number): Promise<void> => {
    for (let turn = serial; !load.isStopped; turn++) {
      const item = itemOf(10 + SPREAD * WRITERS * ((turn * 7_919) % Math.ceil(OBJECTS / SPREAD / WRITERS)) + writer);
      const startedAt = performance.now();
      const isRemoved = turn % 10 === 0 && model.delete(item.id);
      const attempts = isRemoved ? (await request("remove", { id: item.id })).attempts : await put([item]);
      load.writes++;
      load.retried += attempts - 1;
      load.slowestMs = Math.max(load.slowestMs, performance.now() - startedAt);
    }
  };
  const writers = Promise.all(Array.from({ length: WRITERS }, (_, writer) => write(writer)));
  writers.catch(() => undefined);
  const stop = async (): Promise<void> => {
    load.isStopped = true;
    await writers;
  };
  stops.push(stop);
  return { load, stop };
}

const stops: (() => Promise<void>)[] = [];
afterAll(async () => {
  await Promise.allSettled(stops.map((stop) => stop()));
  folders.remove();
});

interface Build {
  readonly state: string;
  readonly detail: string;
  readonly done: number;
  readonly duplicates: readonly { readonly objects: readonly string[] }[];
  readonly isCleaning: boolean;
}

const buildWhen = (what: string, holds: (build: Build) => boolean): Promise<Build> =>
  until(what, LIMIT_MS, async () => {
    const { build } = await cluster.api.applications.status.query();
    return build && holds(build) ? build : undefined;
  });
const ended = (): Promise<Build> => buildWhen("the build has ended", ({ state }) => state !== "building");
const cleaned = (): Promise<Build> => buildWhen("unused indexes are deleted", ({ isCleaning }) => !isCleaning);
const command = async (...words: string[]) =>
  JSON.parse(await outputOf("app", cluster.spawn(["app", ...words, "--json"], { limitMs: LIMIT_MS })));

/** Compares every page, count, sum and unique value with the model. */
async function expectIndexed(): Promise<string> {
  const startedAt = performance.now();
  const all = [...model.values()].sort((left, right) => left.price - right.price || (left.id < right.id ? -1 : 1));
  for (const shelf of ["front", ...Array.from({ length: SHELVES }, (_, number) => `shelf-${number}`)]) {
    const expected = all.filter((item) => item.shelf === shelf);
    const totals = { count: expected.length, sums: { price: expected.reduce((sum, { price }) => sum + price, 0) } };
    const found: Item[] = [];
    for (let cursor: string | undefined | null; cursor !== null;) {
      const page = JSON.parse((await request("list", { shelf, after: cursor })).body);
      expect(page).toMatchObject({ ...totals, held: page.items.length });
      found.push(...page.items);
      cursor = page.next;
    }
    expect(found).toEqual(expected);
  }
  return `${all.length} objects read through the index in ${Math.round((performance.now() - startedAt) / 1_000)} s`;
}

const second = folders.make(2, INDEXED);

const seeded = check("the objects are stored in large batches", async () => {
  for (let first = 0; first < OBJECTS; first += 500)
    await put(Array.from({ length: Math.min(500, OBJECTS - first) }, (_, at) => itemOf(first + at)));
});

const refused = check("duplicates abort the deployment and are listed", [seeded], async () => {
  await put([1, 2].map((number) => ({ ...itemOf(number), code: "twice" })));
  await put([3, 9].map((number) => ({ ...itemOf(number), code: "again" })));
  await cluster.attempt("app", "deploy", second, "--no-wait").catch(() => undefined);
  const { state, duplicates } = await ended();
  expect(state).toBe("failed");
  const pairs = duplicates.map(({ objects }) => objects.toSorted().join()).sort();
  expect(pairs).toEqual(["item/item-1,item/item-2", "item/item-3,item/item-9"]);
  await until("the failure is an incident", LIMIT_MS, async () =>
    (await cluster.incidents()).some(({ title }) => title === "The index build of application version 2 failed"),
  );
  await put([1, 3].map(itemOf));
  await cleaned();
});

check("a build can be cancelled", [refused], async () => {
  const { stop } = startLoad();
  expect((await command("deploy", second, "--no-wait")).state).toBe("building");
  expect((await command("cancel")).state).toBe("cancelled");
  await stop();
  await cleaned();
  expect((await command("versions")).versions).toHaveLength(1);
});

check("a build continues after kill -9 of every process", [seeded], async () => {
  const { stop } = startLoad();
  await command("deploy", second, "--no-wait");
  const { done } = await buildWhen("half is indexed", (build) => build.done >= OBJECTS / 2);
  const killed = await cluster.cutPower();
  await cluster.start();
  expect((await ended()).state).toBe("done");
  await stop();
  const scanned = await expectIndexed();
  await cleaned();
  return `${killed} processes killed after ${done} objects; ${scanned}`;
});

const measured = check("no request fails during a build, and writes keep half their rate", [seeded], async () => {
  // If this check runs alone, there is only the first version.
  if ((await command("versions")).versions.length > 1) {
    expect((await command("rollback")).version).toBe(1);
    await cleaned();
  }
  const { load, stop } = startLoad();
  const rateDuring = async (work: () => Promise<unknown>): Promise<number> => {
    const [writes, startedAt] = [load.writes, performance.now()];
    await work();
    return Math.round((1_000 * (load.writes - writes)) / (performance.now() - startedAt));
  };
  const someWrites = (goal = load.writes + Math.max(1_000, OBJECTS / 10)) =>
    until("enough writes are done", LIMIT_MS, () => load.writes >= goal);
  const before = await rateDuring(someWrites);
  await command("deploy", second, "--no-wait");
  const startedAt = performance.now();
  const during = await rateDuring(async () => expect((await ended()).state).toBe("done"));
  const seconds = Math.round((performance.now() - startedAt) / 1_000);
  await stop();
  const scanned = await expectIndexed();
  const figures = `${before} writes/s before, ${during} during ${seconds} s of build; slowest ${Math.round(load.slowestMs)} ms; ${scanned}`;
  expect(load.retried, figures).toBe(0);
  expect(during, figures).toBeGreaterThanOrEqual(before / 2);
  return figures;
});

check(
  "an upgrade of indexed values is indexed again, and later writes follow it",
  [seeded, after([measured])],
  async () => {
    expect(await command("deploy", folders.make(3, UPGRADED))).toMatchObject({ version: 3, state: "current" });
    for (const item of model.values()) if (item.shelf === "shelf-0") model.set(item.id, { ...item, shelf: "front" });
    const moved = [...model.values()].filter(({ shelf }) => shelf === "front").slice(0, 20);
    await put(moved.map((item) => ({ ...item, shelf: "shelf-1" })));
    await expectIndexed();
  },
);

check("indexes agree with the objects while clients write", [seeded, after([measured])], async () => {
  if ((await command("versions")).versions.length === 1) await command("deploy", second);
  const { stop } = startLoad();
  const { indexes } = await cluster.redoubt("data", "verify");
  await stop();
  expect(indexes).toMatchObject(["index", "unique"].map((kind) => ({ kind, differences: [] })));
});
