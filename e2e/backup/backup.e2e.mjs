/**
 * A backup is taken under load and restored into another folder, with other ports and databases. Every change acknowledged before the
 * backup is there exactly once. A damaged backup is refused and leaves nothing behind.
 */
import { strict as assert } from "node:assert";
import {
  closeSync,
  existsSync,
  openSync,
  readdirSync,
  readFileSync,
  statSync,
  writeFileSync,
  writeSync,
} from "node:fs";
import { dirname, join } from "node:path";
import { beforeAll } from "vitest";
import { freePortBlock } from "../../tooling/setup/ports.mjs";
import { assertAnswered, deposited, Load, sumOfBalances } from "../load/bank.mjs";
import { checkMasters } from "../service/state-checks.mjs";
import { start, stop } from "../cluster/cluster.mjs";
import { after, check, checkFirstStart, checkShutdown, step, useCluster } from "../cluster/harness.mjs";
import { callUntilAnswered } from "../cluster/http.mjs";
import { redoubt, redoubtJson } from "../cluster/place.mjs";

/** @typedef {import("../cluster/place.mjs").Place} Place */
/** @typedef {import("../cluster/http.mjs").Caller} Caller */
/** @typedef {import("../load/bank.mjs").Asked} Asked */

const CUSTOMERS = { first: 501, last: 560 };
const RATE_PER_SECOND = 40;
const CALM_ANSWERS = 120;
const RESTORE_LIMIT_MS = 180_000;
/** The longest acceptable pause, which is far below any client deadline. */
const STILL_MS_MAX = 2_000;

const cluster = useCluster();
const { place, caller } = cluster;
const { first, last } = CUSTOMERS;
let file = "";
/** @type {Place} */
let other;
/** The sum of balances before the load. */
let before = 0;
beforeAll(async () => {
  file = join(place.data, "saved.backup");
  other = { data: join(place.data, "restored"), portBase: await freePortBlock() };
  before = await sumOfBalances(caller, first, last);
});

/** @returns {() => Promise<{ asked: Asked[], acknowledged: Asked[] }>} gives all requests, and those answered before the backup */
function saveUnderLoad() {
  const loaded = step(async () => {
    const load = new Load(caller, { ...CUSTOMERS, ratePerSecond: RATE_PER_SECOND });
    await load.answers(CALM_ANSWERS);
    return load;
  });
  let moment = Number.NaN;
  const saved = check("a running cluster is backed up with only a short pause", [loaded], async () => {
    const { value, seconds } = await redoubtJson(place, ["backup", file], { limitMs: RESTORE_LIMIT_MS });
    moment = Date.parse(value.moment);
    assert.equal(value.file, file);
    assert.equal(value.bytes, statSync(file).size);
    assert.equal(statSync(file).mode & 0o777, 0o600, "only its owner can read it");
    assert.ok(value.stillMs > 0 && value.stillMs < STILL_MS_MAX, `stood still for ${value.stillMs} ms`);
    return `${(value.bytes / 1e6).toFixed(1)} MB in ${seconds.toFixed(1)} s, servers stood still for ${value.stillMs} ms`;
  });
  const requests = step([after([saved])], async () => {
    const load = await loaded();
    await load.answers(CALM_ANSWERS);
    const asked = await load.finish();
    return { asked, acknowledged: asked.filter(({ answeredAt = Number.POSITIVE_INFINITY }) => answeredAt < moment) };
  });
  check("every request during the backup was answered correctly", async () => {
    const { asked } = await requests();
    assertAnswered(asked);
    return `${asked.length} requests`;
  });
  return requests;
}

/** @param {import("../cluster/harness.mjs").Need} restored @param {ReturnType<typeof saveUnderLoad>} requests */
function checkRestored(restored, requests) {
  /** @type {Caller} */
  let there;
  const running = check("the restored cluster starts with the same client key", [restored], async () => {
    // From here on, the restored cluster replaces the original.
    await stop(place);
    Object.assign(place, other);
    const { started, seconds } = await start(place);
    assert.equal(started.client.key, caller.key);
    assert.notEqual(started.client.url, caller.url);
    there = started.client;
    return `${seconds.toFixed(1)} s`;
  });
  check("every change acknowledged before the backup is there and replays", [running], async () => {
    const { asked, acknowledged } = await requests();
    const sum = await sumOfBalances(there, first, last);
    for (const { key, operation, input, reply } of acknowledged) {
      const again = await callUntilAnswered(there, operation, input, { idempotencyKey: key });
      assert.equal(again.text, reply?.text, `${operation} ${key}`);
      assert.equal(again.headers["idempotent-replayed"], "true", `${operation} ${key}`);
    }
    assert.ok(sum >= before + deposited(acknowledged), "no deposit is missing");
    assert.equal(await sumOfBalances(there, first, last), sum, "a repeated key changes nothing");
    return `${acknowledged.length} of ${asked.length} changes, ${sum} cents`;
  });
  check("each change counts exactly once after all are retried", [running], async () => {
    const { asked } = await requests();
    for (const { key, operation, input } of asked) {
      const { status, text } = await callUntilAnswered(there, operation, input, { idempotencyKey: key });
      assert.equal(status, 200, text);
    }
    const sum = await sumOfBalances(there, first, last);
    assert.equal(sum, before + deposited(asked));
    return `${asked.length} changes, ${sum} cents`;
  });
  checkMasters(place, "after the restore", [running]);
}

/** @param {import("../cluster/harness.mjs").Need} saved */
function checkRefusals(saved) {
  check("a truncated or damaged backup is refused and leaves nothing behind", [saved], async () => {
    const whole = readFileSync(file);
    const copy = `${file}.copy`;
    const besides = readdirSync(dirname(other.data)).length + 1;
    writeFileSync(copy, whole.subarray(0, whole.length / 2));
    const cut = await redoubt(["restore", copy, "--data", other.data], RESTORE_LIMIT_MS);
    assert.deepEqual([cut.code, cut.stdout, existsSync(other.data)], [1, "", false]);
    writeFileSync(copy, whole);
    const descriptor = openSync(copy, "r+");
    writeSync(descriptor, Buffer.from("damage"), 0, 6, whole.length - 100_000);
    closeSync(descriptor);
    const damaged = await redoubt(["restore", copy, "--data", other.data], RESTORE_LIMIT_MS);
    assert.deepEqual([damaged.code, damaged.stdout, existsSync(other.data)], [1, "", false]);
    assert.equal(readdirSync(dirname(other.data)).length, besides);
  });
}

checkFirstStart(cluster);
const requests = saveUnderLoad();
checkRefusals(requests);
const restored = check("the backup is restored into another folder with other ports", [requests], async () => {
  const flags = ["restore", file, "--port-base", String(other.portBase)];
  const { value, seconds } = await redoubtJson(other, flags, { limitMs: RESTORE_LIMIT_MS });
  assert.deepEqual([value.data, value.portBase], [other.data, other.portBase]);
  return `${seconds.toFixed(1)} s`;
});
checkRestored(restored, requests);
checkShutdown(cluster);
