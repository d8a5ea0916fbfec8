/** Servers move between hosts under load. The hosts are data folders on loopback addresses, so it needs no root. */
import { expect } from "vitest";
import { check, useCluster, useStoppedCluster } from "../harness/suite.ts";
import { until } from "../harness/wait.ts";
import { useRecordedLoad } from "../load/recorded-load.ts";

const LIMIT_MS = 240_000;
const POLL_MS = 500;
const ADDRESSES = { second: "127.0.2.2", third: "127.0.2.3", spare: "127.0.2.4" };
type Host = keyof typeof ADDRESSES;

const folders = {
  second: useStoppedCluster("second"),
  third: useStoppedCluster("third"),
  spare: useStoppedCluster("spare"),
};
const degrees = ["--degree", "traffic-regulator=2", "--degree", "configuration-manager=2"];
const cluster = useCluster(["--address", "127.0.2.1", ...degrees], "first");

const { checkHistory } = useRecordedLoad(cluster, { first: 1, last: 10, callers: 3, ratePerSecond: 10 });

const node = (...args: string[]) => cluster.redoubt("node", ...args);

async function joinHost(name: Host): Promise<void> {
  await folders[name].redoubt(...(await cluster.invite(name)), "--address", ADDRESSES[name]);
}

async function nodesOf(kind: string): Promise<string[]> {
  return (await cluster.servers()).flatMap(({ component, node }) => (component === kind ? [node] : [])).sort();
}

type Job = { id: string; kind: string; state: string; moves: readonly { state: string }[] };
const isRecovered = ({ kind, state }: Job): boolean => kind === "recover" && state !== "running";

function jobThat(what: string, isIt: (job: Job) => boolean) {
  const probe = () => cluster.api.nodes.moves.query().then((job) => job !== null && isIt(job) && job);
  return until(what, LIMIT_MS, probe, POLL_MS);
}

const spread = check("a rebalancing spreads every group, although the manager is killed meanwhile", async () => {
  // The host that joins first gets the backup regulator.
  for (const name of ["third", "second"] as const) await joinHost(name);
  const preview = await node("rebalance", "--dry-run");
  const { servers } = await cluster.status();
  const active = servers.find(({ component, role }) => component === "configuration-manager" && role === "primary");
  const rebalanced = node("rebalance");
  await jobThat("four servers have moved", ({ moves }) => moves[4]?.state === "starting");
  process.kill(active?.pid as number, "SIGKILL");
  const { moves, startedAt, endedAt } = await rebalanced;
  expect(moves).toEqual(preview.moves.map((move: object) => ({ ...move, state: "done" })));
  for (const kind of ["state-master", "state-replica", "execution-server"])
    expect(await nodesOf(kind)).toEqual(["node-1", "second", "third"]);
  expect(await nodesOf("traffic-regulator")).toEqual(["node-1", "third"]);
  expect((await cluster.api.nodes.plan.query({})).moves).toEqual([]);
  return `${moves.length} moves in ${((Date.parse(endedAt) - Date.parse(startedAt)) / 1000).toFixed(0)} s`;
});

const replaced = check(
  "the servers of a revoked host wait for its replacement, and start there",
  [spread],
  async () => {
    const records = folders.third.recorded();
    for (const signal of ["SIGSTOP", "SIGKILL"]) for (const { pid } of records) process.kill(pid, signal);
    await node("revoke", "third", "--force");
    const { revoked } = await cluster.api.nodes.list.query();
    expect(revoked).toMatchObject([{ name: "third" }]);
    // The backup regulator finds a place at once.
    const { id: first } = await jobThat("the first recovery", isRecovered);
    await expect(cluster.api.nodes.remove.mutate({ name: "second" })).rejects.toThrow(/would lose the quorum of 2/);
    await joinHost("spare");
    expect(await jobThat("the recovery", (job) => job.id !== first && isRecovered(job))).toMatchObject({
      state: "done",
    });
    for (const kind of ["state-master", "state-replica"])
      expect(await nodesOf(kind)).toEqual(["node-1", "second", "spare"]);
  },
);

const removed = check("a running host is emptied onto the first one, revoked and stopped", [replaced], async () => {
  await expect(cluster.api.nodes.remove.mutate({ name: "node-1" })).rejects.toThrow(
    /No node has the role configuration-m/,
  );
  expect(await node("remove", "second", "--to", "node-1")).toMatchObject({ state: "done" });
  expect(await nodesOf("state-replica")).toEqual(["node-1", "node-1", "spare"]);
  expect((await cluster.status()).nodes.map(({ name }) => name)).toEqual(["node-1", "spare"]);
  await until("the removed host stops", 60_000, () => folders.second.recorded().length === 0);
});

checkHistory([removed]);
