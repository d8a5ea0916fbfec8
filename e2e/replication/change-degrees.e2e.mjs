/**
 * State replicas and masters go from three to five and back under load; regulators and managers go from one to three and back. The new
 * number of faults is tolerated, unaffected servers keep their processes, a change survives a crash of the manager, and no write is lost
 * or duplicated.
 */
import { strict as assert } from "node:assert";
import { ask, poll, order, soon } from "../torture/administration.mjs";
import { check, useCluster } from "../cluster/harness.mjs";
import { useRecordedLoad } from "../load/recorded-load.mjs";
import { redoubtJson } from "../cluster/place.mjs";

/** @typedef {import("../cluster/place.mjs").Place} Place */
/** @typedef {{ place: Place, load: import("../load/closed-loop.mjs").Load }} Run */

const CUSTOMERS = { first: 401, last: 440 };
const ANSWERS = 50;
const SERVED_LIMIT_MS = 60_000;
const CHANGE_LIMIT_MS = 240_000;

/** @param {Place} place @param {string} component @returns {Promise<Record<string, number | null>>} */
async function pidsOf(place, component) {
  const { servers } = await poll(place);
  return Object.fromEntries(servers.filter((each) => each.component === component).map(({ name, pid }) => [name, pid]));
}

/** @param {Place} place @param {string} component @param {number} count */
const change = (place, component, count) =>
  redoubtJson(place, ["degree", "apply", component, "--count", String(count)], { limitMs: CHANGE_LIMIT_MS });

/** @param {Place} place */
const allBack = (place) =>
  soon("live = wanted", SERVED_LIMIT_MS, async () => ((await poll(place)).short.length === 0 ? true : undefined));

/** @param {Run} run @param {string} component */
function checkGrowth({ place, load }, component) {
  const grown = check(`${component}: growing from 3 to 5 keeps the first three processes`, async () => {
    const before = await pidsOf(place, component);
    const startedAtMs = performance.now();
    load.startGap();
    await change(place, component, 5);
    const after = await pidsOf(place, component);
    assert.equal(Object.keys(after).length, 5);
    for (const [name, pid] of Object.entries(before)) assert.equal(after[name], pid, name);
    return `in ${((performance.now() - startedAtMs) / 1000).toFixed(1)} s; no write answered for at most ${Math.round(load.longestGapMs)} ms`;
  });
  const tolerated = check(
    `${component}: the service continues with two of five down, including the leader`,
    [grown],
    async () => {
      const { servers } = await poll(place);
      const group = servers.filter((server) => server.component === component);
      group.sort((left, right) => Number(right.role === "primary") - Number(left.role === "primary"));
      const away = group.slice(0, 2).map(({ name }) => name);
      load.startGap();
      for (const name of away) await redoubtJson(place, ["server", "stop", name, "--kill", "--force"]);
      await load.answers(ANSWERS, SERVED_LIMIT_MS);
      const dead = away.filter((name) => Number(name.slice(-1)) <= 3).sort();
      if (dead.length > 0) {
        const { value } = await redoubtJson(place, ["degree", "plan", component, "--count", "3"]);
        assert.match(value.blockers[0]?.sentence, new RegExp(`${dead.join(", ")} (is|are) down: without`));
        await assert.rejects(
          order(place, "degrees.applyPlan", { planId: value.planId, version: value.version }),
          /(is|are) down: without/,
        );
      }
      for (const name of away) await redoubtJson(place, ["server", "start", name]);
      await allBack(place);
      return `without ${away.join(", ")}; no write answered for at most ${Math.round(load.longestGapMs)} ms`;
    },
  );
  return { grown, tolerated };
}

/** @param {Run} run @param {string} component @param {import("../cluster/harness.mjs").Need} grown @param {boolean} isManagerKilled */
function checkReduction({ place, load }, component, grown, isManagerKilled) {
  const also = isManagerKilled ? " while the manager is killed" : "";
  return check(`${component}: shrinking from 5 to 3${also} keeps the remaining processes`, [grown], async () => {
    const before = await pidsOf(place, component);
    load.startGap();
    const changed = change(place, component, 3);
    // It is awaited below, maybe after something else has failed.
    changed.catch(() => undefined);
    if (isManagerKilled) {
      await soon("the change is under way", SERVED_LIMIT_MS, async () => {
        const degrees = await ask(place, "degrees.list");
        const degree = degrees.find((/** @type {{ component: string }} */ each) => each.component === component);
        return degree?.change?.state === "running" ? true : undefined;
      });
      const { servers } = await poll(place);
      process.kill(Number(servers.find((server) => server.component === "configuration-manager")?.pid), "SIGKILL");
    }
    await changed;
    const after = await pidsOf(place, component);
    assert.deepEqual(
      Object.keys(after).sort(),
      [1, 2, 3].map((number) => `${component}-${number}`),
    );
    for (const [name, pid] of Object.entries(after)) assert.equal(pid, before[name], name);
    await load.answers(ANSWERS, SERVED_LIMIT_MS);
    return `no write answered for at most ${Math.round(load.longestGapMs)} ms`;
  });
}

/** @param {Run} run @param {string} component one with a primary and backups */
const checkBackups = ({ place, load }, component) =>
  check(`${component}: growing from 1 to 3 and back, one at a time`, async () => {
    load.startGap();
    for (const count of [2, 3, 2, 1]) {
      const { value } = await change(place, component, count);
      assert.deepEqual(value, { component, wanted: count, live: count });
    }
    await load.answers(ANSWERS, SERVED_LIMIT_MS);
    assert.equal(Object.keys(await pidsOf(place, component)).length, 1);
    return `no write answered for at most ${Math.round(load.longestGapMs)} ms`;
  });

const cluster = useCluster();
const { load, checkHistory } = useRecordedLoad(cluster, { ...CUSTOMERS, callers: 8, ratePerSecond: 50 });
const run = { place: cluster.place, load };

const replicas = checkGrowth(run, "state-replica");
const masters = checkGrowth(run, "state-master");
const changes = [
  checkReduction(run, "state-replica", replicas.grown, true),
  checkReduction(run, "state-master", masters.grown, false),
  checkBackups(run, "traffic-regulator"),
  checkBackups(run, "configuration-manager"),
];
checkHistory([replicas.tolerated, masters.tolerated, ...changes]);
