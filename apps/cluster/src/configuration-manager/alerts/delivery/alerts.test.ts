import { randomUUID } from "node:crypto";
import { createServer, type Server } from "node:http";
import type { AddressInfo } from "node:net";
import type { FeedEventKind, FeedFact } from "@redoubt/shared";
import { afterAll, afterEach, beforeAll, expect, onTestFinished, test, vi } from "vitest";
import { deferred, waitUntil } from "../../../adapters/testing/wait.ts";
import type { Actor } from "../../api/actor.ts";
import { Incidents } from "../../incidents/records/incidents.ts";
import { DATABASE_START_MS, quietLog, startTestDatabase, type TestDatabase } from "../../testing/manager-database.ts";
import { acknowledgeAll } from "./alerts.test-support.ts";
import { Alerts } from "./alerts.ts";
import { DeadChannels } from "./dead-channels.ts";

let manager: TestDatabase;
let alerts: Alerts;
let receiver: Server;
let url: string;
let status = 200;
/** Path of an address that is gone. */
let gone = "";
/** What the receiver got, oldest first. */
let received: {
  purpose: string;
  code?: string;
  signingKey?: string;
  subject: string;
  text: string;
  event?: { kind: string };
  incident?: { id: string; stage: string };
  subscriptionId: string;
}[] = [];

const ada: Actor = { name: "ada@example.org", role: "admin", via: "console" };

beforeAll(async () => {
  manager = await startTestDatabase();
  receiver = createServer((request, response) => {
    let body = "";
    request.on("data", (chunk: Buffer) => {
      body += chunk.toString("utf8");
    });
    request.on("end", () => {
      received.push(JSON.parse(body));
      response.writeHead(request.url === gone ? 410 : status).end();
    });
  });
  await new Promise<void>((resolve) => receiver.listen(0, "127.0.0.1", () => resolve()));
  url = `http://127.0.0.1:${(receiver.address() as AddressInfo).port}/`;
  alerts = newAlerts();
  const opening = await manager.database.readOpening();
  manager.feed.open(opening);
  await alerts.open(opening);
}, DATABASE_START_MS);

afterEach(async () => {
  const areAnnounced = async (): Promise<boolean> => {
    const rows = await manager.database.answering((store) => store.incidentGroups.open());
    return rows.every(({ state }) => (state as { tellAtMs?: unknown }).tellAtMs === null);
  };
  await waitUntil(areAnnounced, "the first messages of the test's incidents");
  await acknowledgeAll(manager);
});

afterAll(async () => {
  await alerts.close();
  receiver.closeAllConnections();
  receiver.close();
  await manager.stop();
}, DATABASE_START_MS);

const newAlerts = (): Alerts =>
  new Alerts({
    database: manager.database,
    feed: manager.feed,
    incidents: new Incidents(manager.database, manager.feed, quietLog),
    log: quietLog,
    clusterName: "test",
    console: { url: "http://127.0.0.1:1" },
    secretsFolder: manager.folder,
    webhookKey: "a key of the cluster",
    nodes: ["node-1", "node-2", "node-3"],
    lostWithout: (nodes) => (nodes.includes("node-3") ? "too few replicas would be left" : null),
  });

const fact = (severity: "info" | "critical", node: string): FeedFact => ({
  kind: "node.state",
  severity,
  node,
  from: "up",
  to: "down",
  cause: "test",
});

const subscribe = (
  address: string,
  minimumSeverity: "info" | "critical",
  kinds: FeedEventKind[] = ["node.state"],
  afterMinutes = 0,
) => alerts.add({ channel: "webhook", address, minimumSeverity, kinds, afterMinutes }, ada);

/** Subscribes to incidents. */
async function subscribeToIncidents(afterMinutes = 0, address = url): Promise<string> {
  const { subscriptionId } = await subscribe(address, "info", [], afterMinutes);
  await waitUntil(() => receivedFor(subscriptionId).length === 1, "the code");
  await alerts.verify({ subscriptionId, code: receivedFor(subscriptionId)[0]?.code ?? "" });
  return subscriptionId;
}

