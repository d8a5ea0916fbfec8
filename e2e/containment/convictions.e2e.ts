/**
 * Lying servers are replaced. A replica's conviction waits for an administrator and survives crashes of the regulator and the
 * manager. In the basic profile, an acceptance test server is replaced automatically. Drills B1 to B7 cover the kinds of lies.
 */
import { describe, expect } from "vitest";
import type { Status } from "../harness/cluster.ts";
import type { Json } from "../harness/http.ts";
import type { LocalCluster } from "../harness/local-cluster.ts";
import { check, useCluster } from "../harness/suite.ts";
import { until } from "../harness/wait.ts";
import { recordedLoad } from "../load/recorded-load.ts";

const LIMIT_MS = 120_000;

/** The newest conviction, once it fits. */
const awaitConviction = (cluster: LocalCluster, what: string, fits: (conviction: Json) => boolean) =>
  until(what, LIMIT_MS, async () => {
    const list = await cluster.api.convictions.list.query();
    const newest = list.convictions[0];
    return newest && fits(newest) ? newest : undefined;
  });

const awaitStatus = (cluster: LocalCluster, what: string, fits: (status: Status) => boolean) =>
  until(what, LIMIT_MS, async () => {
    const status = await cluster.status();
    return fits(status) ? status : undefined;
  });

const replicasOf = (status: Status) => status.servers.filter(({ component }) => component === "state-replica");

describe("a replica that forges replies", () => {
  const cluster = useCluster([], "optimized");

  const { loadStarted, checkHistory } = recordedLoad(cluster, { first: 451, last: 470, callers: 2, ratePerSecond: 5 });

  const convicted = check("is convicted, and keeps running while automatic replacement is off", async () => {
    const pids = replicasOf(await cluster.status()).map(({ pid }) => pid);
    await cluster.api.drills.start.mutate({ drill: "B7" });
    // The drill refuses to start while the switch is off.
    await awaitStatus(cluster, "the drill's replica", (now) => replicasOf(now).some(({ pid }) => !pids.includes(pid)));
    await cluster.api.convictions.setAutomatic.mutate({ automatic: false });
    const conviction = await awaitConviction(cluster, "a waiting conviction", ({ detail }) =>
      detail.includes("is off"),
    );
    expect(conviction).toMatchObject({ act: "forged-reply", proved: true, state: "waiting" });
    const { code, value } = await cluster.attempt("status", "--check");
    expect([code, value.state, value.problems[0]]).toEqual([
      1,
      "degraded",
      expect.stringContaining("is proved faulty"),
    ]);
    return conviction.server;
  });

  const survived = check("stays convicted after crashes of the regulator and the manager", [convicted], async () => {
    const before = (await cluster.servers()).map(({ pid }) => pid);
    for (const name of ["traffic-regulator-1", "configuration-manager-1"]) process.kill(cluster.pidOf(name), "SIGKILL");
    // The next manager ends the drill, which restarts the convicted replica.
    const status = await awaitStatus(cluster, "three new processes", (now) => {
      const servers = now.servers;
      return (
        servers.every(({ state }) => state === "up") && servers.filter(({ pid }) => !before.includes(pid)).length >= 3
      );
    });
    expect(status.convictions).toMatchObject([{ state: "waiting" }]);
    expect(status.degrees["state-replica"]).toMatchObject({ live: 3, faultsToleratedNow: 0 });
  });

  const rebuilt = check(
    "is rebuilt under load, although the manager crashes meanwhile",
    [survived, loadStarted],
    async () => {
      expect(await cluster.redoubt("server", "conviction", "automatic", "on")).toEqual({ automatic: true });
      await awaitConviction(cluster, "the isolation", ({ archiveId }) => archiveId !== null);
      process.kill(cluster.pidOf("configuration-manager-1"), "SIGKILL");
      const { server, archiveId, detail } = await awaitConviction(
        cluster,
        "the end",
        ({ state }) => state === "replaced",
      );
      expect(detail).toBe(
        `rebuilt from the other replicas and readmitted; the evidence is in the archive ${archiveId}`,
      );
      const status = await awaitStatus(
        cluster,
        "tolerance",
        (now) => now.degrees["state-replica"].faultsToleratedNow === 1,
      );
      expect(replicasOf(status).find(({ name }) => name === server)).toMatchObject({ role: "member" });
      const incident = await until("the incident's end", LIMIT_MS, async () => {
        const all = JSON.stringify(await cluster.incidents());
        return all.includes(detail) ? all : undefined;
      });
      for (const line of ["automatic replacement is off", "frozen and archived", "copying all data"])
        expect(incident).toContain(line);
    },
  );

  checkHistory([rebuilt]);
});

describe("an acceptance test server that fails correct results", () => {
  const tolerant = ["--degree", "acceptance-test-server=3", "--setting", "acceptanceFaultsTolerated=1"];
  const cluster = useCluster(["--profile", "basic", ...tolerant], "basic");

  check("is archived and replaced, and no client notices", async () => {
    const { value } = await cluster.attempt("test", "drill", "B2");
    expect(value, value.reason).toMatchObject({ verdict: "detected", replacement: { rebuilt: false } });
    const { convictions } = await cluster.redoubt("server", "conviction", "list");
    expect(convictions).toMatchObject([
      { component: "acceptance-test-server", proved: true, detail: expect.stringContaining("in the archive") },
    ]);
    return `restored after ${value.replacement.restoredInMs} ms`;
  });
});
