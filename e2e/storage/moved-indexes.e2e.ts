/**
 * Takes a folder of 0.4.0, whose indexes are objects, through everything that moves or rebuilds an index, and compares every
 * query result with that release's and with the rows that the clients have stored. E2E_RELEASE_FOLDER names a built checkout.
 */
import { execFileSync } from "node:child_process";
import { existsSync, readdirSync, renameSync, rmSync } from "node:fs";
import { join } from "node:path";
import { afterAll, expect, onTestFinished } from "vitest";
import { ApplicationFolders, type Edit } from "../applications/application-folders.ts";
import { INDEXED, INVENTORY, QUERIED_BY_WRITE, UPGRADED } from "../applications/inventory-versions.ts";
import { callUntilAnswered, type Json } from "../harness/http.ts";
import type { LocalCluster } from "../harness/local-cluster.ts";
import { signalAll } from "../harness/processes.ts";
import { builtRelease } from "../harness/release.ts";
import { check, countFrom, scratch, useStoppedCluster } from "../harness/suite.ts";
import { until } from "../harness/wait.ts";

const OBJECTS = countFrom("INDEX_OBJECTS", 2_000);
const LIMIT_MS = 120_000 + 15 * OBJECTS;
const SHELVES = ["front", "shelf-0", "shelf-1", "shelf-2"];

/** A second index, which no upgrade touches. */
const BY_CODE: Edit[] = [
  { file: "contract.ts", from: "indexes: {", to: 'indexes: { coded: { order: ["-code"] },' },
  {
    file: "contract.ts",
    from: "    remove: {",
    to: `    summary: {
      title: "Summary", readOnly: true, input: z.object({}), output: z.unknown(),
      access: [{ query: "item", order: ["-code"], offset: 40, limit: 60, count: true, as: "page" }],
    },
    remove: {`,
  },
  {
    file: "acceptance.ts",
    from: "  remove: {",
    to: "  summary: { reply: ({ data: { page } }) => ({ items: [...page], count: page.count }) },\n  remove: {",
  },
];

const cluster = useStoppedCluster("upgraded");
const restored = useStoppedCluster("restored");
const basic = useStoppedCluster("basic");
const recorded = useStoppedCluster("recorded");
const folders = new ApplicationFolders(INVENTORY);
afterAll(() => folders.remove());

const itemOf = (id: number, serial: number) => ({
  id: `item-${id}`,
  code: `code-${serial}`,
  shelf: `shelf-${serial % 3}`,
  price: (serial * 7_919) % 1_009,
});
const model = new Map<string, ReturnType<typeof itemOf>>();
let serial = 0;

async function succeed(operation: string, input: object) {
  const reply = await callUntilAnswered(cluster.caller, operation, input, { deadlineMs: LIMIT_MS });
  expect(reply.status, `${operation}: ${reply.text}`).toBe(200);
  return reply;
}

const request = async (operation: string, input: object): Promise<Json> => (await succeed(operation, input)).json;

/** Returns the request's ID. */
async function put(first: number, count: number): Promise<string> {
  const items = Array.from({ length: count }, (_, at) => itemOf(first + at, ++serial));
  const { headers } = await succeed("put", { items });
  for (const item of items) model.set(item.id, item);
  return String(headers["redoubt-request-id"]);
}

/** Changes some rows, adds some and deletes one. */
async function write(): Promise<void> {
  await put(serial % OBJECTS, 30);
  await put(OBJECTS + serial, 5);
  const [id = ""] = model.keys();
  await request("remove", { id });
  model.delete(id);
}

const onShelf = (shelf: string) =>
  [...model.values()]
    .filter((item) => item.shelf === shelf)
    .sort((left, right) => left.price - right.price || (left.id < right.id ? -1 : 1));

/** Returns the replies, with their cursors. */
async function expectResults(): Promise<Json[]> {
  const replies = [await request("summary", {})];
  const byCode = [...model.values()].sort((left, right) => (left.code < right.code ? 1 : -1));
  expect(replies).toEqual([{ items: byCode.slice(40, 100), count: model.size }]);
  for (const shelf of SHELVES) {
    const [expected, pages] = [onShelf(shelf), [await request("list", { shelf })]];
    while (pages.at(-1).next !== null) pages.push(await request("list", { shelf, after: pages.at(-1).next }));
    expect(pages.flatMap(({ items }) => items)).toEqual(expected);
    const price = expected.reduce((sum, item) => sum + item.price, 0);
    expect(pages[0]).toMatchObject({ count: expected.length, sums: { price } });
    replies.push(...pages);
  }
  return replies;
}

