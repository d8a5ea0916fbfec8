/** What the model test leaves out: retries, shared addresses, kinds of events, Alertmanager, and what is on record afterwards. */
import { afterEach, beforeEach, expect, onTestFinished, test, vi } from "vitest";
import { openHttpReceiver } from "../../../../../../../tooling/test/http-receiver.ts";
import { recordingPort } from "../../../../../fixtures/recording-port.ts";
import { waitUntil } from "../../../../adapters/testing/wait.ts";
import type { Actor } from "../../../api/actor.ts";
import { router } from "../../../api/trpc.ts";
import { IncidentRecords } from "../../../incidents/records/incident-records.ts";
import { ada, useAlerts } from "../alerts.test-support.ts";
import { subscriptionProcedures } from "../procedures.ts";
import type { NewSubscription } from "../types.ts";
import { unsubscribeUrl } from "../unsubscribe.ts";

const world = useAlerts();
const MINUTE_MS = 60_000;
const FILTER = { kinds: [], minimumSeverity: "warning", afterMinutes: 0 } satisfies Partial<NewSubscription>;
const viewer: Actor = { name: "vera@example.org", role: "viewer", via: "console" };
let hours = 0;

beforeEach(() => void vi.useFakeTimers({ toFake: ["Date"], now: Date.now() + ++hours * 60 * MINUTE_MS }));
afterEach(() => void vi.useRealTimers());

async function openReceiver() {
  const hook = { status: 200, got: [] as string[] };
  const receiver = await openHttpReceiver(({ path, body }) => {
    if (hook.status === 200) hook.got.push(body);
    return [hook.status, hook.status === 200 ? "" : `no hook at ${path}`];
  });
  onTestFinished(() => receiver.close());
  return Object.assign(hook, { url: receiver.url });
}

async function attack(client?: string): Promise<() => Promise<unknown>> {
  const resolve = await world.attack(client);
  await world.pass(1_000);
  return resolve;
}

const nodeIs = (to: "up" | "down") =>
  world.manager.feed.record({
    kind: "node.state",
    severity: "warning",
    node: "node-1",
    from: "suspect",
    to,
    cause: "test",
  });
const silenceAll = () => world.alerts.silences.add({ about: null, reason: "test", forMs: 30 * MINUTE_MS }, ada);
const callerFor = (actor: Actor) =>
  router(subscriptionProcedures(world.alerts)).createCaller({ actor, audit: recordingPort().port.audit });

async function notified(reader: Actor) {
  const records = new IncidentRecords(world.database, () => null);
  const [incident] = await records.groups({ limit: 1, openOnly: false, severity: "critical" });
  return (await records.activity(incident?.incidentId ?? "", reader)).notifications;
}

test("a retry stops when its incident is silenced, and the alert is sent when the silence ends", async () => {
  const hook = await openReceiver();
  await world.insert("webhook", hook.url);
  hook.status = 503;
  await attack();
  hook.status = 200;
  const { silenceId } = await silenceAll();
  await world.pass(MINUTE_MS);
  expect([hook.got, await world.rows()]).toMatchObject([[], [{ lastReply: expect.stringContaining("not retried") }]]);
  await world.alerts.endSilence(silenceId, ada);
  await waitUntil(() => hook.got.length === 1, "the alert");
  expect(JSON.parse(hook.got[0] ?? "")).not.toHaveProperty("basis");
});

test("a problem that ended before its delay did is sent only if it returns", async () => {
  const hook = await openReceiver();
  await world.alerts.update(await world.insert("webhook", hook.url), { ...FILTER, afterMinutes: 1 });
  await nodeIs("down");
  await world.pass(1_000);
  await world.pass(30_000);
  await nodeIs("up");
  await world.settle();
  await world.pass(40_000);
  expect(hook.got).toEqual([]);
  await nodeIs("down");
  await world.settle();
  expect(hook.got).toHaveLength(1);
});

test("verifying, resuming and widening a subscription each send the open incident at once", async () => {
  const hook = await openReceiver();
  await attack();
  const request = { ...FILTER, channel: "webhook", address: hook.url } as const;
  const { subscriptionId } = await world.alerts.add(request, ada);
  await waitUntil(() => hook.got.length === 1, "the code");
  await world.alerts.verify({ subscriptionId, code: JSON.parse(hook.got[0] ?? "").code });
  await waitUntil(() => hook.got.length === 2, "the first incident");
  const api = callerFor(ada);
  await expect(api.pause({ subscriptionId, until: new Date().toISOString() })).rejects.toThrow("in the future");
  expect(await api.pause({ subscriptionId })).toMatchObject({ isPaused: true, pause: { until: null } });
  await attack();
  await api.update({ subscriptionId, topics: ["attacks"] });
  await world.settle();
  expect(hook.got).toHaveLength(2);
  await api.resume({ subscriptionId });
  await waitUntil(() => hook.got.length === 3, "the second incident");
  await api.update({ subscriptionId, topics: ["capacity"] });
  await attack();
  await api.update({ subscriptionId, topics: [] });
  await waitUntil(() => hook.got.length === 4, "the third incident");
});

test("a late subscriber gets at most 20 incidents, and an address that has them gets none again", async () => {
  const hook = await openReceiver();
  for (let count = 0; count < 22; count++) await world.attack();
  await world.pass(1_000);
  for (const owner of ["first", "second"]) {
    await world.insert("slack", hook.url, owner);
    await world.settle();
    expect(hook.got).toHaveLength(20);
  }
}, 60_000);

