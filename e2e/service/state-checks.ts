/** What the `redoubt` command shows of the cluster: status, metrics, versions and the masters' metadata. */
import { strict as assert } from "node:assert";
import { execFileSync } from "node:child_process";
import { expect } from "vitest";
import { projectRoot } from "../../tooling/setup/workspaces.mjs";
import { checkMetrics, NO_PROMTOOL } from "../../tooling/test/promtool.ts";
import type { Status } from "../harness/cluster.ts";
import type { Json } from "../harness/http.ts";
import type { LocalCluster } from "../harness/local-cluster.ts";
import { isAlive } from "../harness/processes.ts";
import { check, type Need } from "../harness/suite.ts";
import { until } from "../harness/wait.ts";

const COMPONENTS = [
  "traffic-regulator",
  "execution-server",
  "acceptance-test-server",
  "state-replica",
  "state-master",
  "configuration-manager",
];

const assertKeys = (value: object, keys: string[]) => expect(Object.keys(value).sort()).toStrictEqual([...keys].sort());

export function checkStatus(cluster: LocalCluster, profile: "optimized" | "basic", transferred: Need) {
  check("status shows every component and one process per server", async () => {
    await cluster.complete(10_000);
    const state: Omit<Status, "servers" | "short"> = await cluster.redoubt("status");
    expect(Object.keys(state).sort().join()).toBe(
      "cluster,dataFormat,degrees,demo,domains,health,history,logs,nodes,postgres,processes,version",
    );
    assertKeys(state.cluster, ["name", "profile", "startedAt"]);
    expect(state.cluster.profile).toBe(profile);
    for (const node of state.nodes) {
      assertKeys(node, ["name", "address", "machine", "pid", "state", "slots", "servers"]);
      expect(node.machine).toBe("local");
    }
    const complete = { complete: 3, servers: 3 };
    expect(state.history).toStrictEqual({ "state-replica": complete, "state-master": complete });
    assertKeys(state.logs, ["L1", "L2", "L3"]);
    const servers: Json[] = state.nodes.flatMap((node) => node.servers);
    const expected = ["name", "component", "pid", "state", "role", "since"];
    for (const server of servers) {
      assertKeys(server, [
        ...expected,
        ...["hosts", "transfer", "confinement", "separation", "unready"].filter((key) => server[key] !== undefined),
      ]);
      expect(server.name).toMatch(new RegExp(`^${server.component}-\\d+$`));
      if (server.component === "execution-server") expect(server.confinement.sentence).toMatch(/permission model/);
      if (profile === "optimized" && server.component === "state-replica")
        expect(server.hosts).toStrictEqual(["acceptance-test-server"]);
    }
    expect(Object.keys(state.degrees).sort()).toStrictEqual([...COMPONENTS].sort());
    for (const degree of Object.values(state.degrees))
      assertKeys(degree, ["wanted", "live", "quorum", "faultsToleratedNow", "faultsToleratedByDesign"]);
    const pids = [...servers.map(({ pid }) => pid), ...state.nodes.map(({ pid }) => pid)];
    expect(new Set(pids).size, "pids are distinct").toBe(pids.length);
    const listed = state.processes.map(({ pid }) => pid);
    expect(new Set(listed).size, "pids of processes are distinct").toBe(listed.length);
    for (const pid of pids) assert.ok(listed.includes(pid), `pid ${pid} is among the processes`);
    for (const { name, pid } of state.processes) assert.ok(isAlive(pid), `${name} (pid ${pid}) lives`);
    return `${servers.length} servers, ${listed.length} processes`;
  });
  check("the metrics show every server and the released requests", [transferred], async () => {
    const text = await cluster.metrics();
    const up = text.match(/^redoubt_server_up\{.*\} 1$/gm) ?? [];
    const names = (await cluster.servers()).filter(({ state }) => state === "up");
    expect(up.length).toBe(names.length);
    expect(text).toMatch(/^redoubt_requests_total\{outcome="released"\} [1-9]/m);
    if (NO_PROMTOOL !== null) return `${up.length} servers; ${NO_PROMTOOL}`;
    checkMetrics(text);
    execFileSync("promtool", ["check", "rules", "deploy/prometheus/redoubt.rules.yml"], { cwd: projectRoot });
    return `${up.length} servers, accepted by promtool`;
  });
}

/** @param transferId gives the request ID of a transfer from customer 1 */
export function checkVersions(cluster: LocalCluster, transferId: () => Promise<string>) {
  check("the transfer's version is verified, with equal C1 from three replicas", async () => {
    const requestId = await transferId();
    const version = await until("a verified version of that request", 10_000, async () => {
      const value = await cluster.redoubt("state", "show", "account/1");
      expect(value.object).toBe("account/1");
      const numbers = value.versions.map(({ number }: Json) => number);
      expect(numbers).toStrictEqual([...numbers].sort((left, right) => left - right));
      return value.versions.find((each: Json) => each.requestId === requestId && each.status === "verified");
    });
    assertKeys(version, [
      ...["number", "epoch", "parent", "status", "c1", "c2"],
      ...["requestId", "executionServer", "testers", "replicas", "at", "attempt", "slot", "changeDigest"],
    ]);
    for (const hash of [version.c1, version.c2]) expect(hash).toMatch(/^[0-9a-f]{64}$/);
    expect(version.at).toMatch(/^\d{4}-\d\d-\d\dT.*Z$/);
    expect(new Set(version.replicas.map(({ server }: Json) => server)).size).toBe(3);
    for (const { server, c1 } of version.replicas) expect(c1, server).toBe(version.c1);
    return `version ${version.number} by ${version.executionServer}`;
  });
}

/** @param needs what `when` refers to */
export function checkMasters(cluster: LocalCluster, when: string, needs: Need[]) {
  check(`the masters' databases are equal ${when}`, needs, async () => {
    const comparison = await until("equal metadata", 10_000, async () => {
      const { value } = await cluster.attempt("state", "master", "compare");
      if (!value.equal) throw new Error(value.differences.join("; "));
      return value;
    });
    expect(comparison.masters.length).toBe(3);
    expect(comparison.masters.every(({ reachable }: Json) => reachable)).toBe(true);
    expect(new Set(comparison.masters.map(({ digest }: Json) => digest)).size).toBe(1);
    return `slot ${comparison.masters[0].appliedSlot}`;
  });
}
