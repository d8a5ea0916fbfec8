/**
 * Alerts. An attack sends one message when it opens and one when it is decided. So does a server that is killed three times in a minute.
 * An escalation subscriber hears only of incidents that nobody acknowledges. Also checks the alert commands and console users.
 */
import { strict as assert } from "node:assert";
import { afterAll, beforeAll } from "vitest";
import { attack, reworded } from "../support/attack.mjs";
import { openWebhookReceiver } from "../support/webhook-receiver.mjs";
import { checkAlertCommands } from "./alert-commands-check.ts";
import { checkPeople } from "../access/people-check.mjs";
import { killAndAwaitReplacement } from "../cluster/cluster.mjs";
import { check, useCluster } from "../cluster/harness.mjs";
import { until } from "../cluster/place.mjs";
import { addSubscription, decideQuarantined, quarantineList, verifySubscription } from "../cluster/scenes.mjs";

const REPORT_TIMEOUT_MS = 5_000;
const KILLS = 3;
const REPLACED_LIMIT_MS = 20_000;
/** A minute without another crash, plus a margin for a busy machine. */
const OVER_LIMIT_MS = 90_000;
const VICTIM = "execution-server-2";

const { place, caller } = useCluster();
const receiver = await openWebhookReceiver();
const stoodBy = await openWebhookReceiver();
/** @param {string} stage */
const told = (stage) => receiver.received.filter(({ incident }) => incident?.stage === stage);
/** @param {string} what @param {string} stage @param {number} count @param {number} limitMs */
const awaitReport = (what, stage, count, limitMs) =>
  until(what, limitMs, async () => (told(stage).length >= count ? true : undefined));

/** @param {import("../support/webhook-receiver.mjs").WebhookReceiver} to @param {number} [afterMinutes] */
async function subscribe({ url, received }, afterMinutes) {
  const { subscriptionId } = await addSubscription(place, url, afterMinutes);
  const code = await until("the code", REPORT_TIMEOUT_MS, async () => received[0]?.code);
  await verifySubscription(place, subscriptionId, code);
}

beforeAll(async () => {
  await subscribe(receiver);
  await subscribe(stoodBy, 1);
});
afterAll(async () => {
  await receiver.close();
  await stoodBy.close();
});

const attacked = check("an attack sends one alert within 5 s, and one when it is decided", async () => {
  const { status } = await attack(place, caller.url, { client: "mallory", address: "127.9.0.7" });
  assert.equal(status, 403);
  await awaitReport("the message", "opened", 1, REPORT_TIMEOUT_MS);
  const [{ requestId }] = await quarantineList(place);
  assert.match(told("opened")[0]?.text ?? "", new RegExp(`/quarantine/${requestId}$`, "m"));
  await decideQuarantined(place, requestId, "confirm");
  await awaitReport("the end", "over", 1, REPORT_TIMEOUT_MS);
  assert.equal(receiver.received.length, 3, receiver.received.map(({ subject }) => subject).join("\n"));
});
const killed = check(
  `a server killed ${KILLS} times in a minute sends one alert, and one when it is resolved`,
  [attacked],
  async () => {
    for (let kill = 0; kill < KILLS; kill++)
      await killAndAwaitReplacement(place, ({ name }) => name === VICTIM, REPLACED_LIMIT_MS);
    await awaitReport("the end", "over", 2, OVER_LIMIT_MS);
    assert.equal(receiver.received.length, 5, receiver.received.map(({ subject }) => subject).join("\n"));
    assert.match(told("over")[1]?.text ?? "", new RegExp(`Resolved after .+: ${VICTIM} is up again`));
  },
);
check("an unacknowledged incident escalates after a minute, and not before", [killed], async () => {
  const subjects = () => stoodBy.received.flatMap(({ incident, subject }) => (incident ? [subject] : []));
  await attack(place, caller.url, { client: "oscar", address: "127.9.0.8", body: reworded("oscar") });
  await awaitReport("the message", "opened", 3, REPORT_TIMEOUT_MS);
  assert.deepEqual(subjects(), [], "the incidents before were resolved within a minute");
  await until("the escalation", OVER_LIMIT_MS, async () => subjects()[0]);
  const { requestId } = (await quarantineList(place)).find((/** @type {any} */ { client }) => client === "oscar");
  await decideQuarantined(place, requestId, "confirm");
  await until("the end", REPORT_TIMEOUT_MS, async () => subjects()[1]);
  assert.equal(subjects().length, 2, subjects().join("\n"));
  for (const subject of subjects()) assert.match(subject, /Quarantined: import-statement from oscar/);
});
checkAlertCommands(place);
checkPeople(place);