test("an event that waits for a retry is not sent after its kind was removed", async () => {
  const hook = await openReceiver();
  const id = await world.insert("webhook", hook.url);
  await world.alerts.update(id, { ...FILTER, kinds: ["quarantine.added"] });
  hook.status = 503;
  await attack();
  hook.status = 200;
  await world.alerts.update(id, { ...FILTER, kinds: ["host.blocked"] });
  await world.pass(MINUTE_MS);
  expect([hook.got, await world.rows()]).toMatchObject([[], [{ state: "failed" }]]);
});

test("audit events reach only subscribers whose role may read them now", async () => {
  const hook = await openReceiver();
  const request = { ...FILTER, channel: "webhook", address: hook.url, minimumSeverity: "info" } as const;
  await expect(callerFor(viewer).add({ ...request, kinds: ["audit.appended"] })).rejects.toThrow("may not see");
  const id = await world.insert("webhook", hook.url, viewer.name);
  await world.alerts.update(id, { ...request, kinds: ["audit.appended"] });
  for (const role of ["auditor", "viewer"] as const) {
    world.alerts.owners.use(async () => [{ name: viewer.name, user: viewer.name, isDisabled: false, role }]);
    await world.alerts.owners.sync();
    await world.manager.feed.record({
      kind: "audit.appended",
      severity: "info",
      entry: 1,
      actor: "ada",
      action: "a.b",
      subject: role,
    });
    await world.settle();
  }
  expect(hook.got.map((body) => JSON.parse(body).event.subject)).toEqual(["auditor"]);
});

test("an Alertmanager is not kept firing during a silence", async () => {
  const hook = await openReceiver();
  await world.insert("alertmanager", hook.url);
  const client = "only-one";
  await attack(client);
  // A new manager sends the open incidents again at once.
  const resent = async (): Promise<string> => {
    const resend = vi.spyOn(Object.getPrototypeOf(world.alerts.senders.alertmanager), "resend");
    hook.got.length = 0;
    await world.start();
    await waitUntil(() => resend.mock.settledResults[0]?.type === "fulfilled", "the re-send");
    resend.mockRestore();
    return hook.got.join();
  };
  expect(await resent()).toContain(client);
  await silenceAll();
  expect(await resent()).toBe("");
});

test("a failing channel's address and replies reach no incident, event or other subscriber", async () => {
  const [dead, other] = [await openReceiver(), await openReceiver()];
  const id = await world.insert("webhook", `${dead.url}/zq7?t=zq7&v=1`, "bob@example.org");
  await world.insert("webhook", other.url);
  dead.status = 410;
  await world.alerts.testSend(id);
  await waitUntil(() => world.pass(1_000).then(() => other.got.length > 0), "the warning");
  expect(other.got.join()).toContain(`the webhook subscription ${id.slice(0, 8)} of bob@example.org: 410 Gone.`);
  const stored = await world.database.answering(({ feed, incidents, incidentGroups }) =>
    Promise.all([feed.after(0, 5_000), incidents.list({ limit: 99, openOnly: false }), incidentGroups.open()]),
  );
  const ofAdministrator = [await callerFor(ada).list(), await callerFor(ada).deliveries({})];
  const text = JSON.stringify([stored, other.got, ofAdministrator], (_, value) =>
    typeof value === "bigint" ? 0 : value,
  );
  expect(text).not.toContain("zq7");
});

test("who was notified stays on record after a hand-over and a removal, without the token", async () => {
  const hook = await openReceiver();
  const id = await world.insert("webhook", `${hook.url}/token-1234`, "bob@example.org");
  const late = await world.insert("webhook", hook.url);
  await world.alerts.update(late, { ...FILTER, afterMinutes: 30 });
  await attack();
  await world.database.answering(({ subscriptions }) => subscriptions.setOwner([id], "carl@example.org"));
  for (const each of [id, late]) await world.alerts.remove(each);
  expect(await notified(viewer)).toMatchObject([{ to: "bob@example.org", state: "sent" }]);
  expect(await notified({ ...viewer, name: "carl@example.org" })).toMatchObject([
    { to: `${new URL(hook.url).host}/…1234` },
  ]);
  expect(await world.alerts.list(null)).toEqual([]);
  await expect(callerFor(ada).testSend({ subscriptionId: id })).rejects.toThrow("no such subscription");
});

test("an unsubscribe link is audited as anonymous, and names the address's other subscriptions", async () => {
  const { port, audited } = recordingPort();
  const follow = (link: string): Promise<string[]> => {
    const query = new URL(link, "http://console").searchParams;
    return world.alerts.links.follow(query.get("subscription") ?? "", query.get("token") ?? "", port.audit);
  };
  const first = await world.insert("email", "ops@example.org");
  await world.insert("email", "Ops@example.org", "bob@example.org");
  await world.insert("email", "ada@example.org");
  await expect(follow(unsubscribeUrl("", "another key", first))).rejects.toThrow("does not belong");
  const others = await follow(unsubscribeUrl("", "a key of the cluster", first));
  expect(audited).toMatchObject([{ actor: { name: "anonymous", role: "", via: "link" }, subject: first }]);
  expect(await Promise.all(others.map(follow))).toEqual([[]]);
  expect(await world.alerts.list(null)).toMatchObject([{ address: "ada@example.org" }]);
});
