/**
 * Vitest on a real cluster. A file starts its cluster with `useCluster` and declares checks, which run in order. Each check lists the
 * checks and steps that it needs, and each of those runs at most once. `-t NAME` therefore runs one check and only what it depends on:
 *
 *     npx vitest run -c e2e/vitest.config.ts suites/cluster -t "no balance has changed"
 *
 * The data folder and ports are E2E_DATA and E2E_PORT_BASE. Without them a file uses a temporary folder, which is kept if it fails.
 */
import { strict as assert } from "node:assert";
import { mkdirSync } from "node:fs";
import { join } from "node:path";
import { afterAll, afterEach, beforeAll, test } from "vitest";
import { closeScratch, openScratch } from "../../tooling/setup/scratch.mjs";
import { isAlive, processesOf, recordedProcesses, start, status, stop } from "./cluster.mjs";
import { closeConnections } from "./http.mjs";
import { endCommands, stopInBackground, until } from "./place.mjs";

/** @typedef {import("./place.mjs").Place} Place */
/** @typedef {import("./http.mjs").Caller} Caller */
/** @typedef {import("../support/log-in.mjs").ConsoleAccess} ConsoleAccess */
/** @typedef {() => Promise<unknown>} Need a check or a step */
/** @typedef {() => Promise<string | void>} CheckBody may return figures, which the report shows */
/**
 * The fields of `place`, `caller` and `access` can be read only while tests run, not while they are declared.
 * @typedef {object} Cluster
 * @property {Place} place
 * @property {Caller} caller
 * @property {ConsoleAccess} access
 * @property {() => Promise<{ started: any, seconds: number }>} firstStart the output and duration of `redoubt up`
 */

// Vitest sets these, and the product must not inherit them: with them the console's authentication library disables security checks.
for (const name of ["NODE_ENV", "TEST", "MODE", "DEV", "PROD", "SSR", "BASE_URL"]) delete process.env[name];

/** @type {Set<Place>} */
const openPlaces = new Set();
for (const signal of /** @type {const} */ (["SIGTERM", "SIGINT", "SIGHUP"])) {
  process.once(signal, () => {
    endCommands();
    for (const place of openPlaces) stopInBackground(place);
    process.kill(process.pid, signal);
  });
}

/** Checks whose outcome vitest has already reported. @type {Set<Need>} */
const reported = new Set();

/**
 * Work that is not a test. It runs when it is first needed or called, and later calls get the same result or error.
 * @template Value
 * @param {[body: () => Promise<Value>] | [needs: Need[], body: () => Promise<Value>]} args
 * @returns {() => Promise<Value>}
 */
export function step(...args) {
  const [needs, body] = args.length === 1 ? [[], args[0]] : args;
  /** @type {Promise<Value> | undefined} */
  let outcome;
  const run = async () => {
    for (const need of needs) await need();
    return body();
  };
  return () => {
    outcome ??= run();
    return outcome;
  };
}

/**
 * Declares a test that other checks can need. They fail if it fails.
 * @param {string} name
 * @param {[body: CheckBody] | [needs: Need[], body: CheckBody]} args
 * @returns {Need}
 */
export function check(name, ...args) {
  const run = step(...args);
  const needed = () =>
    run().catch((cause) => {
      throw new Error(`The prerequisite "${name}" failed`, { cause });
    });
  test(name, async ({ annotate }) => {
    const figures = await run().finally(() => reported.add(needed));
    if (typeof figures === "string") await annotate(figures);
  });
  return needed;
}

/**
 * Needs these checks to have run, but not to have passed: data loss is worth checking even after a failover that was too slow.
 * @param {Need[]} checks
 */
export const after = (checks) =>
  step(async () => {
    for (const earlier of checks) if (!reported.has(earlier)) await earlier();
  });

/**
 * An object to fill in later. Reading a field too early throws, so `vitest list` finds the mistake without starting a cluster.
 * @param {string[]} fields
 * @returns {any}
 */
function unfilled(...fields) {
  const object = {};
  for (const field of fields)
    Object.defineProperty(object, field, {
      enumerable: true,
      configurable: true,
      get: () => assert.fail(`"${field}" is not known yet: read it inside a check, a step or a hook`),
      set: (value) => Object.defineProperty(object, field, { value, writable: true }),
    });
  return object;
}

