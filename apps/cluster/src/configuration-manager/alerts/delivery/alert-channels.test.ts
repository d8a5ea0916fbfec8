/** Failing alert channels: receivers that restart, reject and bounce. */
import { afterAll, afterEach, beforeAll, expect, test } from "vitest";
import { openHttpReceiver } from "../../../../../../tooling/test/http-receiver.ts";
import { startXmppServer } from "../../../../../../tooling/test/xmpp-server.mjs";
import { recordingPort } from "../../../../fixtures/recording-port.ts";
import { hasAlertmanager, startAlertmanager } from "../../../adapters/testing/debian-alertmanager.ts";
import { waitUntil } from "../../../adapters/testing/wait.ts";
import type { Actor } from "../../api/actor.ts";
import { router } from "../../api/trpc.ts";
import { Incidents } from "../../incidents/records/incidents.ts";
import { DATABASE_START_MS, quietLog, startTestDatabase, type TestDatabase } from "../../testing/manager-database.ts";
import type { AlertContent } from "./alert-deliverer.ts";
import { acknowledgeAll, deliveriesIn } from "./alerts.test-support.ts";
import { Alerts } from "./alerts.ts";
import { subscriptionProcedures } from "./procedures.ts";
import type { NewSubscription } from "./types.ts";

const ada: Actor = { name: "ada@example.org", role: "admin", via: "console" };
const cleanUps: (() => unknown)[] = [];
let manager: TestDatabase;
let alerts: Alerts;
let attacks = 0;

beforeAll(async () => {
  manager = await startTestDatabase();
  alerts = new Alerts({
    database: manager.database,
    feed: manager.feed,
    incidents: new Incidents(manager.database, manager.feed, quietLog),
    log: quietLog,
    clusterName: "test",
    console: { url: "http://127.0.0.1:1" },
    secretsFolder: manager.folder,
    webhookKey: "a key of the cluster",
    nodes: [],
    lostWithout: () => null,
    resendMs: 50,
  });
  const opening = await manager.database.readOpening();
  manager.feed.open(opening);
  await alerts.open(opening);
}, DATABASE_START_MS);

afterEach(async () => {
  for (const { subscriptionId } of await alerts.list(null)) await alerts.remove(subscriptionId);
  await acknowledgeAll(manager);
  for (const cleanUp of cleanUps.splice(0)) await cleanUp();
});

afterAll(async () => {
  await alerts.close();
  await manager.stop();
}, DATABASE_START_MS);

const deliveries = () => deliveriesIn(manager);
const stateOf = async (id: string) => (await deliveries()).find((each) => each.id === id)?.state;
const subscriptionState = async () => (await alerts.list(null))[0]?.state;
const openIncidents = () => manager.database.answering((store) => store.incidents.list({ limit: 9, openOnly: true }));

/** Critical alerts only, so that the warnings about failing channels stay out of the way. */
async function subscribe(channel: NewSubscription["channel"], address: string): Promise<string> {
  const request = { channel, address, minimumSeverity: "critical", afterMinutes: 0 } as const;
  const { subscriptionId } = await alerts.add({ ...request, kinds: [] }, ada);
  await waitUntil(async () => (await deliveries())[0]?.state === "sent", "the code");
  const [{ message } = { message: {} }] = await deliveries();
  await alerts.verify({ subscriptionId, code: (message as AlertContent).code ?? "" });
  return subscriptionId;
}

/** Opens an incident; returns the function that resolves it. */
async function attack(severity: "warning" | "critical" = "critical"): Promise<() => Promise<unknown>> {
  const requestId = String(++attacks).padStart(64, "0");
  await manager.feed.record({
    kind: "quarantine.added",
    severity,
    requestId,
    operation: "transfer",
    title: "Transfer",
    client: `mallory-${attacks}`,
    host: `198.51.100.${attacks}`,
    reason: "acceptance-test",
    check: "conserves",
  });
  const decision = { requestId, from: "new", to: "confirmed", by: ada.name } as const;
  return () => manager.feed.record({ kind: "quarantine.changed", severity: "notice", ...decision });
}

