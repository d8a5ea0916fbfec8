import { IncidentGrouping } from "@redoubt/protocol";
import type { FeedEvent } from "@redoubt/shared";
import { afterAll, beforeAll, expect, test } from "vitest";
import { DATABASE_START_MS, startTestDatabase, type TestDatabase } from "../../testing/manager-database.ts";
import { IncidentRecords } from "./incident-records.ts";

const ada = { name: "ada", role: "operator", via: "console" } as const;
let manager: TestDatabase;
let records: IncidentRecords;

/** Incident 1 is critical, 2 to 5 are open warnings, and 6 to 9 are resolved. */
beforeAll(async () => {
  manager = await startTestDatabase();
  records = new IncidentRecords(manager.database, () => null);
  const grouping = new IncidentGrouping();
  const at = new Date();
  for (let number = 1; number <= 9; number++) {
    const severity = number === 1 ? "critical" : "warning";
    grouping.take(
      { kind: "incident.opened", number, severity, incidentId: `${number}`, title: "t", subject: "s" } as FeedEvent,
      0,
    );
  }
  const saved = grouping.open.map((state) => ({
    id: state.id,
    state,
    openedAt: at,
    closedAt: Number(state.id) > 5 ? at : null,
  }));
  const subscription = {
    id: "s",
    owner: "ada",
    channel: "sms",
    address: "+4915112345678",
    events: [],
    minimumSeverity: "warning" as const,
    afterMinutes: 0,
  };
  const delivery = {
    id: "d",
    subscriptionId: "s",
    purpose: "event",
    eventNumber: 1,
    incidentId: "1",
    dedupeKey: "d",
    subject: "t",
    message: {},
    notBefore: at,
    createdAt: at,
  } as const;
  await manager.database.answering(async (store) => {
    await store.subscriptions.add({ ...subscription, verificationCodeHash: "1", createdAt: at });
    await store.incidentGroups.advance(
      { saved, removed: [], deliveries: [delivery], cursor: { key: "k", value: 9 } },
      at,
    );
  });
}, DATABASE_START_MS);
afterAll(() => manager.stop());

test("an old critical incident comes first, however many are newer", async () => {
  const ids = async (limit: number) =>
    (await records.byUrgency({ limit, openOnly: false })).map(({ incidentId }) => incidentId).join();
  expect([await ids(3), await ids(6)]).toEqual(["1,5,4", "1,5,4,3,2,9"]);
});

test("notes that are added at once are all kept, and need an incident", async () => {
  await Promise.all([records.addNote("2", "first", ada), records.addNote("2", "second", ada)]);
  expect(await records.activity("2", ada)).toMatchObject({
    notes: [{ by: "ada", text: "first" }, { text: "second" }],
    notifications: [],
  });
  await expect(records.addNote("77", "lost", ada)).rejects.toThrow("no such incident");
});

test.each([
  ["carl", "admin", "+4915112345678"],
  ["ada", "viewer", "+4915112345678"],
  ["bob", "viewer", "ada"],
] as const)("the reader %s (%s) sees the recipient as %s", async (name, role, to) => {
  expect((await records.activity("1", { ...ada, name, role })).notifications).toMatchObject([{ to, state: "queued" }]);
});
