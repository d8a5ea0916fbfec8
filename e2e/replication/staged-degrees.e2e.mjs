/**
 * A change gets stuck and continues. Regulators go from 2 to 1 after a failover, under clients that never retry. Replicas and masters go
 * from 3 to 7 and back.
 */
import { strict as assert } from "node:assert";
import { existsSync } from "node:fs";
import { ask, poll, soon } from "../torture/administration.mjs";
import { check, useCluster } from "../cluster/harness.mjs";
import { call, callUntilAnswered } from "../cluster/http.mjs";
import { pause, redoubtJson } from "../cluster/place.mjs";
import { clusterStatus, incidents } from "../cluster/scenes.mjs";

/** @typedef {import("../cluster/place.mjs").Place} Place */
/** @typedef {import("../cluster/http.mjs").Caller} Caller */

const LIMIT_MS = 60_000;
const CHANGE_LIMIT_MS = 240_000;
const CALLERS = 8;
const BETWEEN_CALLS_MS = 20;

/** @param {Place} place @param {string} component @param {number} count */
const change = (place, component, count) =>
  redoubtJson(place, ["degree", "apply", component, "--count", String(count)], { limitMs: CHANGE_LIMIT_MS });

/** @param {number} customer */
const deposit = (customer) => ({ customer, account: "checking", amount: 1 });

/**
 * The outcome of every request that was sent during the work.
 * @param {Caller} caller
 * @param {() => Promise<unknown>} work
 */
async function outcomesDuring(caller, work) {
  /** @type {(number | string)[]} */
  const outcomes = [];
  let isDone = false;
  const callers = Array.from({ length: CALLERS }, async (_, index) => {
    while (!isDone) {
      outcomes.push(await call(caller, "deposit", deposit(500 + index)).then(({ status }) => status, String));
      await pause(BETWEEN_CALLS_MS);
    }
  });
  await work().finally(() => {
    isDone = true;
  });
  await Promise.all(callers);
  return outcomes;
}

/** @param {Place} place @param {Caller} caller */
async function removePrimaryRegulator(place, caller) {
  const regulators = async () =>
    (await poll(place)).servers.filter(({ component }) => component === "traffic-regulator");
  await change(place, "traffic-regulator", 2);
  await redoubtJson(place, ["server", "stop", "traffic-regulator-1", "--kill", "--force"]);
  const isFailedOver = async () =>
    (await regulators()).some(({ name, role }) => name === "traffic-regulator-2" && role === "primary");
  await soon("the failover", LIMIT_MS, async () => (await isFailedOver()) || undefined);
  await redoubtJson(place, ["server", "start", "traffic-regulator-1"]);
  await soon("the backup is up", LIMIT_MS, async () => (await poll(place)).short.length === 0 || undefined);
  await callUntilAnswered(caller, "deposit", deposit(500));
  const outcomes = await outcomesDuring(caller, () => change(place, "traffic-regulator", 1));
  assert.deepEqual(
    outcomes.filter((outcome) => outcome !== 200),
    [],
  );
  assert.deepEqual(
    (await regulators()).map(({ name, role }) => `${name} ${role}`),
    ["traffic-regulator-1 primary"],
  );
  return `${outcomes.length} requests, none failed`;
}

/** @param {Place} place @param {Caller} caller @param {string} component @param {string} title */
async function growAndShrink(place, caller, component, title) {
  assert.deepEqual((await change(place, component, 7)).value, { component, wanted: 7, live: 7 });
  assert.equal((await callUntilAnswered(caller, "deposit", deposit(500))).status, 200);
  const { entries } = await ask(place, "audit.list", { limit: 1, action: "degrees" });
  assert.deepEqual([entries[0].summary, entries[0].outcome], [`${title} 3 → 7`, "succeeded"]);
  /** @returns {Promise<{ name: string, pid: number }[]>} */
  const addedDatabases = async () =>
    (await poll(place)).processes.filter(({ name }) => /^postgres-master-[4-7]$/.test(name));
  const databases = await soon("the databases of the new masters", LIMIT_MS, async () => {
    const found = await addedDatabases();
    return component !== "state-master" || found.length === 4 ? found : undefined;
  });
  await change(place, component, 3);
  assert.equal((await callUntilAnswered(caller, "deposit", deposit(500))).status, 200);
  await soon(
    "the databases of removed masters stop",
    LIMIT_MS,
    async () => databases.every(({ pid }) => !isRunning(pid)) || undefined,
  );
}

/** A process that has exited keeps its number until its parent collects it, but not its executable. @param {number} pid */
const isRunning = (pid) => existsSync(`/proc/${pid}/exe`);

/** @param {Place} place */
async function changeBesideStoppedServer(place) {
  const stuck = async () => (await incidents(place)).find((/** @type {any} */ { title }) => title.includes("is stuck"));
  // While a server is stopped the change cannot finish, however quickly the new one starts.
  await redoubtJson(place, ["server", "stop", "execution-server-2"]);
  const changed = change(place, "execution-server", 4);
  const { title } = await soon("the incident", LIMIT_MS, stuck);
  assert.equal(title, "Scaling execution servers from 3 to 4 is stuck on execution-server-2");
  const [{ detail, isStuck }] = (await clusterStatus(place)).actions;
  assert.match(detail, /^3 of 4 up; waiting for execution-server-2, which was stopped by \w/);
  assert.equal(isStuck, true);
  await redoubtJson(place, ["server", "start", "execution-server-2"]);
  await changed;
  await soon("the incident closes", LIMIT_MS, async () => (await stuck()).closedAt ?? undefined);
  await change(place, "execution-server", 3);
}

const { place, caller } = useCluster();

check("a change that waits for a stopped server names it, and has an incident until it continues", () =>
  changeBesideStoppedServer(place),
);

check("no request fails when regulators shrink from 2 to 1 after a failover", () =>
  removePrimaryRegulator(place, caller),
);
check("replicas grow from 3 to 7 and shrink back", () => growAndShrink(place, caller, "state-replica", "Replicas"));
check("masters grow from 3 to 7 and shrink back, and their databases stop", () =>
  growAndShrink(place, caller, "state-master", "Masters"),
);
