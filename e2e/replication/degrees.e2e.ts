/**
 * The service continues while the tolerated number of state replicas and masters is down. With one more down, clients promptly get 503
 * with Retry-After. The service resumes when the servers return, and no acknowledged write is lost or duplicated. Each number of
 * tolerated faults in E2E_FAULTS (default 1,2) gets its own cluster.
 */
import { strict as assert } from "node:assert";
import { randomUUID } from "node:crypto";
import { describe, expect } from "vitest";
import { call, type Caller } from "../harness/http.ts";
import type { LocalCluster } from "../harness/local-cluster.ts";
import { after, check, type Need, useCluster } from "../harness/suite.ts";
import type { Load } from "../load/closed-loop.ts";
import { useRecordedLoad } from "../load/recorded-load.ts";

type Run = { cluster: LocalCluster; caller: Caller; load: Load; faults: number };

const CUSTOMERS = { first: 401, last: 440 };
/** The client API promises an answer within this time. */
const CLIENT_DEADLINE_MS = 10_000;
const GOES_ON_ANSWERS = 100;
const RESUMED_LIMIT_MS = 30_000;
const IN_SYNC_TIMEOUT_MS = 60_000;

const kill = (cluster: LocalCluster, names: string[]) =>
  Promise.all(names.map((name) => cluster.redoubt("server", "stop", name, "--kill", "--force")));

const startAgain = (cluster: LocalCluster, names: string[]) =>
  Promise.all(names.map((name) => cluster.redoubt("server", "start", name)));

const deposit = (caller: Caller) =>
  call(caller, "deposit", { customer: CUSTOMERS.first, account: "savings", amount: 1 }, randomUUID());

/**
 * Kills one server more than is tolerated, then restarts some.
 * @param role of the one
 * @param choose the server to kill, and those to restart
 */
function checkBelowQuorum(
  { cluster, caller, load }: Run,
  role: string,
  needs: Need[],
  choose: () => { name: string; back: string[] },
) {
  const refused = check(`with one more ${role} down, clients get 503 with Retry-After in time`, needs, async () => {
    await kill(cluster, [choose().name]);
    const startedAtMs = performance.now();
    // A request sent at this moment must also get 503 before its deadline, not 504.
    let reply = await deposit(caller);
    while (reply.status === 200) reply = await deposit(caller);
    const ms = Math.round(performance.now() - startedAtMs);
    expect(reply.status, reply.text).toBe(503);
    expect(reply.text).toMatch(/below-quorum/);
    assert.ok(Number(reply.headers["retry-after"]) > 0, "Retry-After");
    assert.ok(ms < CLIENT_DEADLINE_MS, `${ms} ms`);
    const againAtMs = performance.now();
    const again = await deposit(caller);
    expect(again.status, again.text).toBe(503);
    return `after ${ms} ms, then in ${Math.round(performance.now() - againAtMs)} ms`;
  });
  return check(`the service resumes when a quorum of ${role}s is back`, [...needs, after([refused])], async () => {
    const startedAtMs = performance.now();
    await startAgain(cluster, choose().back);
    await load.answers(GOES_ON_ANSWERS / 5, RESUMED_LIMIT_MS);
    const ms = Math.round(performance.now() - startedAtMs);
    return `${GOES_ON_ANSWERS / 5} answers ${ms} ms after the order to start`;
  });
}

function checkTolerance(run: Run) {
  const { cluster, load, faults } = run;
  let replicas: string[] = [];
  let masters: string[] = [];
  const killed = check("the service continues with the tolerated number of replicas and masters down", async () => {
    replicas = (await cluster.servers("state-replica")).map(({ name }) => name);
    // The primary is among the killed, so that its successor is elected by the smallest possible quorum.
    masters = (await cluster.servers("state-master"))
      .sort((left, right) => Number(right.role === "primary") - Number(left.role === "primary"))
      .map(({ name }) => name);
    const down = [...replicas.slice(0, faults), ...masters.slice(0, faults)];
    expect(replicas.length).toBe(2 * faults + 1);
    expect(masters.length).toBe(2 * faults + 1);
    load.startGap();
    await kill(cluster, down);
    await load.answers(GOES_ON_ANSWERS, RESUMED_LIMIT_MS);
    const { servers } = await cluster.status();
    for (const name of down) expect(servers.find((server) => server.name === name)?.pid, name).toBe(null);
    return `without ${down.join(", ")}; writes paused for at most ${Math.round(load.longestGapMs)} ms`;
  });
  const masterBack = checkBelowQuorum(run, "master", [killed], () => ({
    name: String(masters[faults]),
    back: masters.slice(faults, faults + 1),
  }));
  // A change that only the surviving replicas hold can be neither committed nor aborted until enough of the others have reported.
  const replicasBack = checkBelowQuorum(run, "replica", [killed], () => ({
    name: String(replicas[faults]),
    back: replicas.slice(0, faults + 1),
  }));
  const allBack = check("all servers come back", [killed, after([replicasBack])], async () => {
    await startAgain(cluster, masters.slice(0, faults));
    await cluster.complete(IN_SYNC_TIMEOUT_MS);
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
    checkHistory(checkTolerance({ cluster, caller: cluster.caller, load, faults }));
  });
}
