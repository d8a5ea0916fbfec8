/**
 * Failover of the traffic regulator. The primary is killed repeatedly under load, and its backup takes over the address. No write is lost
 * or duplicated, and blocks and signatures survive. Then the backup is removed and added again. E2E_ATTEMPTS sets the number of kills.
 */
import { strict as assert } from "node:assert";
import { readFileSync } from "node:fs";
import { beforeAll } from "vitest";
import { poll, soon } from "../torture/administration.mjs";
import { checkAttack } from "../service/attack-check.mjs";
import { after, check, checkFirstStart, checkShutdown, countFrom, step, useCluster } from "../cluster/harness.mjs";
import { recordedLoad } from "../load/recorded-load.mjs";
import { callUntilAnswered, send } from "../cluster/http.mjs";
import { projectRoot, redoubtJson } from "../cluster/place.mjs";

/** @typedef {import("../cluster/place.mjs").Place} Place */
/** @typedef {import("../cluster/http.mjs").Caller} Caller */

const CUSTOMERS = { first: 401, last: 450 };
const OWN_CUSTOMER = 460;
const LOADED_LIMIT_MS = 60_000;
/** Time for the killed regulator to return as a backup with a copy of the logs. */
const IN_SYNC_TIMEOUT_MS = 120_000;
/** An idle machine needs less than 3 s; a busy one can take several times as long. */
const P99_LIMIT_MS = 12_000;
const RATE_PER_SECOND = 50;

const takeovers = countFrom("E2E_ATTEMPTS", 30);

/** @param {Place} place @param {number} count */
const inSyncRegulators = (place, count) =>
  soon(`${count} traffic regulators, one of them the primary`, IN_SYNC_TIMEOUT_MS, async () => {
    const { servers } = await poll(place);
    const regulators = servers.filter(({ component }) => component === "traffic-regulator");
    const primary = regulators.find(({ role }) => role === "primary");
    const isWhole = regulators.length === count && regulators.every(({ state, pid }) => state === "up" && pid !== null);
    return primary && isWhole ? primary : undefined;
  });

/**
 * @param {Place} place
 * @param {Caller} caller
 * @param {import("../cluster/harness.mjs").Need} loaded
 */
function checkTakeovers(place, caller, loaded) {
  return check(
    `the backup takes over after each of ${takeovers} kills of the primary regulator`,
    [loaded],
    async () => {
      /** @type {number[]} */
      const times = [];
      const primaries = new Set();
      for (let turn = 0; turn < takeovers; turn++) {
        const primary = await inSyncRegulators(place, 2);
        primaries.add(primary.name);
        process.kill(/** @type {number} */ (primary.pid), "SIGKILL");
        const killedAtMs = performance.now();
        const input = { customer: OWN_CUSTOMER, account: "checking", amount: 1 };
        const { status, text } = await callUntilAnswered(caller, "deposit", input, { deadlineMs: LOADED_LIMIT_MS });
        assert.equal(status, 200, text);
        times.push(Math.round(performance.now() - killedAtMs));
      }
      assert.equal(primaries.size, 2, "both have served");
      times.sort((one, other) => one - other);
      const at = (/** @type {number} */ share) => /** @type {number} */ (times[Math.ceil(share * times.length) - 1]);
      assert.ok(at(0.99) <= P99_LIMIT_MS, `p99 is ${at(0.99)} ms`);
      return `to the next verified reply p50 ${at(0.5)} ms, p99 ${at(0.99)} ms`;
    },
  );
}

/**
 * @param {Place} place
 * @param {Caller} caller
 * @param {import("../cluster/harness.mjs").Need[]} needs the attack and the failovers
 */
function checkMemory(place, caller, needs) {
  check("the attacker is still blocked, and its request is refused from any client", needs, async () => {
    const { value } = await redoubtJson(place, ["client", "add", "trudy"]);
    const trudy = { url: caller.url, key: value.key, localAddress: "127.9.0.21" };
    const body = readFileSync(`${projectRoot}examples/bank/attacks/import-statement.json`, "utf8");
    const reply = await soon("an answer other than 401", LOADED_LIMIT_MS, async () => {
      const answer = await send(trudy, "/v1/operations/import-statement", { body });
      return answer.status === 401 ? undefined : answer;
    });
    assert.equal(reply.status, 403, reply.text);
    // The regulator notifies the manager after it has answered.
    await soon("trudy's request in the quarantine", LOADED_LIMIT_MS, async () => {
      const { value: entries } = await redoubtJson(place, ["quarantine", "list"]);
      return entries.find((/** @type {any} */ { client, reason }) => client === "trudy" && reason === "signature");
    });
    const { value: hosts } = await redoubtJson(place, ["hosts"]);
    assert.ok(JSON.stringify(hosts).includes("mallory"), JSON.stringify(hosts));
  });
}

const cluster = useCluster(["--degree", "traffic-regulator=2"]);
const { place, caller } = cluster;
beforeAll(async () => {
  await inSyncRegulators(place, 2);
});

checkFirstStart(cluster);
const attacked = checkAttack(place, caller);
const { load, loadStarted, checkHistory } = recordedLoad(cluster, {
  ...CUSTOMERS,
  callers: 10,
  ratePerSecond: RATE_PER_SECOND,
});
const loaded = step([loadStarted], () => load.answers(100, LOADED_LIMIT_MS));
const failedOver = checkTakeovers(place, caller, loaded);
checkMemory(place, caller, [attacked, after([failedOver])]);
const resized = check("regulators go from 2 to 1 and back under load", [loaded], async () => {
  await inSyncRegulators(place, 2);
  for (const count of [1, 2]) {
    await redoubtJson(place, ["degree", "apply", "traffic-regulator", "--count", String(count)]);
    await inSyncRegulators(place, count);
    await load.answers(20, LOADED_LIMIT_MS);
  }
});
checkHistory([failedOver, resized]);
check("the deposit sent during each failover counts once", [after([failedOver])], async () => {
  const { json } = await callUntilAnswered(caller, "balance", { customer: OWN_CUSTOMER });
  const { json: other } = await callUntilAnswered(caller, "balance", { customer: OWN_CUSTOMER + 1 });
  assert.equal(json.checking - other.checking, takeovers);
});
checkShutdown(cluster);
