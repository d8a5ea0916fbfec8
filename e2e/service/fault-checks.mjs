/** Processes are killed under load. Afterwards every request has its reply and the sum of balances is exact. */
import { strict as assert } from "node:assert";
import { assertAnswered, deposited, Load, repeatedCount, sumOfBalances } from "../load/bank.mjs";
import {
  isAlive,
  killAndAwaitReplacement,
  processesOf,
  recordedProcesses,
  start,
  status,
} from "../cluster/cluster.mjs";
import { after, check, step } from "../cluster/harness.mjs";
import { callUntilAnswered } from "../cluster/http.mjs";
import { until } from "../cluster/place.mjs";

/** A new process takes a few seconds of CPU time, which a small machine under load gives slowly. */
const REPLACED_LIMIT_MS = 30_000;
const RATE_PER_SECOND = 50;
const RESTART_LIMIT_SECONDS = 60;
/** The number of replies to wait for before the first kill and between kills. */
const CALM_ANSWERS = 75;
/** Customers of the load; other checks leave them alone. */
const CUSTOMERS = { first: 101, last: 260 };

/** @typedef {import("../cluster/cluster.mjs").Server} Server */

/** The servers that can be killed under load. @type {Record<string, (server: Server) => boolean>} */
export const targets = {
  "the execution server that holds the leases": ({ component, role }) =>
    component === "execution-server" && role === "lease holder",
  "a state replica": ({ component }) => component === "state-replica",
  "an acceptance test server": ({ component }) => component === "acceptance-test-server",
  "the Paxos leader": ({ component, role }) => component === "state-master" && role === "primary",
};

/** @param {import("../cluster/http.mjs").Caller} caller @param {boolean} depositsOnly */
const startLoad = (caller, depositsOnly) =>
  step(async () => {
    const before = await sumOfBalances(caller, CUSTOMERS.first, CUSTOMERS.last);
    const load = new Load(caller, { ...CUSTOMERS, ratePerSecond: RATE_PER_SECOND, depositsOnly });
    await load.answers(CALM_ANSWERS);
    return { before, load };
  });

/**
 * @param {import("../cluster/place.mjs").Place} place
 * @param {import("../cluster/http.mjs").Caller} caller
 * @param {(keyof typeof targets)[]} names
 */
export function checkKillsUnderLoad(place, caller, names) {
  const { first, last } = CUSTOMERS;
  const loaded = startLoad(caller, false);
  const kills = names.map((name) =>
    check(`kill -9 of ${name} under load: it is replaced`, async () => {
      const { load } = await loaded();
      const { name: server, seconds } = await killAndAwaitReplacement(place, targets[name], REPLACED_LIMIT_MS);
      await load.answers(CALM_ANSWERS);
      return `${server} replaced in ${seconds.toFixed(1)} s`;
    }),
  );
  const finished = step([after(kills)], async () => (await loaded()).load.finish());
  check("every request during the kills was answered correctly", async () => {
    const asked = await finished();
    assertAnswered(asked);
    return `${asked.length} requests, ${repeatedCount(asked)} repeated`;
  });
  check("the sum of balances is exact", async () => {
    const asked = await finished();
    const sum = await sumOfBalances(caller, first, last);
    assert.equal(sum, (await loaded()).before + deposited(asked));
    return `${sum} cents`;
  });
  return finished;
}

/**
 * @param {import("../cluster/place.mjs").Place} place
 * @param {import("../cluster/http.mjs").Caller} caller
 * @param {string[]} flags of the start
 */
export function checkPowerCut(place, caller, flags) {
  const { first, last } = CUSTOMERS;
  const loaded = startLoad(caller, true);
  let acknowledged = [];
  let asked = [];
  const killed = check("kill -9 of everything under load", async () => {
    const { load } = await loaded();
    const listed = (await status(place)).processes.map(({ pid }) => pid);
    const pids = [...new Set([...listed, ...recordedProcesses(place).map(({ pid }) => pid)])].filter(isAlive);
    for (const pid of pids) process.kill(pid, "SIGKILL");
    asked = await load.abandon();
    acknowledged = asked.filter(({ reply }) => reply?.status === 200);
    assert.ok(acknowledged.length > 0, "some deposits were acknowledged");
    await until("every process ended", 10_000, async () => (pids.some(isAlive) ? undefined : true));
    // Databases exit by themselves when their parent dies.
    await until("nothing left behind", 10_000, async () => (processesOf(place).length === 0 ? true : undefined)).catch(
      () => undefined,
    );
    return `${pids.length} processes, ${acknowledged.length} of ${asked.length} deposits acknowledged`;
  });
  let startSeconds = Number.POSITIVE_INFINITY;
  const restarted = check("the cluster restarts with the same client key", [killed], async () => {
    const { started, seconds } = await start(place, flags);
    startSeconds = seconds;
    assert.equal(started.client.key, caller.key);
    assert.equal(started.console.password, null);
  });
  check(`the restart takes at most ${RESTART_LIMIT_SECONDS} s`, [restarted], async () => {
    assert.ok(startSeconds <= RESTART_LIMIT_SECONDS, `${startSeconds.toFixed(1)} s`);
    return `${startSeconds.toFixed(1)} s`;
  });
  check("no acknowledged deposit is lost: each replays byte for byte", [restarted], async () => {
    for (const { key, operation, input, reply } of acknowledged) {
      const again = await callUntilAnswered(caller, operation, input, { idempotencyKey: key });
      assert.equal(again.status, 200, again.text);
      assert.equal(again.text, reply?.text, `deposit ${key}`);
      assert.equal(again.headers["idempotent-replayed"], "true", `deposit ${key}`);
    }
  });
  check("each deposit counts exactly once after all are retried", [restarted], async () => {
    const replies = await Promise.all(
      asked.map(({ key, operation, input }) => callUntilAnswered(caller, operation, input, { idempotencyKey: key })),
    );
    for (const { status: code, text } of replies) assert.equal(code, 200, text);
    const sum = await sumOfBalances(caller, first, last);
    assert.equal(sum, (await loaded()).before + deposited(asked));
    return `${asked.length} deposits, ${sum} cents`;
  });
  return restarted;
}
