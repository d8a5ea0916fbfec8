/**
 * The service continues while the tolerated number of state replicas and masters is down. With one more down, clients promptly get 503
 * with Retry-After. The service resumes when the servers return, and no acknowledged write is lost or duplicated. Each number of
 * tolerated faults in E2E_FAULTS (default 1,2) gets its own cluster.
 */
import { strict as assert } from "node:assert";
import { randomUUID } from "node:crypto";
import { describe } from "vitest";
import { poll, soon } from "../torture/administration.mjs";
import { after, check, useCluster } from "../cluster/harness.mjs";
import { useRecordedLoad } from "../load/recorded-load.mjs";
import { call } from "../cluster/http.mjs";
import { redoubtJson } from "../cluster/place.mjs";

/** @typedef {import("../cluster/place.mjs").Place} Place */
/** @typedef {import("../cluster/http.mjs").Caller} Caller */
/** @typedef {{ place: Place, caller: Caller, load: import("../load/closed-loop.mjs").Load, faults: number }} Run */

const CUSTOMERS = { first: 401, last: 440 };
/** The client API promises an answer within this time. */
const CLIENT_DEADLINE_MS = 10_000;
const GOES_ON_ANSWERS = 100;
const RESUMED_LIMIT_MS = 30_000;
const IN_SYNC_TIMEOUT_MS = 60_000;

/** @param {Place} place @param {string} component */
async function serversOf(place, component) {
  const { servers } = await poll(place);
  return servers.filter((server) => server.component === component);
}

/** @param {Place} place @param {string[]} names */
const kill = (place, names) =>
  Promise.all(names.map((name) => redoubtJson(place, ["server", "stop", name, "--kill", "--force"])));

/** @param {Place} place @param {string[]} names */
const startAgain = (place, names) => Promise.all(names.map((name) => redoubtJson(place, ["server", "start", name])));

/** @param {Caller} caller */
const deposit = (caller) =>
  call(caller, "deposit", { customer: CUSTOMERS.first, account: "savings", amount: 1 }, randomUUID());

/**
 * Kills one server more than is tolerated, then restarts some.
 * @param {Run} run
 * @param {string} role of the one
 * @param {import("../cluster/harness.mjs").Need[]} needs
 * @param {() => { name: string, back: string[] }} choose the server to kill, and those to restart
 */
function checkBelowQuorum({ place, caller, load }, role, needs, choose) {
  const refused = check(`with one more ${role} down, clients get 503 with Retry-After in time`, needs, async () => {
    await kill(place, [choose().name]);
    const startedAtMs = performance.now();
    // A request sent at this moment must also get 503 before its deadline, not 504.
    let reply = await deposit(caller);
    while (reply.status === 200) reply = await deposit(caller);
    const ms = Math.round(performance.now() - startedAtMs);
    assert.equal(reply.status, 503, reply.text);
    assert.match(reply.text, /below-quorum/);
    assert.ok(Number(reply.headers["retry-after"]) > 0, "Retry-After");
    assert.ok(ms < CLIENT_DEADLINE_MS, `${ms} ms`);
    const againAtMs = performance.now();
    const again = await deposit(caller);
    assert.equal(again.status, 503, again.text);
    return `after ${ms} ms, then in ${Math.round(performance.now() - againAtMs)} ms`;
  });
  return check(`the service resumes when a quorum of ${role}s is back`, [...needs, after([refused])], async () => {
    const startedAtMs = performance.now();
    await startAgain(place, choose().back);
    await load.answers(GOES_ON_ANSWERS / 5, RESUMED_LIMIT_MS);
    const ms = Math.round(performance.now() - startedAtMs);
    return `${GOES_ON_ANSWERS / 5} answers ${ms} ms after the order to start`;
  });
}

/** @param {Run} run */
function checkTolerance(run) {
  const { place, load, faults } = run;
  /** @type {string[]} */
  let replicas = [];
  /** @type {string[]} */
  let masters = [];
  const killed = check("the service continues with the tolerated number of replicas and masters down", async () => {
    replicas = (await serversOf(place, "state-replica")).map(({ name }) => name);
    // The primary is among the killed, so that its successor is elected by the smallest possible quorum.
    masters = (await serversOf(place, "state-master"))
      .sort((left, right) => Number(right.role === "primary") - Number(left.role === "primary"))
      .map(({ name }) => name);
    const down = [...replicas.slice(0, faults), ...masters.slice(0, faults)];
    assert.equal(replicas.length, 2 * faults + 1);
    assert.equal(masters.length, 2 * faults + 1);
    load.startGap();
    await kill(place, down);
    await load.answers(GOES_ON_ANSWERS, RESUMED_LIMIT_MS);
    const { servers } = await poll(place);
    for (const name of down) assert.equal(servers.find((server) => server.name === name)?.pid, null, name);
    return `without ${down.join(", ")}; writes paused for at most ${Math.round(load.longestGapMs)} ms`;
  });
  const masterBack = checkBelowQuorum(run, "master", [killed], () => ({
    name: masters[faults],
    back: [masters[faults]],
  }));
  // A change that only the surviving replicas hold can be neither committed nor aborted until enough of the others have reported.
  const replicasBack = checkBelowQuorum(run, "replica", [killed], () => ({
    name: replicas[faults],
    back: replicas.slice(0, faults + 1),
  }));
  const allBack = check("all servers come back", [killed, after([replicasBack])], async () => {
    await startAgain(place, masters.slice(0, faults));
    await soon("live = wanted", IN_SYNC_TIMEOUT_MS, async () =>
      (await poll(place)).short.length === 0 ? true : undefined,
    );
  });
  return [masterBack, allBack];
}

for (const faults of (process.env.E2E_FAULTS ?? "1,2").split(",").map(Number)) {
  assert.ok([1, 2].includes(faults), "E2E_FAULTS must be 1, 2 or 1,2");
  describe(`t = f = ${faults}`, () => {
    const degree = 2 * faults + 1;
    const flags = ["--degree", `state-replica=${degree}`, "--degree", `state-master=${degree}`];
    const cluster = useCluster(flags, `faults-${faults}`);
    const options = { first: CUSTOMERS.first + 1, last: CUSTOMERS.last, callers: 8, ratePerSecond: 40 };
    const { load, checkHistory } = useRecordedLoad(cluster, options);
    checkHistory(checkTolerance({ place: cluster.place, caller: cluster.caller, load, faults }));
  });
}