const waiting = (subscriptionId: string, subject: string, now: Date) => ({
  id: randomUUID(),
  subscriptionId,
  purpose: "event" as const,
  eventNumber: null,
  dedupeKey: `${subscriptionId} ${subject}`,
  subject,
  message: { purpose: "event", subject, text: "" },
  notBefore: now,
  createdAt: now,
});

const receivedFor = (subscriptionId: string) => received.filter((one) => one.subscriptionId === subscriptionId);

test("an address gets only its code until it is verified, and then the alerts it subscribed to", async () => {
  const { subscriptionId, state } = await subscribe(url, "critical");
  expect(state).toBe("unverified");
  await waitUntil(() => receivedFor(subscriptionId).length === 1, "the code");
  await manager.feed.record(fact("critical", "before"));
  const { code = "", signingKey } = receivedFor(subscriptionId)[0] ?? {};
  expect(signingKey).toBeTypeOf("string");
  await expect(alerts.verify({ subscriptionId, code: code === "000000" ? "000001" : "000000" })).rejects.toThrow(
    "not the code",
  );
  expect((await alerts.verify({ subscriptionId, code })).state).toBe("active");
  await manager.feed.record(fact("info", "too small"), fact("critical", "wanted"));
  await waitUntil(() => receivedFor(subscriptionId).length === 2, "the alert");
  expect(receivedFor(subscriptionId)[1]).toMatchObject({ purpose: "event", event: { node: "wanted" } });
  await alerts.remove(subscriptionId);
});

test("an undeliverable message is kept, marked as delayed, and retried", async () => {
  status = 503;
  const { subscriptionId } = await subscribe(url, "info");
  const delivery = async () => (await alerts.deliveries(null, 10)).find((one) => one.subscriptionId === subscriptionId);
  await waitUntil(async () => (await delivery())?.state === "delayed", "the first attempt");
  const found = await delivery();
  expect(found?.attempts).toMatchObject([{ ok: false, reply: expect.stringContaining("503") }]);
  expect(Date.parse(found?.nextAttemptAt ?? "")).toBeGreaterThan(Date.now());
  status = 200;
  await alerts.remove(subscriptionId);
});

test("an address that answers 410 is flagged with that reason, and the message is not retried", async () => {
  status = 410;
  const { subscriptionId } = await subscribe(url, "info");
  const state = async () => (await alerts.list(null)).find((one) => one.subscriptionId === subscriptionId)?.state;
  await waitUntil(async () => (await state()) === "flagged", "the flag");
  const subscription = (await alerts.list(null)).find((one) => one.subscriptionId === subscriptionId);
  expect(subscription?.flaggedBecause).toContain("410");
  const delivery = async () => (await alerts.deliveries(null, 10)).find((one) => one.subscriptionId === subscriptionId);
  await waitUntil(async () => (await delivery())?.attempts.length === 1, "the attempt");
  expect(await delivery()).toMatchObject({ state: "failed", nextAttemptAt: null });
  expect(receivedFor(subscriptionId)).toHaveLength(1);
  status = 200;
  await alerts.remove(subscriptionId);
});

test("events from while the manager was down are alerted once each when it is back", async () => {
  const { subscriptionId } = await subscribe(url, "critical");
  await waitUntil(() => receivedFor(subscriptionId).length === 1, "the code");
  await alerts.verify({ subscriptionId, code: receivedFor(subscriptionId)[0]?.code ?? "" });
  await manager.feed.record(fact("critical", "first"));
  await waitUntil(() => receivedFor(subscriptionId).length === 2, "the first alert");
  await alerts.close();
  await manager.feed.record(fact("critical", "meanwhile"));
  alerts = newAlerts();
  await alerts.open(await manager.database.readOpening());
  await waitUntil(() => receivedFor(subscriptionId).length === 3, "the second alert");
  expect(receivedFor(subscriptionId).map(({ event }) => (event as { node?: string } | undefined)?.node)).toEqual([
    undefined,
    "first",
    "meanwhile",
  ]);
  received = [];
});

