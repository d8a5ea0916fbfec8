/**
 * A change gets stuck and continues. Regulators go from 2 to 1 after a failover, under clients that never retry. Replicas and masters go
 * from 3 to 7 and back.
 */
import { strict as assert } from "node:assert";
import { expect } from "vitest";
import { call, type Caller, callUntilAnswered } from "../harness/http.ts";
import type { LocalCluster } from "../harness/local-cluster.ts";
import { isAlive } from "../harness/processes.ts";
import { check } from "../harness/suite.ts";
import { pause, until } from "../harness/wait.ts";

const LIMIT_MS = 60_000;
const CALLERS = 8;
const BETWEEN_CALLS_MS = 20;

export const change = (cluster: LocalCluster, component: string, count: number) =>
  cluster.timed("degree", "apply", component, "--count", String(count));

const deposit = (customer: number) => ({ customer, account: "checking", amount: 1 });

/** The outcome of every request that was sent during the work. */
async function outcomesDuring(caller: Caller, work: () => Promise<unknown>) {
  const outcomes: (number | string)[] = [];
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

async function removePrimaryRegulator(cluster: LocalCluster, caller: Caller) {
  const regulators = () => cluster.servers("traffic-regulator");
  await change(cluster, "traffic-regulator", 2);
  await cluster.redoubt("server", "stop", "traffic-regulator-1", "--kill", "--force");
  await cluster.server(({ name, role }) => name === "traffic-regulator-2" && role === "primary", LIMIT_MS);
  await cluster.redoubt("server", "start", "traffic-regulator-1");
  await cluster.complete(LIMIT_MS);
  await callUntilAnswered(caller, "deposit", deposit(500));
  const outcomes = await outcomesDuring(caller, () => change(cluster, "traffic-regulator", 1));
  expect(outcomes.filter((outcome) => outcome !== 200)).toStrictEqual([]);
  expect((await regulators()).map(({ name, role }) => `${name} ${role}`)).toStrictEqual([
    "traffic-regulator-1 primary",
  ]);
  return `${outcomes.length} requests, none failed`;
}

async function growAndShrink(cluster: LocalCluster, caller: Caller, component: string, title: string) {
  expect((await change(cluster, component, 7)).value).toStrictEqual({ component, wanted: 7, live: 7 });
  expect((await callUntilAnswered(caller, "deposit", deposit(500))).status).toBe(200);
  const { entries } = await cluster.api.audit.list.query({ limit: 1, action: "degrees" });
  expect([entries[0]?.summary, entries[0]?.outcome]).toStrictEqual([`${title} 3 → 7`, "succeeded"]);
  const addedDatabases = async (): Promise<{ name: string; pid: number }[]> =>
    (await cluster.status()).processes.filter(({ name }) => /^postgres-master-[4-7]$/.test(name));
  const databases = await until("the databases of the new masters", LIMIT_MS, async () => {
    const found = await addedDatabases();
    return component !== "state-master" || found.length === 4 ? found : undefined;
  });
  await change(cluster, component, 3);
  expect((await callUntilAnswered(caller, "deposit", deposit(500))).status).toBe(200);
  await until("the databases of removed masters stop", LIMIT_MS, () => databases.every(({ pid }) => !isAlive(pid)));
}

async function changeBesideStoppedServer(cluster: LocalCluster) {
  const stuck = async () => (await cluster.incidents()).find(({ title }) => title.includes("is stuck"));
  // While a server is stopped the change cannot finish, however quickly the new one starts.
  await cluster.redoubt("server", "stop", "execution-server-2");
  const changed = change(cluster, "execution-server", 4);
  const { title } = await until("the incident", LIMIT_MS, stuck);
  expect(title).toBe("Scaling execution servers from 3 to 4 is stuck on execution-server-2");
  const { detail, isStuck } = (await cluster.status()).actions?.[0] ?? assert.fail("no action is under way");
  expect(detail).toMatch(/^3 of 4 up; waiting for execution-server-2, which was stopped by \w/);
  expect(isStuck).toBe(true);
  await cluster.redoubt("server", "start", "execution-server-2");
  await changed;
  await until("the incident closes", LIMIT_MS, async () => (await stuck())?.closedAt ?? undefined);
  await change(cluster, "execution-server", 3);
}

export function checkStagedChanges(cluster: LocalCluster) {
  const { caller } = cluster;
  check("a change that waits for a stopped server names it, and has an incident until it continues", () =>
    changeBesideStoppedServer(cluster),
  );

  check("no request fails when regulators shrink from 2 to 1 after a failover", () =>
    removePrimaryRegulator(cluster, caller),
  );
  check("replicas grow from 3 to 7 and shrink back", () => growAndShrink(cluster, caller, "state-replica", "Replicas"));
  check("masters grow from 3 to 7 and shrink back, and their databases stop", () =>
    growAndShrink(cluster, caller, "state-master", "Masters"),
  );
}
