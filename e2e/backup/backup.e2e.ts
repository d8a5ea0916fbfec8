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
import { beforeAll, expect } from "vitest";
import { freePortBlock } from "../../tooling/setup/ports.mjs";
import type { Caller } from "../harness/http.ts";
import type { LocalCluster } from "../harness/local-cluster.ts";
import { after, check, checkShutdown, type Need, step, useCluster } from "../harness/suite.ts";
import { type Asked, assertAnswered, deposited, Load, sumOfBalances } from "../load/bank.ts";
import { expectReplayed, repeatAll } from "../load/kept-requests.ts";
import { checkMasters } from "../service/state-checks.ts";

const CUSTOMERS = { first: 501, last: 560 };
const RATE_PER_SECOND = 40;
const CALM_ANSWERS = 120;
/** The longest acceptable pause, which is far below any client deadline. */
const STILL_MS_MAX = 2_000;

const cluster = useCluster();
const { caller } = cluster;
const { first, last } = CUSTOMERS;
let file = "";
let other: LocalCluster;
/** The sum of balances before the load. */
let before = 0;
/** The requests that had been sent when the backup was complete. */
let sentAtEnd = 0;
beforeAll(async () => {
  file = join(cluster.data, "saved.backup");
  other = cluster.with({ data: join(cluster.data, "restored"), portBase: await freePortBlock() });
  before = await sumOfBalances(caller, first, last);
});

/** @returns gives all requests, and those answered before the backup */
function saveUnderLoad(): () => Promise<{ asked: Asked[]; acknowledged: Asked[] }> {
  const loaded = step(async () => {
    // A stop takes checkpoints, which so short a history does not have otherwise.
    await cluster.stop();
    await cluster.start();
    const load = new Load(caller, { ...CUSTOMERS, ratePerSecond: RATE_PER_SECOND });
    await load.answers(CALM_ANSWERS);
    return load;
  });
  let moment = Number.NaN;
  const saved = check("a running cluster is backed up with only a short pause", [loaded], async () => {
    const { value, seconds } = await cluster.timed("backup", file);
    moment = Date.parse(value.moment);
    expect(value.file).toBe(file);
    expect(value.bytes).toBe(statSync(file).size);
    expect(statSync(file).mode & 0o777, "only its owner can read it").toBe(0o600);
    assert.ok(value.stillMs > 0 && value.stillMs < STILL_MS_MAX, `stood still for ${value.stillMs} ms`);
    return `${(value.bytes / 1e6).toFixed(1)} MB in ${seconds.toFixed(1)} s, servers stood still for ${value.stillMs} ms`;
  });
  const requests = step([after([saved])], async () => {
    const load = await loaded();
    sentAtEnd = load.asked.length;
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

function checkRestored(restored: Need, requests: ReturnType<typeof saveUnderLoad>) {
  let there: Caller;
  const running = check("the restored cluster starts with the same client key", [restored], async () => {
    // From here on, the restored cluster replaces the original.
    await cluster.stop();
    const { url } = caller;
    Object.assign(cluster, { data: other.data, portBase: other.portBase });
    const { started, seconds } = await cluster.start();
    expect(started.client.key).toBe(caller.key);
    expect(started.client.url).not.toBe(url);
    there = started.client;
    return `${seconds.toFixed(1)} s`;
  });
  check("its replicas and masters start from their stores, without replaying the history", [running], async () => {
    const logs = readdirSync(join(cluster.data, "logs")).filter((name) => name.startsWith("state-"));
    expect(logs).toHaveLength(6);
    for (const name of logs) {
      const lines = readFileSync(join(cluster.data, "logs", name), "utf8").split("\n");
      const { records, replayed } = JSON.parse(lines.find((line) => line.includes('"journal replayed"')) ?? "{}");
      // Without a store, all but the start's own record are replayed.
      expect(replayed, name).toBeLessThan(records - 2);
    }
  });
  check("every change acknowledged before the backup is there and replays", [running], async () => {
    const { asked, acknowledged } = await requests();
    const sum = await sumOfBalances(there, first, last);
    await expectReplayed(there, acknowledged);
    assert.ok(sum <= before + deposited(asked.slice(0, sentAtEnd)), "no deposit from after the backup is there");
    assert.ok(sum >= before + deposited(acknowledged), "no deposit is missing");
    expect(await sumOfBalances(there, first, last), "a repeated key changes nothing").toBe(sum);
    return `${acknowledged.length} of ${asked.length} changes, ${sum} cents`;
  });
  check("each change counts exactly once after all are retried", [running], async () => {
    const { asked } = await requests();
    await repeatAll(there, asked);
    const sum = await sumOfBalances(there, first, last);
    expect(sum).toBe(before + deposited(asked));
    return `${asked.length} changes, ${sum} cents`;
  });
  checkMasters(cluster, "after the restore", [running]);
}

function checkRefusals(saved: Need) {
  check("a truncated or damaged backup is refused and leaves nothing behind", [saved], async () => {
    const whole = readFileSync(file);
    const copy = `${file}.copy`;
    const besides = readdirSync(dirname(other.data)).length + 1;
    writeFileSync(copy, whole.subarray(0, whole.length / 2));
    const cut = await other.command(["restore", copy]);
    expect([cut.code, cut.stdout, existsSync(other.data)]).toStrictEqual([1, "", false]);
    writeFileSync(copy, whole);
    const descriptor = openSync(copy, "r+");
    writeSync(descriptor, Buffer.from("damage"), 0, 6, whole.length - 100_000);
    closeSync(descriptor);
    const damaged = await other.command(["restore", copy]);
    expect([damaged.code, damaged.stdout, existsSync(other.data)]).toStrictEqual([1, "", false]);
    expect(readdirSync(dirname(other.data)).length).toBe(besides);
  });
}

const requests = saveUnderLoad();
checkRefusals(requests);
const restored = check("the backup is restored into another folder with other ports", [requests], async () => {
  const flags = ["restore", file, "--allow-revoked-credentials", "--port-base", String(other.portBase)];
  const { value, seconds } = await other.timed(...flags);
  expect([value.data, value.portBase]).toStrictEqual([other.data, other.portBase]);
  return `${seconds.toFixed(1)} s`;
});
checkRestored(restored, requests);
checkShutdown(cluster);
