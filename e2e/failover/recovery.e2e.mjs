/**
 * A short failover and a short backup and restore on one cluster. takeovers.e2e.mjs, manager-takeovers.e2e.mjs and
 * backup.e2e.mjs test the same at length.
 */
import { strict as assert } from "node:assert";
import { randomUUID } from "node:crypto";
import { join } from "node:path";
import { poll, soon } from "../torture/administration.mjs";
import { balance } from "../load/bank.mjs";
import { start, stop } from "../cluster/cluster.mjs";
import { check, checkShutdown, useCluster } from "../cluster/harness.mjs";
import { recordedLoad } from "../load/recorded-load.mjs";
import { callUntilAnswered } from "../cluster/http.mjs";
import { redoubtJson } from "../cluster/place.mjs";

const LIMIT_MS = 60_000;
const RESTORE_LIMIT_MS = 180_000;
const ANSWERS = 20;
const CUSTOMER = 460;

const cluster = useCluster(["--degree", "traffic-regulator=2"]);
const { place, caller } = cluster;
const { load, loadStarted, checkHistory } = recordedLoad(cluster, {
  first: 401,
  last: 420,
  callers: 4,
  ratePerSecond: 20,
});

/** @param {number} amount @param {string} idempotencyKey */
async function deposit(amount, idempotencyKey) {
  const input = { customer: CUSTOMER, account: "checking", amount };
  const reply = await callUntilAnswered(caller, "deposit", input, { idempotencyKey, deadlineMs: LIMIT_MS });
  assert.equal(reply.status, 200, reply.text);
  return reply;
}

/** @param {string} key @param {import("../cluster/http.mjs").Reply} original the reply to a deposit of 1 */
async function assertReplayed(key, original) {
  const retry = await deposit(1, key);
  assert.deepEqual([retry.text, retry.headers["idempotent-replayed"]], [original.text, "true"]);
}

const regulators = async () => (await poll(place)).servers.filter(({ component }) => component === "traffic-regulator");

const failover = check(
  "failover: the backup regulator takes over and replays earlier replies",
  [loadStarted],
  async () => {
    const [primary, backup] = await soon("a primary and a backup regulator", LIMIT_MS, async () => {
      const up = (await regulators()).filter(({ state }) => state === "up");
      const pair = ["primary", "backup"].flatMap((wanted) => up.filter(({ role }) => role === wanted));
      return pair.length === 2 ? pair : undefined;
    });
    await load.answers(ANSWERS, LIMIT_MS);
    const key = randomUUID();
    const original = await deposit(1, key);
    load.startGap();
    // The primary stays down, so that only the backup can answer.
    await redoubtJson(place, ["server", "stop", primary.name, "--kill", "--force"]);
    await assertReplayed(key, original);
    await load.answers(ANSWERS, LIMIT_MS);
    await soon(`${backup.name} is the primary`, LIMIT_MS, async () =>
      (await regulators()).find(({ name, role }) => name === backup.name && role === "primary"),
    );
    await redoubtJson(place, ["server", "start", primary.name]);
    await soon("every server is up", LIMIT_MS, async () => (await poll(place)).short.length === 0 || undefined);
    return `writes paused for at most ${Math.round(load.longestGapMs)} ms`;
  },
);
checkHistory([failover]);

check("backup and restore: the restored cluster has the writes before the backup, and none after it", async () => {
  const key = randomUUID();
  const original = await deposit(1, key);
  const saved = await balance(caller, CUSTOMER);
  const file = join(place.data, "saved.backup");
  await redoubtJson(place, ["backup", file], { limitMs: RESTORE_LIMIT_MS });
  await deposit(1_000, randomUUID());
  await stop(place);

  place.data = join(place.data, "restored");
  await redoubtJson(place, ["restore", file, "--port-base", String(place.portBase)], { limitMs: RESTORE_LIMIT_MS });
  const { started } = await start(place);
  assert.equal(started.client.key, caller.key);
  await assertReplayed(key, original);
  assert.deepEqual(await balance(caller, CUSTOMER), saved);
  await deposit(5, randomUUID());
  assert.equal((await balance(caller, CUSTOMER)).checking, saved.checking + 5);
});

checkShutdown(cluster);
