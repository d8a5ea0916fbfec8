/**
 * Kills processes with SIGKILL and measures the time until each has recovered. The regulator has recovered when it
 * reports that it is ready for requests, the manager when it responds, any other server when its ready report has
 * reached the manager, a node agent when it reports, and a database when a new process runs.
 */
import { strict as assert } from "node:assert";
import type { Status } from "../harness/cluster.ts";
import { send } from "../harness/http.ts";
import type { LocalCluster } from "../harness/local-cluster.ts";
import { isAlive } from "../harness/processes.ts";
import { until } from "../harness/wait.ts";

export type Victim = { name: string; pid: number; role: string; node?: string };
export type Restart = { role: string; name: string; ms: number };

const IN_SYNC_TIMEOUT_MS = 60_000;
const DATABASE = /^postgres-(master-\d+|manager)$/;

const answersWell = (url: string) =>
  send({ url, key: "" }, "", { method: "GET", limitMs: 5_000 }).then(
    ({ status }) => status === 200,
    () => false,
  );

const roleOf = (name: string) =>
  DATABASE.test(name) ? "database" : /^node-\d+$/.test(name) ? "node-agent" : name.replace(/-\d+$/, "");

/** Everything whose end the cluster must survive, as it is now. */
export async function victims(cluster: LocalCluster): Promise<Victim[]> {
  const { servers, nodes, processes } = await cluster.status();
  const found = [
    ...servers.map(({ name, pid, node }) => ({ name, pid, node })),
    ...nodes.map(({ name, pid }) => ({ name, pid, node: name })),
    ...processes.filter(({ name }) => DATABASE.test(name)),
  ];
  return found.flatMap((each) => (each.pid === null ? [] : [{ ...each, pid: each.pid, role: roleOf(each.name) }]));
}

/** Draws who ends in one cycle. */
export function draw(
  all: readonly Victim[],
  random: () => number,
): { kind: "one" | "two" | "node" | "everything"; chosen: Victim[] } {
  const pick = (among: readonly Victim[]) => among[Math.floor(random() * among.length)] as Victim;
  const kind = random();
  if (kind < 0.08) return { kind: "everything", chosen: [] };
  if (kind < 0.16) {
    const { name } = pick(all.filter(({ role }) => role === "node-agent"));
    return { kind: "node", chosen: all.filter(({ node }) => node === name) };
  }
  const first = pick(all);
  if (kind < 0.5) return { kind: "two", chosen: [first, pick(all.filter(({ name }) => name !== first.name))] };
  return { kind: "one", chosen: [first] };
}

/** @returns how long each took; resolves when the cluster is whole */
export async function killAndMeasure(cluster: LocalCluster, chosen: readonly Victim[]): Promise<Restart[]> {
  const killedAtMs = performance.now();
  for (const { pid } of chosen) process.kill(pid, "SIGKILL");
  const waiting = new Map(chosen.map((victim) => [victim.name, victim]));
  const restarts: Restart[] = [];
  let missing = "";
  const say = () => `${[...waiting.keys()].join(", ") || "nothing"} to come back; ${missing}`;
  await until("the cluster whole again", IN_SYNC_TIMEOUT_MS, async () => {
    const now = await cluster.status();
    for (const victim of [...waiting.values()]) {
      if (!(await isServing(cluster, victim, now))) continue;
      waiting.delete(victim.name);
      restarts.push({ role: victim.role, name: victim.name, ms: Math.round(performance.now() - killedAtMs) });
    }
    const nodesDown = now.nodes.filter(({ pid, state }) => state !== "up" || pid === null || !isAlive(pid));
    missing = `short of ${[...now.short, ...nodesDown.map(({ name }) => name)].join(", ") || "nothing"}`;
    if (waiting.size > 0 || now.short.length > 0 || nodesDown.length > 0) return undefined;
    return (await answersWell(`http://127.0.0.1:${cluster.portBase}/readyz`)) ? true : undefined;
  }).catch((error) => assert.fail(`${error.message} (${say()})`));
  return restarts;
}

async function isServing({ portBase }: LocalCluster, { name, pid, role }: Victim, now: Status) {
  const isNew = (other: number | null | undefined) => other != null && other !== pid && isAlive(other);
  if (role === "database") return isNew(now.processes.find((each) => each.name === name)?.pid);
  if (role === "node-agent") {
    const node = now.nodes.find((each) => each.name === name);
    return node?.state === "up" && isNew(node.pid);
  }
  const server = now.servers.find((each) => each.name === name);
  if (server?.state !== "up" || !isNew(server.pid)) return false;
  if (role === "traffic-regulator") return answersWell(`http://127.0.0.1:${portBase}/readyz`);
  return role !== "configuration-manager" || answersWell(`http://127.0.0.1:${portBase + 2}/healthz`);
}

/**
 * Everything at once, agents and databases too, then `redoubt up` on what the disks hold.
 * @param flags of `redoubt up`
 */
export async function cutPower(cluster: LocalCluster, flags: string[]): Promise<Restart> {
  const killedAtMs = performance.now();
  await cluster.cutPower();
  await cluster.start(flags);
  return { role: "everything", name: "everything", ms: Math.round(performance.now() - killedAtMs) };
}
