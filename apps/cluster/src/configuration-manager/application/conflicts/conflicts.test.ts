import { CONFLICTS_COUNTED_MAX, type ConflictTotal } from "@redoubt/shared";
import { afterAll, beforeAll, beforeEach, expect, test, vi } from "vitest";
import { parseServerHealth } from "../../membership/health-schema.ts";
import { DATABASE_START_MS, startTestDatabase, type TestDatabase } from "../../testing/manager-database.ts";
import { Conflicts, type ConflictsParts } from "./conflicts.ts";

const START = Date.parse("2030-01-01T00:30:00Z");
const HOUR_MS = 3_600_000;

let db: TestDatabase;
beforeAll(async () => {
  db = await startTestDatabase();
}, DATABASE_START_MS);
afterAll(() => db.stop());
beforeEach(async () => {
  await db.database.answering((store) => store.settings.removeDocument("conflict-counts"));
  await db.incidents.closeOperationFaults();
});

const typeOf = (type: string, mode: string) => ({ type, policy: { mode, rules: {} } });
const operations = { show: { access: [{ object: "note/{id}" }] } };
const objects = { note: typeOf("note", "report"), user: typeOf("user", "enforce") };
const contractOf = () => ({ objects, operations }) as never;

async function manager(changes: Partial<ConflictsParts> = {}): Promise<Conflicts> {
  const { database, incidents } = db;
  const conflicts = new Conflicts({ database, incidents, applications: { current: "v1", contractOf }, ...changes });
  await conflicts.open();
  return conflicts;
}

/** A regulator's total, whose requests are named after its first one. */
function totalOf(total: number, changes: Partial<ConflictTotal> = {}): ConflictTotal {
  const first = changes.first ?? "a";
  const numbers = [total, total - 1, total - 2].filter((number) => number > 0);
  return {
    operation: "buy",
    kind: "unique",
    objectType: "ticket",
    name: "seat",
    first,
    total,
    applicationVersion: "v1",
    examples: numbers.map((number) => ({ requestId: `${first}${number}`, caller: "shop", at: START })),
    ...changes,
  };
}

async function openIncidents(): Promise<string[]> {
  await db.incidents.close("none", "waits for the reports before it");
  const open = await db.database.answering((store) => store.incidents.list({ limit: 50, openOnly: true }));
  return open.map(({ key }) => key).sort();
}

test("every request counts once across repeated reports, a new manager and a new regulator", async () => {
  const first = await manager();
  await first.take([totalOf(5)], START);
  await first.take([totalOf(5)], START + 1_000);
  // It is killed before it saves this.
  await first.take([totalOf(700)], START + 2_000);
  const second = await manager();
  expect((await second.show(START)).counts).toMatchObject([{ total: 5 }]);
  await second.take([totalOf(1_000)], START + 9_000);
  await second.take([totalOf(1, { first: "b" })], START + 10_000);
  const [count] = (await second.show(START + 10_000)).counts;
  expect(count).toMatchObject({ operation: "buy", objectType: "ticket", name: "seat", total: 1_001, lastDay: 1_001 });
  expect(count?.examples.map(({ requestId }) => requestId)).toEqual(["b1", "a1000", "a999"]);
});

test("a minute of 1 000 conflicts a second causes six writes, and a failed one is repeated", async () => {
  let writes = 0;
  const answering: ConflictsParts["database"]["answering"] = (work) =>
    ++writes === 6 ? Promise.reject(new Error("down")) : db.database.answering(work);
  const conflicts = await manager({ database: { answering, persistently: (work) => db.database.persistently(work) } });
  for (let second = 0; second < 60; second++)
    await conflicts.take([totalOf(1_000 * (second + 1))], START + 1_000 * second);
  expect(writes).toBe(6);
  for (const second of [60, 70, 80]) await conflicts.take([], START + 1_000 * second);
  expect(writes).toBe(7);
  expect((await manager()).rows).toMatchObject([{ total: 60_000 }]);
});

test("the count of the last day ages, and callers are forgotten after 30 days", async () => {
  const conflicts = await manager();
  await conflicts.take([totalOf(5)], START);
  await conflicts.take([totalOf(7)], START + 2 * HOUR_MS);
  expect((await conflicts.show(START + 25 * HOUR_MS)).counts).toMatchObject([{ lastDay: 2, total: 7 }]);
  await conflicts.take([], START + 30 * 24 * HOUR_MS);
  const next = await manager();
  expect((await next.show()).counts).toEqual([]);
  expect(JSON.stringify(next.rows)).not.toContain("shop");
});

test("the number of counts is bounded", async () => {
  const conflicts = await manager();
  for (let index = 0; index < 2 * CONFLICTS_COUNTED_MAX; index++)
    await conflicts.take([totalOf(1, { name: `rule${index}` })], START);
  expect(conflicts.rows).toHaveLength(CONFLICTS_COUNTED_MAX);
});