async function openWebhook() {
  const hook = { url: "", status: 200, accepted: [] as string[] };
  const receiver = await openHttpReceiver(({ body }) => {
    const { incident, purpose } = JSON.parse(body) as AlertContent;
    if (hook.status === 200 && purpose !== "verification") hook.accepted.push(incident?.stage ?? purpose);
    return hook.status;
  });
  cleanUps.push(() => receiver.close());
  return Object.assign(hook, { url: receiver.url });
}

const callerFor = (actor: Actor) =>
  router(subscriptionProcedures(alerts)).createCaller({ actor, audit: recordingPort().port.audit });

test.each(["mattermost", "webhook", "alertmanager"] as const)(
  "a 404 from a restarting %s is retried",
  async (channel) => {
    let status = 200;
    const receiver = await openHttpReceiver(() => [status, status === 200 ? "" : "starting up"]);
    cleanUps.push(() => receiver.close());
    const subscriptionId = await subscribe(channel, receiver.url);
    status = 404;
    const { deliveryId } = await alerts.testSend(subscriptionId);
    await waitUntil(async () => (await deliveries())[0]?.lastReply === "404 Not Found: starting up", "the 404");
    expect([await stateOf(deliveryId), await subscriptionState()]).toEqual(["queued", "active"]);
    status = 200;
    await alerts.retryNow(channel);
    await waitUntil(async () => (await stateOf(deliveryId)) === "sent", "the retry");
  },
);

test("“resolved” waits for an “opened” that is being retried, and a successful test releases both", async () => {
  const hook = await openWebhook();
  const subscriptionId = await subscribe("webhook", hook.url);
  hook.status = 404;
  const resolve = await attack();
  await waitUntil(async () => (await deliveries())[0]?.lastReply === "404 Not Found", "the first attempt");
  hook.status = 200;
  await resolve();
  await waitUntil(async () => (await deliveries()).length === 3, "the second message");
  await alerts.testSend(subscriptionId);
  await waitUntil(() => hook.accepted.length === 3, "all three");
  expect(hook.accepted.filter((stage) => stage !== "test")).toEqual(["opened", "over"]);
});

test.each(["test", "alert"])(
  "a flagged subscription recovers by the next %s, and gets what it missed",
  async (next) => {
    const hook = await openWebhook();
    const subscriptionId = await subscribe("webhook", hook.url);
    hook.status = 410;
    await attack();
    await waitUntil(async () => (await deliveries())[0]?.state === "failed", "the failure");
    expect(await subscriptionState()).toBe("flagged");
    expect(await openIncidents()).toMatchObject([{ kind: "alerts-undelivered" }]);
    hook.status = 200;
    await (next === "test" ? alerts.testSend(subscriptionId) : attack());
    await waitUntil(() => hook.accepted.length === 2, "the new message and the missed one");
    expect(hook.accepted).toEqual([next === "test" ? "test" : "opened", "opened"]);
    await waitUntil(async () => (await openIncidents()).length === 0, "the end of the incident");
    expect(await subscriptionState()).toBe("active");
  },
);

test("an XMPP message that bounces late no longer counts as sent, and is not retried after a later one", async () => {
  const server = await startXmppServer({ "redoubt@localhost": "secret", "ada@localhost": "secret" });
  cleanUps.push(() => alerts.senders.xmpp.set(null), server.stop);
  await alerts.senders.xmpp.set({ account: "redoubt@localhost", password: "secret", server: server.server });
  await subscribe("xmpp", "ada@localhost");
  const resolve = await attack();
  const areSent = async (count: number) =>
    (await deliveries()).filter(({ state }) => state === "sent").length === count;
  await waitUntil(() => areSent(2), "the alert");
  const id = (await deliveries())[0]?.id ?? "";
  async function bounceAndRetry(): Promise<void> {
    server.bounce("redoubt@localhost", id, "remote-server-timeout");
    await waitUntil(async () => (await stateOf(id)) === "queued", "the bounce");
    const bounced = (await deliveries()).find((each) => each.id === id);
    expect(bounced).toMatchObject({ sentAt: null, lastReply: "bounced: remote-server-timeout" });
    await alerts.retryNow("xmpp");
  }
  await bounceAndRetry();
  await waitUntil(() => areSent(2), "the retry");
  await resolve();
  await waitUntil(() => areSent(3), "the resolution");
  await bounceAndRetry();
  await waitUntil(async () => (await stateOf(id)) === "failed", "the end of the retries");
  expect(server.kept("ada@localhost")).toHaveLength(4);
});

