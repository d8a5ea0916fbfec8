/**
 * Failover of the configuration manager. The primary is killed repeatedly during a degree change. Its backup takes over the address and
 * completes the change, and no administrator's decision is lost. Then the backup is removed and added again. E2E_ATTEMPTS sets the number
 * of kills.
 */
import { strict as assert } from "node:assert";
import { beforeAll } from "vitest";
import { ask, poll, order, soon } from "../torture/administration.mjs";
import { after, check, checkFirstStart, checkShutdown, countFrom, useCluster } from "../cluster/harness.mjs";
import { callUntilAnswered } from "../cluster/http.mjs";
import { pause, redoubtJson } from "../cluster/place.mjs";

/** @typedef {import("../cluster/place.mjs").Place} Place */

const MANAGER = "configuration-manager";
const ANSWER_LIMIT_MS = 60_000;
const CHANGE_LIMIT_MS = 180_000;
/** An idle machine needs less than 5 s; a busy one can take several times as long. */
const P99_LIMIT_MS = 20_000;
/** Delays between the start of the change and the kill. The attempts use them in turn. */
const MOMENTS_MS = [0, 100, 250, 500, 1_000];

const attempts = countFrom("E2E_ATTEMPTS", 20);

/** @param {Place} place @param {number} count */
const inSyncManagers = (place, count) =>
  soon(`${count} configuration managers, one of them the primary`, CHANGE_LIMIT_MS, async () => {
    const { servers } = await poll(place);
    const managers = servers.filter(({ component }) => component === MANAGER);
    const isWhole = managers.length === count && managers.every(({ state, pid }) => state === "up" && pid !== null);
    return isWhole ? managers.find(({ role }) => role === "primary") : undefined;
  });

/** @param {Place} place @param {string} component */
const degreeOf = async (place, component) =>
  (await ask(place, "degrees.list")).find((/** @type {any} */ degree) => degree.component === component);

/** @param {Place} place @param {string} component @param {number} target */
async function beginChange(place, component, target) {
  const { planId, version, blockers } = await order(place, "degrees.plan", { component, unit: "count", target });
  assert.deepEqual(blockers, []);
  return order(place, "degrees.applyPlan", { planId, version });
}

/** @param {Place} place @param {string} component @param {string} changeId @param {number} wanted */
async function endsAsOrdered(place, component, changeId, wanted) {
  const degree = await soon(`the change of ${component} ends`, CHANGE_LIMIT_MS, async () => {
    const now = await degreeOf(place, component);
    return now.change?.changeId === changeId && now.change.state !== "running" ? now : undefined;
  });
  const { change, live } = degree;
  assert.deepEqual([change.state, degree.wanted, live], ["done", wanted, wanted], change.detail);
}

/** @param {Place} place @param {number} turn @returns {Promise<{ name: string, ms: number }>} */
async function killAmidChange(place, turn) {
  const primary = await inSyncManagers(place, 2);
  // Execution servers start and stop at once. Replicas copy the state first, and leave their group before they stop.
  const component = turn % 4 < 2 ? "execution-server" : "state-replica";
  const { wanted } = await degreeOf(place, component);
  const target = wanted === 3 ? 5 : 3;
  const { changeId } = await beginChange(place, component, target);
  // This delay is a test input, not a wait for a condition: it varies the phase of the change that the kill interrupts.
  await pause(MOMENTS_MS[turn % MOMENTS_MS.length] ?? 0);
  process.kill(/** @type {number} */ (primary.pid), "SIGKILL");
  const killedAtMs = performance.now();
  await soon("an answer of the manager", ANSWER_LIMIT_MS, () => ask(place, "degrees.list"));
  const ms = Math.round(performance.now() - killedAtMs);
  await endsAsOrdered(place, component, changeId, target);
  return { name: primary.name, ms };
}

/** @param {Place} place */
function checkTakeovers(place) {
  return check(`a degree change completes after each of ${attempts} kills of the manager`, async () => {
    /** @type {{ name: string, ms: number }[]} */
    const takeovers = [];
    for (let turn = 0; turn < attempts; turn++) takeovers.push(await killAmidChange(place, turn));
    if (attempts > 1) assert.equal(new Set(takeovers.map(({ name }) => name)).size, 2, "both have managed");
    const times = takeovers.map(({ ms }) => ms).sort((one, other) => one - other);
    const at = (/** @type {number} */ share) => /** @type {number} */ (times[Math.ceil(share * times.length) - 1]);
    assert.ok(at(0.99) <= P99_LIMIT_MS, `p99 is ${at(0.99)} ms`);
    return `to the next answer p50 ${at(0.5)} ms, p99 ${at(0.99)} ms`;
  });
}

const cluster = useCluster(["--degree", `${MANAGER}=2`, "--degree", "traffic-regulator=2"]);
const { place, caller } = cluster;

beforeAll(async () => {
  await inSyncManagers(place, 2);
  await redoubtJson(place, ["client", "add", "wanda"]);
  await redoubtJson(place, ["hosts", "block", "198.51.100.7", "--reason", "for the check"]);
});

checkFirstStart(cluster);
const failedOver = checkTakeovers(place);
check("clients, blocks and the audit log survive the failovers", [after([failedOver])], async () => {
  const { value: clients } = await redoubtJson(place, ["client", "list"]);
  assert.ok(clients.some((/** @type {{ client: string }} */ { client }) => client === "wanda"));
  const { value: hosts } = await redoubtJson(place, ["hosts"]);
  assert.ok(JSON.stringify(hosts).includes("198.51.100.7"), JSON.stringify(hosts));
  await redoubtJson(place, ["audit", "verify"]);
  const entries = await ask(place, "audit.list", { limit: 100 });
  const applied = JSON.stringify(entries).split("degrees.applyPlan").length - 1;
  assert.ok(applied >= Math.min(attempts, 50), `${applied} changes are on record`);
});
check("a frozen manager is replaced", async () => {
  const primary = await inSyncManagers(place, 2);
  process.kill(/** @type {number} */ (primary.pid), "SIGSTOP");
  const next = await soon("another manager", ANSWER_LIMIT_MS, async () => {
    const { servers } = await poll(place);
    return servers.find(
      ({ component, role, pid }) => component === MANAGER && role === "primary" && pid !== primary.pid,
    );
  });
  return `${next.name} in place of ${primary.name}`;
});
check("the manager and the regulator fail over at the same time", async () => {
  const primary = await inSyncManagers(place, 2);
  const { servers } = await poll(place);
  const regulator = servers.find(({ component, role }) => component === "traffic-regulator" && role === "primary");
  for (const { pid } of [primary, regulator ?? primary]) process.kill(/** @type {number} */ (pid), "SIGKILL");
  const killedAtMs = performance.now();
  const since = () => Math.round(performance.now() - killedAtMs);
  const input = { customer: 401, account: "checking", amount: 1 };
  const [served, managed] = await Promise.all([
    callUntilAnswered(caller, "deposit", input, { deadlineMs: ANSWER_LIMIT_MS }).then(({ status, text }) => {
      assert.equal(status, 200, text);
      return since();
    }),
    soon("an answer of the manager", ANSWER_LIMIT_MS, () => ask(place, "degrees.list")).then(since),
  ]);
  return `a client was served after ${served} ms, an administrator after ${managed} ms`;
});
check("managers go from 2 to 1 and back, whichever is the primary", async () => {
  for (const count of [1, 2]) {
    await redoubtJson(place, ["degree", "apply", MANAGER, "--count", String(count)]);
    await inSyncManagers(place, count);
  }
});
checkShutdown(cluster);
