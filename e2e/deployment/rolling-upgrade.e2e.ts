/** `redoubt up` replaces the processes of another build of this protocol revision one at a time, under load. */
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect } from "vitest";
import { check, useCluster } from "../harness/suite.ts";
import { useRecordedLoad } from "../load/recorded-load.ts";

const cluster = useCluster();
const { load, checkHistory } = useRecordedLoad(cluster, { first: 1, last: 10, callers: 4, ratePerSecond: 20 });

const upgraded = check("every server is replaced, and the cluster is ready afterwards", async () => {
  const before = (await cluster.servers()).map(({ pid }) => pid);
  writeFileSync(join(cluster.data, "run", "build"), "another build");
  load.startGap();
  const { code, stderr } = await cluster.command(["up", "--detach"]);
  expect([code, stderr]).toEqual([0, expect.stringContaining("starting a rolling upgrade")]);
  const { servers } = await cluster.ready();
  expect(servers.filter(({ pid }) => before.includes(pid))).toEqual([]);
  return `no write was answered for ${(load.longestGapMs / 1000).toFixed(1)} s`;
});

checkHistory([upgraded]);
