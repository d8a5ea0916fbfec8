/**
 * Disk faults under load. Corrupt bytes on a replica are found and repaired before they are served. Then a replica loses its journal
 * while a master loses its journal and database; both are rebuilt from their peers and rejoin.
 */
import { strict as assert } from "node:assert";
import { existsSync, readFileSync, rmSync } from "node:fs";
import { join } from "node:path";
import { beforeAll } from "vitest";
import { ask, poll, soon } from "../torture/administration.mjs";
import { checkMasters } from "../service/state-checks.mjs";
import { recordedProcesses } from "../cluster/cluster.mjs";
import { after, check, checkFirstStart, checkShutdown, useCluster } from "../cluster/harness.mjs";
import { useRecordedLoad } from "../load/recorded-load.mjs";
import { redoubtJson } from "../cluster/place.mjs";

/** @typedef {import("../cluster/place.mjs").Place} Place */

const CUSTOMERS = { first: 451, last: 500 };
const OBJECT = `account/${CUSTOMERS.first + 3}`;
const SCRUB_PERIOD_MS = 5_000;
const REPAIRED_LIMIT_MS = 10_000;
const REBUILT_LIMIT_MS = 60_000;
const LOADED_LIMIT_MS = 30_000;

/**
 * @param {Place} place
 */
function checkCorruption(place) {
  const repaired = check("corrupt bytes on a replica are repaired within one scrub period", async () => {
    const [replica] = (await poll(place)).servers.filter(({ component }) => component === "state-replica");
    const server = /** @type {string} */ (replica?.name);
    const { value } = await redoubtJson(place, ["state", "corrupt", "--server", server, "--object", OBJECT]);
    const startedAtMs = performance.now();
    const seen = await soon("found and repaired", REPAIRED_LIMIT_MS, async () => {
      const { events } = await ask(place, "cluster.events", { limit: 500 });
      const own = events.filter(
        (/** @type {any} */ { kind, record }) => kind === "storage.damage" && record === value.record,
      );
      const states = own.map((/** @type {any} */ { state }) => state);
      return states.includes("found") && states.includes("repaired") ? own : undefined;
    });
    const ms = Math.round(performance.now() - startedAtMs);
    assert.ok(
      seen.every((/** @type {any} */ event) => event.server === server),
      JSON.stringify(seen),
    );
    return `record ${value.record} of ${server}, ${value.bytes} bytes, after ${ms} ms`;
  });
  return check("every replica then has the same C1 for every version", [repaired], async () => {
    await soon("equal C1", REPAIRED_LIMIT_MS, async () => {
      const { versions } = await ask(place, "state.show", { object: OBJECT, limit: 200 });
      for (const { number, status, c1, replicas } of versions) {
        if (status !== "verified") continue;
        assert.equal(replicas.length, 3, `version ${number}`);
        for (const held of replicas) assert.equal(held.c1, c1, `version ${number} at ${held.server}`);
      }
      return true;
    });
  });
}

/**
 * Removes a server's data folder and the location that it points to: under root, databases are stored elsewhere.
 * @param {string} folder
 */
function wipe(folder) {
  assert.ok(existsSync(folder), `${folder} is there to be wiped`);
  const location = join(folder, "location");
  if (existsSync(location)) rmSync(readFileSync(location, "utf8").trim(), { recursive: true, force: true });
  rmSync(folder, { recursive: true, force: true });
}

/** @param {Place} place */
async function wipeBoth(place) {
  const { servers } = await poll(place);
  const replica = servers.find(({ component }) => component === "state-replica");
  const master = servers.find(({ component, role }) => component === "state-master" && role === "backup");
  if (!replica || !master) throw new Error(`no replica, or no master that follows: ${JSON.stringify(servers)}`);
  const instance = master.name.replace("state-master", "master");
  await Promise.all([replica, master].map(({ name }) => redoubtJson(place, ["server", "stop", name, "--kill"])));
  const database = recordedProcesses(place).find(({ name }) => name === `postgres-${instance}`);
  if (database) process.kill(database.pid, "SIGKILL");
  await soon("its Postgres ended", REPAIRED_LIMIT_MS, async () =>
    recordedProcesses(place).some(({ name }) => name === `postgres-${instance}`) ? undefined : true,
  );
  wipe(join(place.data, "nodes", replica.node, replica.name, "journal"));
  wipe(join(place.data, "nodes", master.node, master.name, "journal"));
  wipe(join(place.data, "postgres", instance));
  await Promise.all([replica, master].map(({ name }) => redoubtJson(place, ["server", "start", name])));
  return { replica: replica.name, master: master.name };
}

/**
 * @param {Place} place
 * @param {import("../load/closed-loop.mjs").Load} load
 */
function checkRebuilt(place, load) {
  return check("a replica and a master that lost their data are rebuilt under load", async () => {
    load.startGap();
    const startedAtMs = performance.now();
    const { replica, master } = await wipeBoth(place);
    const times = { replica: 0, master: 0 };
    const rebuilt = await soon(`${replica} and ${master} rebuilt`, REBUILT_LIMIT_MS, async () => {
      const { groups } = await ask(place, "state.placement");
      const { masters } = await ask(place, "masters.status");
      const transfer = /** @type {any} */ ((await poll(place)).servers.find(({ name }) => name === replica))?.transfer;
      const isMember = groups.every((/** @type {any} */ { members }) =>
        members.some((/** @type {any} */ { server, state }) => server === replica && state === "member"),
      );
      const report = masters.find((/** @type {any} */ { server }) => server === master);
      const passedMs = Math.round(performance.now() - startedAtMs);
      if (isMember && transfer) times.replica ||= passedMs;
      if (report?.role === "follower" && report.rebuilt) times.master ||= passedMs;
      return times.replica && times.master ? { transfer, master: report.rebuilt } : undefined;
    });
    await load.answers(50, LOADED_LIMIT_MS);
    const { transfer } = rebuilt;
    return [
      `${replica} after ${times.replica} ms (${transfer.changes} changes, ${transfer.bytes} bytes in ${transfer.ms} ms)`,
      `${master} after ${times.master} ms (${rebuilt.master.stateBytes} bytes of state, ${rebuilt.master.rows} rows of ${rebuilt.master.rowBytes} bytes in ${rebuilt.master.ms} ms)`,
      `no write answered for at most ${Math.round(load.longestGapMs)} ms`,
    ].join("; ");
  });
}

const cluster = useCluster(["--setting", `scrubPeriodMs=${SCRUB_PERIOD_MS}`]);
const { place } = cluster;
const { load, checkHistory } = useRecordedLoad(cluster, { ...CUSTOMERS, callers: 8, ratePerSecond: 40 });
beforeAll(() => load.answers(200, LOADED_LIMIT_MS));

checkFirstStart(cluster);
const repaired = checkCorruption(place);
const rebuilt = checkRebuilt(place, load);
checkHistory([repaired, rebuilt]);
checkMasters(place, "after one was rebuilt", [after([rebuilt])]);
checkShutdown(cluster);
