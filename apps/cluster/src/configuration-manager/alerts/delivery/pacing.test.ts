/** The outbox and the pacer together, against receivers that limit their senders. */
import { randomUUID } from "node:crypto";
import { expect, onTestFinished, test } from "vitest";
import { openHttpReceiver } from "../../../../../../tooling/test/http-receiver.ts";
import { deferred, waitUntil } from "../../../adapters/testing/wait.ts";
import { useAlerts } from "./alerts.test-support.ts";

const world = useAlerts();

const queued = (subscriptionId: string, severity: string, notBefore = new Date()) => ({
  id: randomUUID(),
  subscriptionId,
  purpose: "event" as const,
  eventNumber: null,
  dedupeKey: `${subscriptionId}:${randomUUID()}`,
  subject: severity,
  message: {
    purpose: "event",
    subject: severity,
    text: "",
    event: { kind: "host.unblocked", severity, at: new Date() },
  },
  notBefore,
  createdAt: notBefore,
});

test("24 mails reach a server that takes three at a time over three connections, each at its first attempt", async () => {
  const [isFull, fill] = deferred();
  let [busy, refused] = [0, 0];
  const server = await world.openMailServer(async () => {
    if (busy >= 3) throw Object.assign(new Error(`4.3.2 too many at once (${++refused})`), { responseCode: 432 });
    if (++busy === 3) fill();
    await isFull;
    busy--;
  });
  const ids: string[] = [];
  for (let user = 0; user < 8; user++) ids.push(await world.insert("email", `user${user}@example.org`));
  for (const id of ids)
    await world.alerts.update(id, { kinds: ["host.unblocked"], minimumSeverity: "info", afterMinutes: 0 });
  const before = server.connections;
  await world.enqueue([...ids, ...ids, ...ids].map((id) => queued(id, "warning")));
  await waitUntil(async () => (await world.rows()).every(({ state }) => state === "sent"), "all mails");
  expect([server.mails.length, refused, server.connections - before]).toEqual([24, 0, 3]);
  expect(new Set((await world.rows()).map(({ attempts }) => attempts))).toEqual(new Set([1]));
});

test("a critical alert is claimed before a hundred older ones", async () => {
  const id = await world.insert("webhook", "http://127.0.0.1:1/");
  const at = (minutes: number) => new Date(Date.now() + minutes * 60_000);
  await world.enqueue([
    ...Array.from({ length: 100 }, () => queued(id, "warning", at(5))),
    queued(id, "critical", at(6)),
  ]);
  const claimed = await world.database.answering(({ outbox }) => outbox.claim("other", 1, at(7), at(8)));
  expect(claimed.map(({ subject }) => subject)).toEqual(["critical"]);
  await world.database.answering(({ outbox }) => outbox.drop(claimed[0]?.id ?? "", "other"));
});

test("429 uses up no attempt, flags nobody, and is waited for even when the incident is resolved meanwhile", async () => {
  let requests = 0;
  const receiver = await openHttpReceiver(() => [429, `${++requests}`, { "retry-after": "600" }]);
  onTestFinished(() => receiver.close());
  await world.insert("slack", receiver.url);
  const resolve = await world.attack();
  await waitUntil(async () => (await world.rows())[0]?.lastReply === "429 Too Many Requests: 1", "the throttle");
  await resolve();
  await waitUntil(async () => (await world.rows()).length === 2, "the resolution");
  expect((await world.rows()).map(({ attempts }) => attempts)).toEqual([0, 0]);
  const due = await world.database.answering(({ outbox }) => outbox.nextDue());
  expect(Number(due) - Date.now()).toBeGreaterThan(500_000);
  expect([requests, (await world.alerts.list(null))[0]?.state]).toEqual([1, "active"]);
});
