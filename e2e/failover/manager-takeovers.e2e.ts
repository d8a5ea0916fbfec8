/**
 * Failover of the configuration manager. The primary is killed repeatedly during a degree change. Its standby takes over the address and
 * completes the change, and no administrator's decision is lost. Then the standby is removed and added again. E2E_ATTEMPTS sets the number
 * of kills.
 */
import { strict as assert } from "node:assert";
import { beforeAll, expect } from "vitest";
import type { Server } from "../harness/cluster.ts";
import { callUntilAnswered } from "../harness/http.ts";
import type { LocalCluster } from "../harness/local-cluster.ts";
import { signalAll } from "../harness/processes.ts";
import { after, check, checkShutdown, countFrom, useCluster } from "../harness/suite.ts";
import { pause, until } from "../harness/wait.ts";

const MANAGER = "configuration-manager";
const ANSWER_LIMIT_MS = 60_000;
const CHANGE_LIMIT_MS = 180_000;
/** An idle machine needs less than 5 s; a busy one can take several times as long. */
const P99_LIMIT_MS = 20_000;
/** Delays between the start of the change and the kill. The attempts use them in turn. */
const MOMENTS_MS = [0, 100, 250, 500, 1_000];

const attempts = countFrom("E2E_ATTEMPTS", 20);

const degreeOf = async (cluster: LocalCluster, component: Server["component"]) =>
  (await cluster.api.degrees.list.query()).find((degree) => degree.component === component) ?? assert.fail(component);

async function beginChange(cluster: LocalCluster, component: Server["component"], target: number) {
  const { planId, version, blockers } = await cluster.api.degrees.plan.mutate({ component, unit: "count", target });
  expect(blockers).toStrictEqual([]);
  return cluster.api.degrees.applyPlan.mutate({ planId, version });
}

async function endsAsOrdered(cluster: LocalCluster, component: Server["component"], changeId: string, wanted: number) {
  const degree = await until(`the change of ${component} ends`, CHANGE_LIMIT_MS, async () => {
    const now = await degreeOf(cluster, component);
    return now.change?.changeId === changeId && now.change.state !== "running" ? now : undefined;
  });
  const { change, live } = degree;
  expect([change?.state, degree.wanted, live], change?.detail).toStrictEqual(["done", wanted, wanted]);
}

async function killAmidChange(cluster: LocalCluster, turn: number): Promise<{ name: string; ms: number }> {
  const primary = await cluster.primary(MANAGER, 2);
  // Execution servers start and stop at once. Replicas copy the state first, and leave their group before they stop.
  const component = turn % 4 < 2 ? "execution-server" : "state-replica";
  const { wanted } = await degreeOf(cluster, component);
  const target = wanted === 3 ? 5 : 3;
  const { changeId } = await beginChange(cluster, component, target);
  // This delay is a test input, not a wait for a condition: it varies the phase of the change that the kill interrupts.
  await pause(MOMENTS_MS[turn % MOMENTS_MS.length] ?? 0);
  process.kill(primary.pid, "SIGKILL");
  const killedAtMs = performance.now();
  await until("an answer of the manager", ANSWER_LIMIT_MS, () => cluster.api.degrees.list.query());
  const ms = Math.round(performance.now() - killedAtMs);
  await endsAsOrdered(cluster, component, changeId, target);
  return { name: primary.name, ms };
}

function checkTakeovers(cluster: LocalCluster) {
  return check(`a degree change completes after each of ${attempts} kills of the manager`, async () => {
    const takeovers: { name: string; ms: number }[] = [];
    for (let turn = 0; turn < attempts; turn++) takeovers.push(await killAmidChange(cluster, turn));
    if (attempts > 1) expect(new Set(takeovers.map(({ name }) => name)).size, "both have managed").toBe(2);
    const times = takeovers.map(({ ms }) => ms).sort((one, other) => one - other);
    const at = (share: number) => times[Math.ceil(share * times.length) - 1] as number;
    assert.ok(at(0.99) <= P99_LIMIT_MS, `p99 is ${at(0.99)} ms`);
    return `to the next answer p50 ${at(0.5)} ms, p99 ${at(0.99)} ms`;
  });
}

const cluster = useCluster(["--degree", `${MANAGER}=2`, "--degree", "traffic-regulator=2"]);
const { caller } = cluster;

beforeAll(async () => {
  await cluster.primary(MANAGER, 2);
  await cluster.redoubt("client", "add", "wanda");
  await cluster.redoubt("block", "add", "198.51.100.7", "--reason", "for the check");
});

const failedOver = checkTakeovers(cluster);
check("clients, blocks and the audit log survive the failovers", [after([failedOver])], async () => {
  const clients = await cluster.redoubt("client", "list");
  expect(clients.some(({ client }: { client: string }) => client === "wanda")).toBe(true);
  const hosts = await cluster.redoubt("block");
  assert.ok(JSON.stringify(hosts).includes("198.51.100.7"), JSON.stringify(hosts));
  await cluster.redoubt("audit", "verify");
  const entries = await cluster.api.audit.list.query({ limit: 100 });
  const applied = JSON.stringify(entries).split("degrees.applyPlan").length - 1;
  assert.ok(applied >= Math.min(attempts, 50), `${applied} changes are on record`);
});
check("a frozen manager is replaced", async () => {
  const primary = await cluster.primary(MANAGER, 2);
  process.kill(primary.pid, "SIGSTOP");
  const next = await cluster.server(
    ({ component, role, pid }) => component === MANAGER && role === "primary" && pid !== primary.pid,
    ANSWER_LIMIT_MS,
  );
  return `${next.name} in place of ${primary.name}`;
});
check("the manager and the regulator fail over at the same time", async () => {
  const primary = await cluster.primary(MANAGER, 2);
  signalAll([primary.pid, (await cluster.primary("traffic-regulator")).pid], "SIGKILL");
  const killedAtMs = performance.now();
  const since = () => Math.round(performance.now() - killedAtMs);
  const input = { customer: 401, account: "checking", amount: 1 };
  const [served, managed] = await Promise.all([
    callUntilAnswered(caller, "deposit", input, { deadlineMs: ANSWER_LIMIT_MS }).then(({ status, text }) => {
      expect(status, text).toBe(200);
      return since();
    }),
    until("an answer of the manager", ANSWER_LIMIT_MS, () => cluster.api.degrees.list.query()).then(since),
  ]);
  return `a client was served after ${served} ms, an administrator after ${managed} ms`;
});
check("managers go from 2 to 1 and back, whichever is the primary", async () => {
  for (const count of [1, 2]) {
    await cluster.redoubt("degree", "apply", MANAGER, "--count", String(count));
    await cluster.primary(MANAGER, count);
  }
});
checkShutdown(cluster);