/**
 * A data folder and a block of ports for the enclosing file or `describe`. A cluster that still runs there at the end is stopped.
 * @param {string} [subfolder] for a file that uses several clusters one after another
 * @returns {Place}
 */
export function usePlace(subfolder = "") {
  /** @type {Place} */
  const place = unfilled("data", "portBase");
  /** @type {Place | undefined} */
  let temporary;
  let hasFailed = false;
  let hasRunTest = false;
  beforeAll(async () => {
    const { E2E_DATA, E2E_PORT_BASE } = process.env;
    const root = E2E_DATA ? { data: E2E_DATA, portBase: Number(E2E_PORT_BASE) } : await openScratch("e2e");
    if (!E2E_DATA) temporary = root;
    assert.ok(Number.isInteger(root.portBase), "E2E_DATA is set, so E2E_PORT_BASE must be a port number");
    Object.assign(place, { data: join(root.data, subfolder), portBase: root.portBase });
    // PostgreSQL may run as another user, who needs access to the folder.
    mkdirSync(place.data, { recursive: true, mode: 0o755 });
    // Set only now, because `processesOf` counts every process that was started with this REDOUBT_DATA as part of the cluster.
    Object.assign(process.env, { REDOUBT_DATA: root.data, REDOUBT_PORT_BASE: String(root.portBase) });
    openPlaces.add(place);
  });
  afterEach(({ task }) => {
    hasRunTest = true;
    hasFailed ||= task.result?.state === "fail";
  });
  afterAll(async () => {
    if (!openPlaces.has(place)) return;
    closeConnections();
    await stop(place);
    openPlaces.delete(place);
    if (temporary === undefined) return;
    const keepFolder = hasFailed || !hasRunTest;
    await closeScratch(temporary, { keepFolder });
    if (keepFolder) process.stderr.write(`data and logs kept in ${temporary.data}\n`);
  });
  return place;
}

/**
 * Starts a cluster before the tests of the enclosing file or `describe`, and stops it after them.
 * @param {string[] | (() => Promise<string[]>)} [flags] of `redoubt up`
 * @param {string} [subfolder] see `usePlace`
 * @returns {Cluster}
 */
export function useCluster(flags = [], subfolder = "") {
  const place = usePlace(subfolder);
  const caller = unfilled("url", "key");
  const access = unfilled("url", "email", "password");
  const firstStart = step(async () => start(place, Array.isArray(flags) ? flags : await flags()));
  beforeAll(async () => {
    const { started } = await firstStart();
    Object.assign(caller, started.client);
    Object.assign(access, started.console);
  });
  return { place, caller, access, firstStart };
}

/** @param {Cluster} cluster */
export const checkFirstStart = ({ firstStart }) =>
  check("the cluster starts in an empty folder", async () => {
    const { started, seconds } = await firstStart();
    assert.deepEqual(Object.keys(started).sort(), ["client", "console", "data"]);
    assert.equal(typeof started.console.password, "string");
    return `ready after ${seconds.toFixed(1)} s`;
  });

/** @param {Cluster} cluster */
export const checkShutdown = ({ place }) =>
  check("redoubt down leaves no process running", async () => {
    const listed = (await status(place)).processes.map((/** @type {{ pid: number }} */ { pid }) => pid);
    const pids = [...new Set([...listed, ...recordedProcesses(place).map(({ pid }) => pid), ...processesOf(place)])];
    const { code, seconds } = await stop(place);
    assert.equal(code, 0);
    await until("no process left", 5_000, async () => {
      const left = [...pids.filter(isAlive), ...processesOf(place)];
      if (left.length > 0) throw new Error(`left: ${[...new Set(left)].join(", ")}`);
      return true;
    });
    return `${pids.length} processes stopped in ${seconds.toFixed(1)} s`;
  });

/**
 * A count that an environment variable may override.
 * @param {string} variable
 * @param {number} fallback
 */
export function countFrom(variable, fallback) {
  const count = Number(process.env[variable] ?? fallback);
  assert.ok(Number.isInteger(count) && count > 0, `${variable} must be a positive integer`);
  return count;
}
