/**
 * Lying servers are replaced. A replica's conviction waits for an administrator and survives crashes of the regulator and the
 * manager. In the basic profile, an acceptance test server is replaced automatically. Drills B1 to B7 cover the kinds of lies.
 */
import { describe, expect } from "vitest";
import { recordedProcesses, serversOf } from "../cluster/cluster.mjs";
import { check, useCluster } from "../cluster/harness.mjs";
import { recordedLoad } from "../load/recorded-load.mjs";
import { redoubtJson, until } from "../cluster/place.mjs";
import { administer, clusterStatus, incidents } from "../cluster/scenes.mjs";

/** @typedef {import("../cluster/place.mjs").Place} Place */

const LIMIT_MS = 120_000;
const POLL_MS = 100;

/** The newest conviction, once it fits. @param {Place} place @param {string} what @param {(conviction: any) => boolean} fits */
const awaitConviction = (place, what, fits) =>
  until(
    what,
    LIMIT_MS,
    async () => {
      const list = await administer(place, "convictions.list", undefined, "GET").catch(() => undefined);
      const newest = list?.convictions[0];
      return newest && fits(newest) ? newest : undefined;
    },
    POLL_MS,
  );

/** @param {Place} place @param {string} name */
function kill(place, name) {
  const record = recordedProcesses(place).find((each) => each.name === name);
  if (!record) throw new Error(`${name} is not running`);
  process.kill(record.pid, "SIGKILL");
}

/** @param {Place} place @param {string} what @param {(status: any) => boolean} fits */
const awaitStatus = (place, what, fits) =>
  until(
    what,
    LIMIT_MS,
    async () => {
      const status = await clusterStatus(place).catch(() => undefined);
      return status && fits(status) ? status : undefined;
    },
    POLL_MS,
  );

/** @param {any} status */
const replicasOf = (status) => serversOf(status).filter(({ component }) => component === "state-replica");

describe("a replica that forges replies", () => {
  const cluster = useCluster([], "optimized");
  const { place } = cluster;
  const { loadStarted, checkHistory } = recordedLoad(cluster, { first: 451, last: 470, callers: 2, ratePerSecond: 5 });

  const convicted = check("is convicted, and keeps running while automatic replacement is off", async () => {
    const pids = replicasOf(await clusterStatus(place)).map(({ pid }) => pid);
    await administer(place, "drills.start", { drill: "B7" }, "POST");
    // The drill refuses to start while the switch is off.
    await awaitStatus(place, "the drill's replica", (now) => replicasOf(now).some(({ pid }) => !pids.includes(pid)));
    await administer(place, "convictions.setAutomatic", { automatic: false }, "POST");
    const conviction = await awaitConviction(place, "a waiting conviction", ({ detail }) => detail.includes("is off"));
    expect(conviction).toMatchObject({ act: "forged-reply", proved: true, state: "waiting" });
    const { code, value } = await redoubtJson(place, ["status", "--check"], { mayFail: true });
    expect([code, value.state, value.problems[0]]).toEqual([
      1,
      "degraded",
      expect.stringContaining("is proved faulty"),
    ]);
    return conviction.server;
  });

  const survived = check("stays convicted after crashes of the regulator and the manager", [convicted], async () => {
    const before = serversOf(await clusterStatus(place)).map(({ pid }) => pid);
    for (const name of ["traffic-regulator-1", "configuration-manager-1"]) kill(place, name);
    // The next manager ends the drill, which restarts the convicted replica.
    const status = await awaitStatus(place, "three new processes", (now) => {
      const servers = serversOf(now);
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
      const { value } = await redoubtJson(place, ["convictions", "automatic", "on"]);
      expect(value).toEqual({ automatic: true });
      await awaitConviction(place, "the isolation", ({ archiveId }) => archiveId !== null);
      kill(place, "configuration-manager-1");
      const { server, archiveId, detail } = await awaitConviction(
        place,
        "the end",
        ({ state }) => state === "replaced",
      );
      expect(detail).toBe(
        `rebuilt from the other replicas and readmitted; the evidence is in the archive ${archiveId}`,
      );
      const status = await awaitStatus(
        place,
        "tolerance",
        (now) => now.degrees["state-replica"].faultsToleratedNow === 1,
      );
      expect(replicasOf(status).find(({ name }) => name === server)).toMatchObject({ role: "member" });
      const incident = await until("the incident's end", LIMIT_MS, async () => {
        const all = JSON.stringify(await incidents(place));
        return all.includes(detail) ? all : undefined;
      });
      for (const line of ["automatic replacement is off", "frozen and archived", "copying all data"])
        expect(incident).toContain(line);
    },
  );

  checkHistory([rebuilt]);
});

describe("an acceptance test server that fails correct results", () => {
  const flags = [
    "--profile",
    "basic",
    "--degree",
    "acceptance-test-server=3",
    "--setting",
    "acceptanceFaultsTolerated=1",
  ];
  const { place } = useCluster(flags, "basic");

  check("is archived and replaced, and no client notices", async () => {
    const { value } = await redoubtJson(place, ["drill", "B2"], { limitMs: LIMIT_MS, mayFail: true });
    expect(value, value.reason).toMatchObject({ verdict: "detected", replacement: { rebuilt: false } });
    const { convictions } = (await redoubtJson(place, ["convictions", "list"])).value;
    expect(convictions).toMatchObject([
      { component: "acceptance-test-server", proved: true, detail: expect.stringContaining("in the archive") },
    ]);
    return `restored after ${value.replacement.restoredInMs} ms`;
  });
});