test("a message waits for an earlier event that a slow database is still writing", async () => {
  const subscriptionId = await subscribeToIncidents();
  const store = await manager.database.persistently(async (opened) => opened);
  const [append, [written, finish]] = [store.feed.append.bind(store.feed), deferred()];
  const about = { severity: "warning", requestId: "ef".repeat(32), client: "wendy", host: "198.51.100.9" } as const;
  const failure = { operation: "import", title: "Import", reason: "acceptance-test", check: "conserves" } as const;
  vi.setSystemTime(Date.now() + 1);
  onTestFinished(() => void vi.useRealTimers().restoreAllMocks());
  await manager.feed.record({ kind: "quarantine.added", ...about, ...failure });
  vi.spyOn(store.feed, "append").mockImplementationOnce((...args) => written.then(() => append(...args)));
  void manager.feed.record({ kind: "host.blocked", ...about, until: null });
  vi.useRealTimers();
  const [dueAtMs, reads] = [Date.now() + 600, vi.spyOn(store.subscriptions, "active")];
  await waitUntil(() => Date.now() > dueAtMs && reads.mock.settledResults.at(-1)?.type === "fulfilled", "the due time");
  finish();
  await waitUntil(() => receivedFor(subscriptionId).length === 2, "the alert");
  expect(receivedFor(subscriptionId)[1]?.text).toContain("wendy and 198.51.100.9 were blocked");
  await alerts.remove(subscriptionId);
});

test("an attack sends one message, and another when it is decided, also across a manager restart", async () => {
  const subscriptionId = await subscribeToIncidents();
  const requestId = "ab".repeat(32);
  const discarded = (server: string): FeedFact => ({
    kind: "server.discarded",
    severity: "warning",
    server,
    component: "execution-server",
    node: "node-1",
    requestId,
    verdict: "suspected",
    cause: "an acceptance test failed",
  });
  await manager.feed.record(discarded("execution-server-1"), discarded("execution-server-2"));
  await manager.feed.record({
    kind: "quarantine.added",
    severity: "warning",
    requestId,
    operation: "transfer",
    title: "Transfer",
    client: "mallory",
    host: "198.51.100.7",
    reason: "acceptance-test",
    check: "conserves",
  });
  await waitUntil(() => receivedFor(subscriptionId).length === 2, "the message");
  await alerts.close();
  await manager.feed.record({
    kind: "quarantine.changed",
    severity: "notice",
    requestId,
    from: "new",
    to: "released",
    by: ada.name,
  });
  alerts = newAlerts();
  await alerts.open(await manager.database.readOpening());
  await waitUntil(() => receivedFor(subscriptionId).length === 3, "the end");
  const [, first, last] = receivedFor(subscriptionId);
  expect(first).toMatchObject({ event: { kind: "quarantine.added" }, incident: { stage: "opened" } });
  expect(first?.text).toContain("execution-server-1 and execution-server-2 were replaced.");
  expect(/https?:\S+/.exec(first?.text ?? "")?.[0], "its first link").toBe(
    `http://127.0.0.1:1/quarantine/${requestId}`,
  );
  expect(last).toMatchObject({ event: { kind: "quarantine.changed" }, incident: { stage: "over" } });
  expect(last?.text).toContain("released by ada@example.org");
  received = [];
});

test("the next manager sends what is left in the outbox exactly once, even with concurrent senders", async () => {
  const subscriptionId = await subscribeToIncidents();
  await alerts.close();
  const now = new Date();
  const numbers = Array.from({ length: 20 }, (_, number) => String(number));
  await manager.database.answering((store) =>
    store.outbox.enqueue(numbers.map((number) => waiting(subscriptionId, number, now))),
  );
  const others = [newAlerts(), newAlerts()];
  alerts = newAlerts();
  const opening = await manager.database.readOpening();
  await Promise.all([alerts, ...others].map((each) => each.open(opening)));
  await waitUntil(() => receivedFor(subscriptionId).length > numbers.length, "all of them");
  await Promise.all(others.map((each) => each.close()));
  const subjects = receivedFor(subscriptionId).map(({ subject }) => subject);
  expect(subjects.slice(1).sort()).toEqual(numbers.sort());
  await alerts.remove(subscriptionId);
});

