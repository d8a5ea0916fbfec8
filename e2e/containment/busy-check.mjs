/** On a busy machine honest requests and servers are slow and must not be blamed. Real faults are still detected, only later. */
import { strict as assert } from "node:assert";
import { loadavg } from "node:os";
import { isAlive, serversOf } from "../cluster/cluster.mjs";
import { check } from "../cluster/harness.mjs";
import { call, callUntilAnswered } from "../cluster/http.mjs";
import { until } from "../cluster/place.mjs";
import { addClient, clusterStatus, incidents, quarantineList, screening } from "../cluster/scenes.mjs";

/** @typedef {import("../cluster/place.mjs").Place} Place */
/** @typedef {import("../cluster/http.mjs").Caller} Caller */

const CLIENTS = 20;
const COUNTERS = 100;
const KEY_KNOWN_MS = 60_000;
/** Even on a slow machine, a client that retries gets its reply within this time. */
const ANSWERED_MS = 180_000;
const FOUND_MS = 180_000;

/**
 * @param {Place} place
 * @param {Caller} caller
 * @param {number} requests
 */
export function checkHonestLoad(place, caller, requests) {
  const loaded = check(`${requests} requests from ${CLIENTS} clients each take effect once`, async () => {
    const callers = await Promise.all(
      Array.from({ length: CLIENTS }, (_, index) => newCaller(place, caller, `busy-${requests}-${index + 1}`)),
    );
    const before = await sumOfCounts(caller);
    const startedAt = performance.now();
    /** @type {number[]} */
    const latencies = [];
    let later = 0;
    let next = 0;
    const work = callers.map(async (each) => {
      for (let number = next++; number < requests; number = next++) {
        const askedAt = performance.now();
        const input = { counter: 1 + (number % COUNTERS), amount: 1 };
        const reply = await callUntilAnswered(each, "add", input, { deadlineMs: ANSWERED_MS });
        assert.equal(reply.status, 200, reply.text);
        later += reply.attempts - 1;
        latencies.push(performance.now() - askedAt);
      }
    });
    await Promise.all(work);
    const seconds = (performance.now() - startedAt) / 1_000;
    assert.equal((await sumOfCounts(caller)) - before, requests);
    latencies.sort((left, right) => left - right);
    const at = (/** @type {number} */ share) => Math.round(latencies[Math.ceil(requests * share) - 1] ?? 0);
    return `${(requests / seconds).toFixed(0)} a second, p50 ${at(0.5)} ms, p99 ${at(0.99)} ms, the longest ${at(1)} ms, ${later} retries, load ${loadavg()[0]?.toFixed(0)}`;
  });
  check("the load causes no block, signature, quarantine or discarded server", [loaded], async () => {
    const { hosts, signatures } = await screening(place);
    const quarantine = await quarantineList(place);
    const discarded = await discards(place);
    assert.deepEqual({ hosts, signatures, quarantine, discarded }, NOBODY);
    return (await incidents(place)).map(({ title }) => title).join("; ") || "no incident";
  });
}

/** @param {Caller} caller */
async function sumOfCounts(caller) {
  const looks = Array.from({ length: COUNTERS }, (_, index) =>
    callUntilAnswered(caller, "look", { counter: index + 1 }, { deadlineMs: ANSWERED_MS }),
  );
  return (await Promise.all(looks)).reduce((sum, { json }) => sum + json.count, 0);
}

const NOBODY = { hosts: [], signatures: [], quarantine: [], discarded: [] };

/**
 * Titles of the incidents about servers that were discarded.
 * @param {Place} place
 * @returns {Promise<string[]>}
 */
const discards = async (place) =>
  (await incidents(place)).map(({ title }) => title).filter((title) => / was discarded/.test(title));

/**
 * @param {Place} place
 * @param {Caller} caller
 */
export function checkStoppedServer(place, caller) {
  check("a frozen execution server is replaced and its requests are answered", async () => {
    const holder = await until("a holder of the leases", FOUND_MS, async () =>
      serversOf(await clusterStatus(place)).find(
        ({ component, role, pid, state }) =>
          component === "execution-server" && role === "lease holder" && pid !== null && state === "up",
      ),
    );
    const pid = /** @type {number} */ (holder.pid);
    process.kill(pid, "SIGSTOP");
    const stoppedAt = performance.now();
    const replies = await Promise.all(
      Array.from({ length: 20 }, (_, index) =>
        callUntilAnswered(caller, "add", { counter: 300 + index, amount: 1 }, { deadlineMs: ANSWERED_MS }),
      ),
    );
    for (const reply of replies) assert.equal(reply.status, 200, reply.text);
    const answeredMs = performance.now() - stoppedAt;
    await until(`pid ${pid} gone and ${holder.name} replaced`, FOUND_MS, async () => {
      const now = serversOf(await clusterStatus(place)).find(({ name }) => name === holder.name);
      return !isAlive(pid) && now?.state === "up" && now.pid !== null && now.pid !== pid ? true : undefined;
    });
    assert.equal((await discards(place)).length, 1);
    return `all answered after ${answeredMs.toFixed(0)} ms`;
  });
}

/**
 * @param {Place} place
 * @param {Caller} caller
 */
export function checkTrueLoop(place, caller) {
  check("an endless loop is quarantined while other requests are answered", async () => {
    const looping = await newCaller(place, caller, "loops");
    const startedAt = performance.now();
    const spin = callUntilAnswered(looping, "spin", { counter: 399 }, { deadlineMs: FOUND_MS });
    const others = await Promise.all(
      Array.from({ length: 20 }, (_, index) =>
        callUntilAnswered(caller, "add", { counter: 300 + index, amount: 1 }, { deadlineMs: ANSWERED_MS }),
      ),
    );
    for (const reply of others) assert.equal(reply.status, 200, reply.text);
    const reply = await spin;
    const foundMs = performance.now() - startedAt;
    assert.equal(reply.status, 403, reply.text);
    // The regulator answers its client without waiting for the manager's database.
    const quarantine = await until("an entry in the manager's list", FOUND_MS, async () => {
      const entries = await quarantineList(place);
      return entries.length > 0 ? entries : undefined;
    });
    assert.deepEqual(
      quarantine.map((/** @type {any} */ entry) => [entry.operation, entry.client]),
      [["spin", "loops"]],
    );
    return `found after ${foundMs.toFixed(0)} ms`;
  });
}

/**
 * @param {Place} place
 * @param {Caller} caller
 * @param {string} name
 * @returns {Promise<Caller>} once the regulator knows its key
 */
async function newCaller(place, { url }, name) {
  const { key } = await addClient(place, name);
  const added = { url, key };
  await until(`${name}'s key known`, KEY_KNOWN_MS, async () =>
    (await call(added, "look", { counter: 1 })).status === 401 ? undefined : true,
  );
  return added;
}
