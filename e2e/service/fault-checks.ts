/** Processes are killed under load. Afterwards every request has its reply and the sum of balances is exact. */
import { strict as assert } from "node:assert";
import { setTimeout as pause } from "node:timers/promises";
import { expect } from "vitest";
import type { Server } from "../harness/cluster.ts";
import { type Caller, send } from "../harness/http.ts";
import type { LocalCluster } from "../harness/local-cluster.ts";
import { after, check, step } from "../harness/suite.ts";
import { type Asked, assertAnswered, deposited, Load, repeatedCount, sumOfBalances } from "../load/bank.ts";
import { expectReplayed, repeatAll } from "../load/kept-requests.ts";

/** A new process takes a few seconds of CPU time, which a small machine under load gives slowly. */
const REPLACED_LIMIT_MS = 30_000;
const RATE_PER_SECOND = 50;
const RESTART_LIMIT_SECONDS = 60;
/** The number of replies to wait for before the first kill and between kills. */
const CALM_ANSWERS = 75;
/** Customers of the load; other checks leave them alone. */
const CUSTOMERS = { first: 101, last: 260 };

/** The servers that can be killed under load.  */
export const targets = {
  "the execution server that holds the leases": ({ component, role }: Server) =>
    component === "execution-server" && role === "lease holder",
  "a state replica": ({ component }: Server) => component === "state-replica",
  "an acceptance test server": ({ component }: Server) => component === "acceptance-test-server",
  "the Paxos leader": ({ component, role }: Server) => component === "state-master" && role === "primary",
};

const startLoad = (caller: Caller, depositsOnly: boolean) =>
  step(async () => {
    const before = await sumOfBalances(caller, CUSTOMERS.first, CUSTOMERS.last);
    const load = new Load(caller, { ...CUSTOMERS, ratePerSecond: RATE_PER_SECOND, depositsOnly });
    await load.answers(CALM_ANSWERS);
    return { before, load };
  });

export const checkBusyManager = (cluster: LocalCluster) =>
  check("a call through the console is answered by a manager that could not run for seconds", async () => {
    const { token } = await cluster.api.tokens.create.mutate({ name: "busy-manager", role: "viewer" });
    const { pid } = await cluster.server(({ component }) => component === "configuration-manager");
    const status = async (): Promise<number> =>
      (await send({ url: cluster.access.url, key: token }, "/api/trpc/cluster.status", { method: "GET" })).status;
    // It leaves an idle connection from the console to the manager.
    await expect.poll(() => status().catch(String), { timeout: REPLACED_LIMIT_MS }).toBe(200);
    process.kill(pid, "SIGSTOP");
    // Longer than Node's default for idle connections, whose timer then fires before the call is read.
    const [answer] = await Promise.all([status(), pause(7_000).then(() => process.kill(pid, "SIGCONT"))]);
    expect(answer).toBe(200);
  });

export function checkKillsUnderLoad(cluster: LocalCluster, caller: Caller, names: (keyof typeof targets)[]) {
  const { first, last } = CUSTOMERS;
  const loaded = startLoad(caller, false);
  const kills = names.map((name) =>
    check(`kill -9 of ${name} under load: it is replaced`, async () => {
      const { load } = await loaded();
      const { name: server, seconds } = await cluster.killServer(targets[name], REPLACED_LIMIT_MS);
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
    expect(sum).toBe((await loaded()).before + deposited(asked));
    return `${sum} cents`;
  });
  return finished;
}

/** @param flags of the start */
export function checkPowerCut(cluster: LocalCluster, caller: Caller, flags: string[]) {
  const { first, last } = CUSTOMERS;
  const loaded = startLoad(caller, true);
  let acknowledged: Asked[] = [];
  let asked: Asked[] = [];
  const killed = check("kill -9 of everything under load", async () => {
    const { load } = await loaded();
    const listed = (await cluster.status()).processes.map(({ pid }) => pid);
    const count = await cluster.cutPower([...new Set([...listed, ...cluster.pids()])]);
    asked = await load.abandon();
    acknowledged = asked.filter(({ reply }) => reply?.status === 200);
    assert.ok(acknowledged.length > 0, "some deposits were acknowledged");
    return `${count} processes, ${acknowledged.length} of ${asked.length} deposits acknowledged`;
  });
  let startSeconds = Number.POSITIVE_INFINITY;
  const restarted = check("the cluster restarts with the same client key", [killed], async () => {
    const { started, seconds } = await cluster.start(flags);
    startSeconds = seconds;
    expect(started.client.key).toBe(caller.key);
    expect(started.console.password).toBe(null);
  });
  check(`the restart takes at most ${RESTART_LIMIT_SECONDS} s`, [restarted], async () => {
    assert.ok(startSeconds <= RESTART_LIMIT_SECONDS, `${startSeconds.toFixed(1)} s`);
    return `${startSeconds.toFixed(1)} s`;
  });
  check("no acknowledged deposit is lost: each replays byte for byte", [restarted], async () => {
    await expectReplayed(caller, acknowledged);
  });
  check("each deposit counts exactly once after all are retried", [restarted], async () => {
    await repeatAll(caller, asked);
    const sum = await sumOfBalances(caller, first, last);
    expect(sum).toBe((await loaded()).before + deposited(asked));
    return `${asked.length} deposits, ${sum} cents`;
  });
  return restarted;
}
