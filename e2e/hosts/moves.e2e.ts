/** Servers move between hosts under load. The hosts are data folders on loopback addresses, so it needs no root. */
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect } from "vitest";
import { ask, poll, order } from "../torture/administration.mjs";
import { recordedProcesses } from "../cluster/cluster.mjs";
import { check, useCluster, usePlace } from "../cluster/harness.mjs";
import { useRecordedLoad } from "../load/recorded-load.mjs";
import { redoubtJson, until } from "../cluster/place.mjs";

const LIMIT_MS = 240_000;
const POLL_MS = 500;
const ADDRESSES = { second: "127.0.2.2", third: "127.0.2.3", spare: "127.0.2.4" };
type Host = keyof typeof ADDRESSES;

const folders = { second: usePlace("second"), third: usePlace("third"), spare: usePlace("spare") };
const degrees = ["--degree", "traffic-regulator=2", "--degree", "configuration-manager=2"];
const cluster = useCluster(["--address", "127.0.2.1", ...degrees], "first");
const { place } = cluster;
const { checkHistory } = useRecordedLoad(cluster, { first: 1, last: 10, callers: 3, ratePerSecond: 10 });

const at = (host: Host) => ({ data: folders[host].data, portBase: place.portBase });
const node = async (...args: string[]) => (await redoubtJson(place, ["node", ...args], { limitMs: LIMIT_MS })).value;

async function joinHost(name: Host): Promise<void> {
  const { token, joinAddress } = await order(place, "nodes.invite", { name });
  const file = join(place.data, `${name}.token`);
  writeFileSync(file, token);
  const args = ["join", joinAddress, "--token-file", file, "--address", ADDRESSES[name], "--detach"];
  await redoubtJson(at(name), args, { limitMs: LIMIT_MS });
}

async function nodesOf(kind: string): Promise<string[]> {
  const { servers } = await poll(place);
  return servers.flatMap(({ component, node }) => (component === kind ? [node] : [])).sort();
}

type Job = { id: string; kind: string; state: string; moves: { state: string }[] };
const isRecovered = ({ kind, state }: Job): boolean => kind === "recover" && state !== "running";

const jobThat = (what: string, isIt: (job: Job) => boolean) =>
  until(
    what,
    LIMIT_MS,
    async () => {
      const job = await ask(place, "nodes.moves");
      return job && isIt(job) ? job : undefined;
    },
    POLL_MS,
  );

const spread = check("a rebalancing spreads every group, although the manager is killed meanwhile", async () => {
  // The host that joins first gets the backup regulator.
  for (const name of ["third", "second"] as const) await joinHost(name);
  const preview = await node("rebalance", "--dry-run");
  const { servers } = await poll(place);
  const active = servers.find(({ component, role }) => component === "configuration-manager" && role === "primary");
  const rebalanced = node("rebalance");
  await jobThat("four servers have moved", ({ moves }) => moves[4]?.state === "starting");
  process.kill(active?.pid as number, "SIGKILL");
  const { moves, startedAt, endedAt } = await rebalanced;
  expect(moves).toEqual(preview.moves.map((move: object) => ({ ...move, state: "done" })));
  for (const kind of ["state-master", "state-replica", "execution-server"])
    expect(await nodesOf(kind)).toEqual(["node-1", "second", "third"]);
  expect(await nodesOf("traffic-regulator")).toEqual(["node-1", "third"]);
  expect((await ask(place, "nodes.plan", {})).moves).toEqual([]);
  return `${moves.length} moves in ${((Date.parse(endedAt) - Date.parse(startedAt)) / 1000).toFixed(0)} s`;
});

const replaced = check(
  "the servers of a revoked host wait for its replacement, and start there",
  [spread],
  async () => {
    const records = recordedProcesses(at("third"));
    for (const signal of ["SIGSTOP", "SIGKILL"]) for (const { pid } of records) process.kill(pid, signal);
    await node("revoke", "third", "--force");
    const { revoked } = await ask(place, "nodes.list");
    expect(revoked).toMatchObject([{ name: "third" }]);
    // The backup regulator finds a place at once.
    const { id: first } = await jobThat("the first recovery", isRecovered);
    await expect(order(place, "nodes.remove", { name: "second" })).rejects.toThrow(/would lose the quorum of 2/);
    await joinHost("spare");
    expect(await jobThat("the recovery", (job) => job.id !== first && isRecovered(job))).toMatchObject({
      state: "done",
    });
    for (const kind of ["state-master", "state-replica"])
      expect(await nodesOf(kind)).toEqual(["node-1", "second", "spare"]);
  },
);

const removed = check("a running host is emptied onto the first one, revoked and stopped", [replaced], async () => {
  await expect(order(place, "nodes.remove", { name: "node-1" })).rejects.toThrow(
    /No node has the role configuration-m/,
  );
  expect(await node("remove", "second", "--to", "node-1")).toMatchObject({ state: "done" });
  expect(await nodesOf("state-replica")).toEqual(["node-1", "node-1", "spare"]);
  expect((await poll(place)).nodes.map(({ name }) => name)).toEqual(["node-1", "spare"]);
  await until("the removed host stops", 60_000, async () =>
    recordedProcesses(at("second")).length === 0 ? true : undefined,
  );
});

checkHistory([removed]);
