import pg from "pg";
import { afterAll, beforeAll, beforeEach, expect, test } from "vitest";
import { ManagerFeed } from "../../storage/feed.ts";
import { DATABASE_START_MS, quietLog, startTestDatabase, type TestDatabase } from "../../testing/manager-database.ts";
import { DAY_MS } from "./holds/deletion-rate.ts";
import { Holds } from "./holds/holds.ts";
import { placeSchema } from "./holds/placed.ts";
import { pruneRecords } from "./pruning.ts";

const ADMIN = { name: "admin" };
const ALL = { incidents: ["500 days", "450 days", "10 days"], events: [1, 2, 3, 300_000], oldest: 1 };
const PRUNED = { incidents: ["10 days"], events: [300_000], oldest: 300_000 };

let manager: TestDatabase;
let client: pg.Client;
let holds: Holds;

beforeAll(async () => {
  manager = await startTestDatabase();
  client = new pg.Client(manager.url);
  await client.connect();
}, DATABASE_START_MS);
afterAll(async () => {
  await client.end();
  await manager.stop();
}, DATABASE_START_MS);

const daysAgo = (days: number): Date => new Date(Date.now() - days * DAY_MS);

const addIncident = (id: string, kind: string, openedAt: Date, closedAt: Date | null) =>
  client.query(
    `INSERT INTO "Incident" (id, key, "openKey", kind, title, severity, state, subject, evidence, "openedAt", "updatedAt", "closedAt")
     VALUES ($1, $1, $2, $3, '', 'critical', $4, '', '{}', $5, $5, $6)`,
    [id, closedAt ? null : id, kind, closedAt ? "closed" : "open", openedAt, closedAt],
  );

beforeEach(async () => {
  await client.query(`TRUNCATE "Incident", "FeedEvent", "ClusterSetting"`);
  for (const days of [500, 450, 10]) await addIncident(`${days} days`, "node-down", daysAgo(days), daysAgo(days));
  for (const [number, days] of Object.entries({ 1: 500, 2: 450, 3: 10, 300000: 0 }))
    await client.query(`INSERT INTO "FeedEvent" VALUES ($1, $2, 'node.state', 'info', '{}')`, [number, daysAgo(days)]);
  holds = new Holds({
    windowMs: DAY_MS,
    database: manager.database,
    incidents: manager.incidents,
    copies: { holdsOn: async () => [], involvedBy: async () => [] },
    effects: { keysNeeded: async () => [] },
  });
});

async function leftByPruning(since = 0) {
  const feed = new ManagerFeed(manager.database, quietLog);
  await pruneRecords({ database: manager.database, feed, holds }, since);
  const incidents = await client.query(`SELECT id FROM "Incident" WHERE state = 'closed' ORDER BY "closedAt"`);
  const events = (await manager.database.answering((store) => store.feed.after(0, 10))).map(({ number }) => number);
  return { incidents: incidents.rows.map(({ id }) => id), events, oldest: feed.oldest };
}

const place = (scope: object) => holds.place(placeSchema.parse({ reason: "a lawsuit", ...scope }), ADMIN);

test.each([
  ["everything", { all: true }],
  ["one user and recent history", { users: ["ada"], historyFrom: daysAgo(5).toISOString() }],
])("an administrator's hold on %s keeps old records and events until it is lifted", async (_, scope) => {
  const { id } = await place(scope);
  expect(await leftByPruning()).toEqual(ALL);
  await holds.lift(id as string, ADMIN);
  expect(await leftByPruning()).toEqual(PRUNED);
});

test("an open intrusion keeps the records and events from one window before it", async () => {
  await addIncident("intrusion", "intrusion-suspected", daysAgo(449.5), null);
  expect(await leftByPruning()).toEqual({ incidents: ["450 days", "10 days"], events: [2, 3, 300_000], oldest: 2 });
});

test("old records stay for 30 days after an upgrade or a restore", async () => {
  expect(await leftByPruning(daysAgo(29).getTime())).toEqual({ ...PRUNED, incidents: ALL.incidents });
  expect(await leftByPruning(daysAgo(31).getTime())).toEqual(PRUNED);
});

test("nothing is deleted if the holds cannot be read", async () => {
  await manager.database.answering(({ settings }) => settings.set("holds", "corrupt", "test", new Date()));
  await expect(leftByPruning()).rejects.toThrow();
  const counts = await client.query(`SELECT FROM "Incident" UNION ALL SELECT FROM "FeedEvent"`);
  expect(counts.rowCount).toBe(ALL.incidents.length + ALL.events.length);
});

test("a hold is not confirmed while records are being deleted", async () => {
  const order: string[] = [];
  const pruning = holds.pruning(async () => {
    // Many more round trips than placing a hold takes.
    for (let round = 0; round < 20; round++) await holds.ofHistory();
    order.push(`pruned with ${(await holds.ofHistory()).length} holds`);
  });
  await Promise.all([pruning, place({ all: true }).then(() => order.push("placed"))]);
  expect(order).toEqual(["pruned with 0 holds", "placed"]);
});