test("an incident fires in Debian's Alertmanager, survives its restart, and resolves", async ({ skip }) => {
  if (!hasAlertmanager()) return skip("Debian's Alertmanager is not installed (apt install prometheus-alertmanager)");
  const alertmanager = await startAlertmanager();
  cleanUps.push(() => alertmanager.stop());
  const subscriptionId = await subscribe("alertmanager", alertmanager.url);
  await callerFor(ada).update({ subscriptionId, minimumSeverity: "warning" });
  const firing = async () =>
    (await alertmanager.firing()).flatMap(({ labels }) => (labels.severity === "info" ? [] : [labels.severity]));
  const resolve = await attack("warning");
  await expect.poll(firing, { timeout: 10_000 }).toEqual(["warning"]);
  // The same client again, with a more severe request, which escalates the incident.
  attacks -= 1;
  await attack("critical");
  await expect.poll(firing, { timeout: 10_000 }).toEqual(["critical"]);
  await alertmanager.restart();
  await expect.poll(firing, { timeout: 10_000 }).toEqual(["critical"]);
  await resolve();
  await expect.poll(firing, { timeout: 10_000 }).toEqual([]);
  return undefined;
}, 60_000);

test("an edited subscription stays verified, and an escalation that was waiting follows the new delay", async () => {
  const hook = await openWebhook();
  const subscriptionId = await subscribe("webhook", hook.url);
  const edited = await callerFor(ada).update({ subscriptionId, afterMinutes: 30 });
  expect(edited).toMatchObject({ subscriptionId, state: "active", minimumSeverity: "critical", afterMinutes: 30 });
  await attack();
  await waitUntil(async () => (await deliveries()).length === 2, "the escalation");
  expect(hook.accepted).toEqual([]);
  await callerFor(ada).update({ subscriptionId, afterMinutes: 0 });
  await waitUntil(() => hook.accepted.length === 1, "the alert");
});

test("only its owner changes the address of a subscription, which then has to be verified again", async () => {
  const hook = await openWebhook();
  const subscriptionId = await subscribe("webhook", hook.url);
  const address = hook.url.replace("//", "//ada:secret@");
  const as = (role: Actor["role"]) => callerFor({ ...ada, name: "ben@example.org", role });
  await expect(as("viewer").update({ subscriptionId, afterMinutes: 5 })).rejects.toMatchObject({ code: "NOT_FOUND" });
  await expect(as("admin").update({ subscriptionId, address })).rejects.toMatchObject({ code: "FORBIDDEN" });
  await expect(callerFor(ada).update({ subscriptionId, address: "ftp://x" })).rejects.toThrow("expected an http");
  await callerFor(ada).update({ subscriptionId, address });
  expect(await callerFor(ada).list()).toMatchObject([
    { state: "unverified", minimumSeverity: "critical", address: `${hook.url.replace("//", "//…@")}/` },
  ]);
});

test.each([
  ["email", "Root <root@localhost>", "root@localhost"],
  ["sms", "0049 (0)151 123-45678", "+4915112345678"],
  ["xmpp", "xmpp:Ada@example.org/phone", "ada@example.org"],
] as const)("the %s address %s is accepted as %s", async (channel, address, stored) => {
  expect(await callerFor(ada).add({ channel, address, minimumSeverity: "info" })).toMatchObject({ address: stored });
});

test("the error body of an unverified plain HTTP address is shown to administrators only", async () => {
  const receiver = await openHttpReceiver(() => [403, "internal details"]);
  cleanUps.push(() => receiver.close());
  const request = { channel: "webhook", address: receiver.url, minimumSeverity: "critical", afterMinutes: 0 } as const;
  await alerts.add({ ...request, kinds: [] }, ada);
  const replyFor = async (owner: string | null) =>
    (await alerts.deliveries({ name: ada.name, owner }, 1))[0]?.attempts[0]?.reply;
  await waitUntil(async () => (await replyFor(null)) === "403 Forbidden: internal details", "the refusal");
  expect(await replyFor(ada.name)).toBe("403 Forbidden");
  expect(JSON.stringify(await callerFor({ ...ada, role: "viewer" }).list())).not.toContain("internal details");
});
