/**
 * Regulators from 2 to 1 after a failover, under clients that never retry; replicas and masters from 3 to 7 and back.
 * Called with `--data <empty folder> --port-base <number> [--json]`; ends with one line of JSON.
 */
import { strict as assert } from "node:assert";
import { existsSync, mkdirSync } from "node:fs";
import { parseArgs } from "node:util";
import { ask, look, soon } from "../torture/administration.mjs";
import { Checks } from "./checks.mjs";
import { start, stop } from "./cluster.mjs";
import { call, callUntilAnswered, closeConnections } from "./http.mjs";
import { endCommands, pause, redoubtJson } from "./place.mjs";

/** @typedef {import("./place.mjs").Place} Place */
/** @typedef {import("./http.mjs").Caller} Caller */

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
    (await look(place)).servers.filter(({ component }) => component === "traffic-regulator");
  await change(place, "traffic-regulator", 2);
  await redoubtJson(place, ["server", "stop", "traffic-regulator-1", "--kill", "--force"]);
  const isFailedOver = async () =>
    (await regulators()).some(({ name, role }) => name === "traffic-regulator-2" && role === "primary");
  await soon("the failover", LIMIT_MS, async () => (await isFailedOver()) || undefined);
  await redoubtJson(place, ["server", "start", "traffic-regulator-1"]);
  await soon("the backup is up", LIMIT_MS, async () => (await look(place)).short.length === 0 || undefined);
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
    (await look(place)).processes.filter(({ name }) => /^postgres-master-[4-7]$/.test(name));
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

const { values } = parseArgs({
  options: { data: { type: "string" }, "port-base": { type: "string" }, json: { type: "boolean" } },
});
const portBase = Number(values["port-base"] ?? process.env.REDOUBT_PORT_BASE);
const data = values.data ?? process.env.REDOUBT_DATA;
if (data === undefined || !Number.isInteger(portBase)) {
  process.stderr.write("expected --data <empty folder> --port-base <number> [--json]\n");
  process.exit(2);
}
const place = { data, portBase };
for (const signal of /** @type {const} */ (["SIGTERM", "SIGINT", "SIGHUP"])) {
  process.once(signal, () => {
    endCommands();
    void stop(place).finally(() => process.exit(1));
  });
}
const checks = new Checks();
mkdirSync(data, { recursive: true, mode: 0o755 });
try {
  const { client } = (await start(place, [])).started;
  await checks.check("regulators 2 → 1 after a failover: no request fails", () =>
    removePrimaryRegulator(place, client),
  );
  await checks.check("replicas 3 → 7 → 3", () => growAndShrink(place, client, "state-replica", "Replicas"));
  await checks.check("masters 3 → 7 → 3, and their databases stop", () =>
    growAndShrink(place, client, "state-master", "Masters"),
  );
} catch (error) {
  await checks.check("the run itself", () => Promise.reject(error));
} finally {
  await stop(place);
}
closeConnections();
process.exitCode = checks.conclude({});