const MAY_BE_BUGS: Partial<ConflictTotal>[] = [
  { kind: "predicate", name: "phone" },
  { kind: "predicate", name: "phone", operation: "change" },
  { kind: "immutable", name: "owner" },
  { kind: "limit", objectType: "", name: "The reply would be too large" },
  { kind: "limit", objectType: "", name: "An object would be too large" },
];
const THEIR_INCIDENTS = ["invariant-violated:ticket:owner", "invariant-violated:ticket:phone", "limit-exceeded:buy"];

test("only predicates, immutable fields and limits open incidents, one each, until the next version", async () => {
  const applications = { current: "v1", contractOf };
  const report = vi.fn(db.incidents.report.bind(db.incidents));
  const conflicts = await manager({ applications, incidents: { report } });
  const ordinary = (["key", "unique", "overlap", "transition"] as const).map((kind) => ({ kind }));
  const take = (total: number, applicationVersion: string): Promise<void> =>
    conflicts.take(
      [...ordinary, ...MAY_BE_BUGS].map((each) => totalOf(total, { ...each, applicationVersion })),
      START + 1_000 * total,
    );
  for (let total = 1; total <= 100; total++) await take(total, "v1");
  expect(await openIncidents()).toEqual(THEIR_INCIDENTS);
  expect(report).toHaveBeenCalledTimes(3);

  applications.current = "v2";
  void db.incidents.closeOperationFaults();
  conflicts.versionChanged();
  await take(101, "v1");
  expect(await openIncidents()).toEqual([]);
  await take(102, "v2");
  expect(await openIncidents()).toEqual(THEIR_INCIDENTS);
});

test("those incidents close after a quiet day", async ({ onTestFinished }) => {
  await (await manager()).take(MAY_BE_BUGS.map((each) => totalOf(1, each)));
  await db.incidents.closeUndecided();
  expect(await openIncidents()).toEqual(THEIR_INCIDENTS);
  const now = vi.spyOn(Date, "now").mockReturnValue(Date.now() + 25 * HOUR_MS);
  onTestFinished(() => now.mockRestore());
  await db.incidents.closeUndecided();
  expect(await openIncidents()).toEqual([]);
});

test("a rule that only reports has one incident, and a tester cannot invent others", async () => {
  const report = vi.fn();
  const conflicts = await manager({ incidents: { report } });
  const seen = { rule: "note.read", operation: "show", applicationVersion: "v1", requestId: "r", detail: "text" };
  const invented = [{ rule: "user.read" }, { rule: "note.other" }, { rule: "note.change", applicationVersion: "v0" }];
  conflicts.takePolicyReports([seen, seen, ...invented.map((each) => ({ ...seen, ...each }))], START);
  conflicts.takePolicyReports([seen], START + HOUR_MS);
  expect(report.mock.calls.map(([{ key }]) => key)).toEqual(Array(2).fill("policy-reported:note.read"));
});

test("a request for an unreadable object counts once, however many testers report it, and opens no incident", async () => {
  const report = vi.fn();
  const conflicts = await manager({ incidents: { report } });
  const seen = (ids: string[], changes: object = {}) => ({
    rule: "note.read",
    operation: "show",
    applicationVersion: "v1",
    requestId: `${ids.at(-1)}-whole`,
    detail: "",
    unreadable: { ids, caller: "user:eve" },
    ...changes,
  });
  conflicts.takePolicyReports([seen(["a", "c"]), seen(["x"], { rule: "user.read" })], START);
  conflicts.takePolicyReports([seen(["a", "b", "c"]), seen(["y"], { operation: "invented" })], START);
  await conflicts.take([], START + HOUR_MS);
  expect((await (await manager()).show(START + HOUR_MS)).counts).toMatchObject([
    { operation: "show", kind: "unreadable", objectType: "note", total: 3, examples: [{ requestId: "c-whole" }] },
  ]);
  expect(report).not.toHaveBeenCalled();
});

test("a health report carries counts of known kinds only", () => {
  const server = "traffic-regulator-1";
  const base = { kind: "serverHealth", server, incarnation: "a", pid: 1, ready: true, role: "primary", counters: {} };
  const operationsOf = (conflicts: unknown[]): unknown =>
    parseServerHealth(
      { ...base, processes: [], violations: [], operations: { seconds: 1, operations: [], conflicts } },
      server,
    )?.operations;
  expect(operationsOf([totalOf(3)])).toMatchObject({ conflicts: [totalOf(3)] });
  expect(operationsOf([{ ...totalOf(3), kind: "later" }])).toBeUndefined();
});