test("a failing address is reported through another subscription", async () => {
  const [dead, other] = [await subscribeToIncidents(0, `${url}dead`), await subscribeToIncidents()];
  gone = "/dead";
  await alerts.testSend(dead);
  await waitUntil(() => receivedFor(other).length === 2, "the news");
  expect(receivedFor(other)[1]?.text).toMatch(
    /Alerts do not reach the webhook subscription \w{8} of ada@example\.org: 410 Gone\./,
  );
  gone = "";
  await alerts.remove(dead);
  await alerts.remove(other);
});

test("a send that fails while its subscription is removed leaves no incident open", async () => {
  const open = new Set<string>();
  const channels = new DeadChannels(manager.database, {
    report: async ({ key }) => void open.add(key),
    close: async (key) => void open.delete(key),
  });
  const id = await subscribeToIncidents();
  const subscription = await manager.database.answering((store) => store.subscriptions.get(id));
  if (!subscription) throw new Error("the subscription was not stored");
  await Promise.all([channels.failed(subscription, "410"), channels.removed(id)]);
  expect([...open], "a failure just before the removal").toEqual([]);
  await alerts.remove(id);
  await channels.failed(subscription, "410");
  expect([...open], "a failure after the removal").toEqual([]);
});

test("a silenced incident is alerted when the silence ends, if it is still open", async () => {
  const subscriptionId = await subscribeToIncidents();
  const silence = await alerts.silences.add({ about: "node-7", reason: "new disks", forMs: 3_600_000 }, ada);
  await manager.feed.record(fact("critical", "node-7"), fact("critical", "node-8"));
  await waitUntil(() => receivedFor(subscriptionId).length === 2, "the other node");
  expect(receivedFor(subscriptionId)[1]?.subject).toContain("node-8 is down");
  await alerts.silences.end(silence.silenceId, ada);
  alerts.notifySilenced();
  await waitUntil(() => receivedFor(subscriptionId).length === 3, "the silenced node");
  expect(receivedFor(subscriptionId)[2]?.subject).toContain("node-7 is down");
  await alerts.remove(subscriptionId);
});

test("maintenance suppresses only a node's down alerts, and what is still down at the end is alerted", async () => {
  const subscriptionId = await subscribeToIncidents();
  const until = new Date(Date.now() + 3_600_000);
  const plan = (node: string, since: Date | null) =>
    alerts.maintenance.add({ node, since, until, reason: "new disks" }, ada);
  const { windowId } = await plan("node-1", null);
  await plan("node-2", new Date(until.getTime() - 1));
  const report = { kind: "incident.opened", severity: "critical", incidentId: "9", title: "Its disk is full" } as const;
  await manager.feed.record(fact("critical", "node-1"), { ...report, subject: "node-1" }, fact("critical", "node-2"));
  const subjects = () => receivedFor(subscriptionId).map(({ subject }) => subject);
  await waitUntil(() => subjects().length === 3, "the disk, and the node that is worked on later");
  expect(subjects().join()).not.toContain("node-1 is down");
  await alerts.endMaintenance(windowId, ada);
  await waitUntil(() => subjects().length === 4, "the node that is still away");
  expect(subjects()[3]).toContain("node-1 is down");
  await expect(plan("node-4", null)).rejects.toThrow("expected a node of this cluster: node-1, node-2, node-3");
  await expect(plan("node-3", null)).rejects.toThrow(
    "node-2 is also in maintenance at that time: too few replicas would be left",
  );
  await expect(plan("node-1", until)).rejects.toThrow("expected a time after the start");
  await alerts.remove(subscriptionId);
});