/** Whether the change that stores a new row has index pages. */
async function writesPages(): Promise<boolean> {
  const requestId = await put(OBJECTS + serial, 1);
  // The search waits for the masters' decision.
  await cluster.api.history.search.query({ filter: { requestId } });
  const { versions } = await cluster.api.state.versions.query({ requestId, limit: 100 });
  expect(versions.map(({ object }) => object)).toContainEqual(expect.stringMatching(/^item\//));
  return versions.some(({ object }) => object.startsWith("$index/"));
}

const isRootDeleted = async (): Promise<boolean> =>
  (await cluster.redoubt("state", "value", "$index/item.coded/0", "--reason", "a test")).deleted;

function freeze(old: LocalCluster, names: RegExp): number[] {
  const pids = old.recorded().flatMap(({ name, pid }) => (names.test(name) ? pid : []));
  signalAll(pids, "SIGSTOP");
  return pids;
}

/**
 * Cuts the power after these requests are answered, and before the masters have verified them. The regulator syncs its journal
 * only every 50 ms, so the cut also takes its records of them.
 */
async function cutPowerAfter(old: LocalCluster, requests: () => Promise<unknown>): Promise<void> {
  const nodes = join(old.data, "nodes");
  const journals = readdirSync(nodes).map((node) => join(nodes, node, "traffic-regulator-1", "journal"));
  const [journal, synced] = [journals.find(existsSync) as string, `${old.data}-synced`];
  freeze(old, /^state-master-\d+$/);
  const regulator = freeze(old, /^traffic-regulator/);
  execFileSync("cp", ["-a", journal, synced]);
  signalAll(regulator, "SIGCONT");
  await requests();
  await old.cutPower();
  rmSync(journal, { recursive: true });
  renameSync(synced, journal);
}

const putInto = ({ caller }: LocalCluster, id: number) =>
  callUntilAnswered(caller, "put", { items: [itemOf(id, 3 * id)] }, { deadlineMs: LIMIT_MS });

async function listedBy({ caller }: LocalCluster): Promise<string[]> {
  const { json } = await callUntilAnswered(caller, "list", { shelf: "shelf-0" }, { deadlineMs: LIMIT_MS });
  return json.items.map(({ id }: Json) => id).sort();
}

check("in the basic profile, writes that 0.4.0 answered before a power cut are kept", async () => {
  onTestFinished(async () => void (await basic.stop()));
  const old = basic.with({ checkout: await builtRelease("eaa15223") });
  await old.start(["--profile", "basic", "--app", folders.make(1, INDEXED)]);
  await putInto(old, 1);
  await cutPowerAfter(old, async () => {
    for (const id of [2, 3]) expect((await putInto(old, id)).status).toBe(200);
  });
  await basic.start();
  expect(await listedBy(basic)).toEqual(["item-1", "item-2", "item-3"]);
});

check("a version that 0.4.0 had only recorded finds the row of a request that was waiting", async () => {
  onTestFinished(async () => void (await recorded.stop()));
  const old = recorded.with({ checkout: await builtRelease("eaa15223") });
  // In 0.4.0 both versions write the index's pages, so a switch needs no build. Now only the first one does.
  await old.start(["--app", folders.make(1, [...INDEXED, ...QUERIED_BY_WRITE])]);
  const { current: first } = await old.api.applications.status.query();
  await old.redoubt("app", "deploy", folders.make(2, INDEXED));
  await putInto(old, 1);
  freeze(old, /^execution-server/);
  const waiting = putInto(old, 2);
  await until("the request waits", LIMIT_MS, async () => (await old.api.requests.log.query({ log: "L3" })).entries[0]);
  freeze(old, /^traffic-regulator/);
  const rollback = old.api.applications.rollback.mutate({ reason: "a test" }).catch(() => undefined);
  await until("it is recorded", LIMIT_MS, async () => (await old.api.applications.status.query()).current === first);
  await old.cutPower();
  await rollback;
  await recorded.start();
  expect((await waiting).status).toBe(200);
  expect(await listedBy(recorded)).toEqual(["item-1", "item-2"]);
});

let before: Json[] = [];
/** The tests of the second version would reject the earlier changes, whose shelves it renames. */
let deployedAt = "";

const prepared = check("0.4.0 stores rows, and indexes them again after an upgrade of their schema", async () => {
  const old = cluster.with({ checkout: await builtRelease("eaa15223") });
  await old.start(["--app", folders.make(1, [...INDEXED, ...BY_CODE])]);
  for (let first = 0; first < OBJECTS; first += 100) await put(first, 100);
  await old.redoubt("app", "deploy", folders.make(2, [...UPGRADED, ...BY_CODE]));
  deployedAt = new Date().toISOString();
  for (const item of onShelf("shelf-0")) model.set(item.id, { ...item, shelf: "front" });
  await write();
  expect(await old.redoubt("state", "list", "$index/item.coded/")).not.toEqual([]);
  before = await expectResults();
  // The last change is answered but not verified, and has pages that the new release's tests do not expect.
  const [last] = onShelf("shelf-1");
  await request("remove", { id: last?.id });
  await cutPowerAfter(old, () => request("put", { items: [last] }));
});

const moved = check("the upgraded folder gives the same replies without a deployment", [prepared], async () => {
  const { seconds } = await cluster.start();
  expect(await expectResults()).toEqual(before);
  await until("the stored pages are deleted", LIMIT_MS, async () => {
    const { build } = await cluster.api.applications.status.query();
    return !build?.isCleaning && (await isRootDeleted());
  });
  expect(await expectResults()).toEqual(before);
  await write();
  await expectResults();
  expect(await writesPages()).toBe(false);
  return `started in ${seconds.toFixed(1)} s`;
});

const repaired = check("history checks pass, and a repair of changes from both times shows", [moved], async () => {
  const { counts } = await cluster.redoubt("history", "check", "--since", deployedAt);
  expect(counts).toMatchObject({ passed: 9, failed: 0, unjudged: 0 });
  const { id } = await cluster.redoubt("repair", "plan", "--operation", "remove");
  await cluster.redoubt("repair", "apply", `${id}`, "--reason", "a test");
  expect((await request("summary", {})).count).toBe(model.size + 2);
  const undo = await cluster.redoubt("repair", "undo", `${id}`);
  await cluster.redoubt("repair", "apply", `${undo.id}`, "--reason", "a test");
  await expectResults();
});

const switched = check("a deployment makes an index objects, and its rollback local again", [repaired], async () => {
  await cluster.redoubt("app", "deploy", folders.make(3, [...UPGRADED, ...BY_CODE, ...QUERIED_BY_WRITE]));
  const [cheapest] = onShelf("front");
  expect(await request("sell", { shelf: "front" })).toEqual([cheapest?.id]);
  model.delete(cheapest?.id ?? "");
  await write();
  await expectResults();
  expect(await writesPages()).toBe(true);
  await cluster.api.applications.rollback.mutate({ reason: "a test" });
  await until("the rollback has ended", LIMIT_MS, async () => {
    const { build } = await cluster.api.applications.status.query();
    return build?.state === "done" && build.version === 2;
  });
  await write();
  await expectResults();
  expect(await writesPages()).toBe(false);
});

const joined = check("replicas that join build the indexes, and all agree with the rows", [switched], async () => {
  await cluster.redoubt("degree", "apply", "state-replica", "--count", "5");
  await write();
  // Three equal replies are needed, so the new replicas have to answer too.
  const frozen = ["state-replica-1", "state-replica-2"].map((name) => cluster.pidOf(name));
  signalAll(frozen, "SIGSTOP");
  await expectResults().finally(() => signalAll(frozen, "SIGCONT"));
});

check("a restored backup gives the same replies", [joined], async () => {
  const file = join(scratch.data, "inventory.backup");
  await cluster.redoubt("backup", file);
  await cluster.stop();
  await restored.redoubt("restore", file, "--port-base", String(restored.portBase), "--allow-revoked-credentials");
  restored.caller.key = cluster.caller.key;
  await restored.start();
  await expectResults();
});
