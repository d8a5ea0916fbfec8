/** The probe of e2e/sandbox/probe, inside a server on a test host. Process IDs and loopback addresses are that host's. */
import { join } from "node:path";
import { inspectorOf } from "../../tooling/test/inspector/inspector.mjs";
import type { Server } from "../harness/cluster.ts";
import type { Host } from "../harness/namespaces/host.ts";
import type { HostCluster } from "../harness/namespaces/host-cluster.ts";
import { until } from "../harness/wait.ts";
import { PROBE_PROGRAM, targetsOf } from "./probe/in-server.ts";
import type { Reached, Targets } from "./probe/probe.mjs";

const MASTER_DATABASES_OFFSET = 69;

/** The host's files and processes, the databases of its masters, and the manager's external database. */
export async function targetsOn(
  cluster: HostCluster,
  { data }: Host,
  server: Server,
  marker: string,
): Promise<Targets> {
  const { portBase, outside } = cluster.network;
  const { nodes, servers } = await cluster.ready();
  const neighbours = servers.filter(({ name, node }) => node === server.node && name !== server.name);
  const pids = [...nodes.filter(({ name }) => name === server.node), ...neighbours].flatMap(({ pid }) => pid ?? []);
  const masters = neighbours.flatMap(({ name }) => /^state-master-(\d+)$/.exec(name)?.[1] ?? []).map(Number);
  // A master counts as up before its database accepts connections.
  await until("the masters have opened their databases", 60_000, async () => {
    const status: { masters: { databaseUp: boolean | null }[] } = await cluster.api.masters.status.query();
    return status.masters.every(({ databaseUp }) => databaseUp);
  });
  return {
    ...targetsOf({ data, portBase }, server, marker, pids),
    databases: [
      { host: outside.host.address, port: 5432, passwordFile: join(data, "secrets", "databases.json") },
      ...masters.map((number) => ({
        port: portBase + MASTER_DATABASES_OFFSET + number,
        passwordFile: join(data, "postgres", `master-${number}`, "password"),
      })),
    ],
  };
}

export async function probeOn(host: Host, server: Server, targets: Targets): Promise<Reached> {
  const url = await inspectorOf(host.data, server.name, () => host.shell(`kill -USR1 ${server.pid}`));
  const { code, stdout, stderr } = await host.run([process.execPath, PROBE_PROGRAM, url], {
    input: JSON.stringify(targets),
  });
  if (code !== 0) throw new Error(`the probe failed: ${stderr}`);
  return JSON.parse(stdout) as Reached;
}
