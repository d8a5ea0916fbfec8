/**
 * Groups shrink to their healthy servers under load, dead servers are replaced, and no acknowledged write is lost. The
 * numbers that are left have gaps, which a backup, a restart and a restore must cope with.
 */
import { join } from "node:path";
import { expect } from "vitest";
import { check, useCluster } from "../harness/suite.ts";
import { useRecordedLoad } from "../load/recorded-load.ts";

const LIMIT_MS = 180_000;
const ANSWERS = 20;
const GROUPS = [
  { component: "state-replica", from: 5, dead: [2, 4], left: [1, 3, 5] },
  { component: "state-master", from: 5, dead: [1, 2], left: [3, 4, 5] },
  { component: "execution-server", from: 3, dead: [1], left: [2, 3] },
  { component: "traffic-regulator", from: 2, dead: [1], left: [2] },
  { component: "configuration-manager", from: 2, dead: [1], left: [2] },
];

const cluster = useCluster(GROUPS.flatMap(({ component, from }) => ["--degree", `${component}=${from}`]));
const { load, checkHistory } = useRecordedLoad(cluster, { first: 401, last: 420, callers: 4, ratePerSecond: 20 });

const shrunk = GROUPS.map(({ component, from, dead, left }) =>
  check(`${component}: ${from} servers, of which ${dead.length} are dead, become those that are up`, async () => {
    await load.answers(ANSWERS, LIMIT_MS);
    for (const number of dead) {
      const { code, stderr } = await cluster.command(["server", "stop", `${component}-${number}`, "--kill"]);
      // The primary manager may die before it has answered the order to kill it.
      const isInterrupted = component === "configuration-manager" && stderr.includes("interrupted during this change");
      expect(code === 0 || isInterrupted, stderr).toBe(true);
    }
    load.startGap();
    await cluster.redoubt("degree", "apply", component, "--count", String(left.length));
    await load.answers(ANSWERS, LIMIT_MS);
    const { servers } = await cluster.status();
    const names = servers.filter((server) => server.component === component).map(({ name }) => name);
    expect(names.sort()).toEqual(left.map((number) => `${component}-${number}`));
    return `writes paused for at most ${Math.round(load.longestGapMs)} ms`;
  }),
);

const replaced = ["state-replica-3", "state-master-3"].map((server) =>
  check(`the service continues without ${server}, and a new server takes its place`, shrunk, async () => {
    await cluster.redoubt("server", "stop", server, "--kill");
    await load.answers(ANSWERS, LIMIT_MS);
    expect(await cluster.redoubt("server", "replace", server)).toMatchObject({ state: "done", moves: [{ server }] });
    await cluster.complete(LIMIT_MS);
  }),
);

const saved = check("a backup finds the databases of the masters that are left", replaced, async () => {
  const { warnings } = await cluster.redoubt("backup", join(cluster.data, "gaps.backup"));
  expect(warnings.join()).not.toMatch(/master-/);
});

checkHistory([...replaced, saved]);

const namesOf = async () => (await cluster.status()).servers.map(({ name }) => name).sort();

for (const how of ["restarted", "restored"])
  check(`a ${how} cluster has the same servers`, [saved], async () => {
    const [before, file] = [await namesOf(), join(cluster.data, "gaps.backup")];
    await cluster.stop();
    if (how === "restored") {
      cluster.data = join(cluster.data, "restored");
      await cluster.redoubt("restore", file, "--allow-revoked-credentials", "--port-base", String(cluster.portBase));
    }
    await cluster.start();
    await cluster.complete(LIMIT_MS);
    expect(await namesOf()).toEqual(before);
  });
