/**
 * Alerts. An attack sends one message when it opens and one when it is decided. So does a server that is killed three times in a minute.
 * An escalation subscriber hears only of incidents that nobody acknowledges. Also checks the alert commands and console users.
 */
import { strict as assert } from "node:assert";
import { afterAll, beforeAll, expect } from "vitest";
import { checkPeople } from "../access/people-check.ts";
import { check, useCluster } from "../harness/suite.ts";
import { until } from "../harness/wait.ts";
import { attack, NO_PATTERNS, reworded } from "../support/attack.ts";
import { openWebhookReceiver } from "../support/webhook-receiver.ts";
import { checkAlertCommands } from "./alert-commands-check.ts";

const REPORT_TIMEOUT_MS = 5_000;
const KILLS = 3;
const REPLACED_LIMIT_MS = 20_000;
/** A minute without another crash, plus a margin for a busy machine. */
const OVER_LIMIT_MS = 90_000;
const VICTIM = "execution-server-2";

const cluster = useCluster(NO_PATTERNS);

const receiver = await openWebhookReceiver();
const stoodBy = await openWebhookReceiver();
const told = (stage: string) => receiver.received.filter(({ incident }) => incident?.stage === stage);
const awaitReport = (what: string, stage: string, count: number, limitMs: number) =>
  until(what, limitMs, () => told(stage).length >= count);

beforeAll(async () => {
  await cluster.subscribe(receiver);
  await cluster.subscribe(stoodBy, { afterMinutes: 1 });
});
afterAll(() => Promise.all([receiver.close(), stoodBy.close()]));

const attacked = check("an attack sends one alert within 5 s, and one when it is decided", async () => {
  const { status } = await attack(cluster, { client: "mallory", address: "127.9.0.7" });
  expect(status).toBe(403);
  await awaitReport("the message", "opened", 1, REPORT_TIMEOUT_MS);
  const { requestId } = (await cluster.quarantine())[0] ?? assert.fail("nothing is quarantined");
  expect(told("opened")[0]?.text ?? "").toMatch(new RegExp(`/quarantine/${requestId}$`, "m"));
  await cluster.api.quarantine.confirm.mutate({ requestId, reason: "looked at it" });
  await awaitReport("the end", "over", 1, REPORT_TIMEOUT_MS);
  expect(receiver.received.length, receiver.received.map(({ subject }) => subject).join("\n")).toBe(3);
});
const killed = check(
  `a server killed ${KILLS} times in a minute sends one alert, and one when it is resolved`,
  [attacked],
  async () => {
    for (let kill = 0; kill < KILLS; kill++) await cluster.killServer(({ name }) => name === VICTIM, REPLACED_LIMIT_MS);
    await awaitReport("the end", "over", 2, OVER_LIMIT_MS);
    expect(receiver.received.length, receiver.received.map(({ subject }) => subject).join("\n")).toBe(5);
    expect(told("over")[1]?.text ?? "").toMatch(new RegExp(`Resolved after .+: ${VICTIM} is up again`));
  },
);
check("an unacknowledged incident escalates after a minute, and not before", [killed], async () => {
  const subjects = () => stoodBy.received.flatMap(({ incident, subject }) => (incident ? [subject] : []));
  await attack(cluster, { client: "oscar", address: "127.9.0.8", body: reworded("oscar") });
  await awaitReport("the message", "opened", 3, REPORT_TIMEOUT_MS);
  expect(subjects(), "the incidents before were resolved within a minute").toStrictEqual([]);
  await until("the escalation", OVER_LIMIT_MS, () => subjects()[0]);
  const { requestId } = (await cluster.quarantine()).find(({ client }) => client === "oscar") ?? assert.fail("oscar");
  await cluster.api.quarantine.confirm.mutate({ requestId, reason: "looked at it" });
  await until("the end", REPORT_TIMEOUT_MS, () => subjects()[1]);
  expect(subjects().length, subjects().join("\n")).toBe(2);
  for (const subject of subjects()) expect(subject).toMatch(/Quarantined: import-statement from oscar/);
});
checkAlertCommands(cluster);
checkPeople(cluster);
