/** What the start of a first host waits for. Its other hosts may be off, or may not have joined yet. */
import { existsSync, readFileSync } from "node:fs";
import { setTimeout as pause } from "node:timers/promises";
import { type MembershipMessage, tasksOf } from "@redoubt/shared";
import type { ClusterStatus } from "../../configuration-manager/overview/summary/types.ts";
import type { ClusterFile } from "../../runtime/configuration/cluster-file.ts";
import { dataLayout } from "../../runtime/data-layout.ts";
import { RunningCluster } from "../running-cluster.ts";
import { awaitReady } from "../start.ts";
import { awaitFlags } from "./start-flags.ts";

const OTHER_HOSTS_LIMIT_MS = 20_000;
const POLL_MS = 500;

function runsManager(data: string, { nodes }: ClusterFile): boolean {
  return nodes.some(({ name }) => {
    const file = dataLayout(data).membership(name);
    const { servers = [] } = existsSync(file) ? (JSON.parse(readFileSync(file, "utf8")) as MembershipMessage) : {};
    return servers.some(({ component, desired }) => component === "configuration-manager" && desired === "running");
  });
}

function shortage({ degrees, nodes }: ClusterStatus): string | undefined {
  const lacking = Object.entries(degrees).filter(([, { live, quorum }]) => live < quorum);
  if (lacking.length === 0) return undefined;
  const down = nodes.filter(({ state }) => state !== "up").map(({ name }) => name);
  const components = lacking.map(([component]) => component).join(", ");
  return `too few servers of ${components} are up${down.length > 0 ? `; start ${down.join(", ")}` : ""}`;
}

/** Resolves with the reason if the cluster does not serve clients yet. */
export async function awaitFirstHost(
  cluster: ClusterFile,
  data: string,
  print: (line: string) => void,
  interrupted: AbortSignal,
): Promise<string | undefined> {
  if (!runsManager(data, cluster)) {
    print("the configuration manager runs on another host; run redoubt status there");
    await awaitFlags(data, print, interrupted);
    return undefined;
  }
  await awaitReady(cluster, data, print, interrupted, ["configuration manager", "console"]);
  await awaitFlags(data, print, interrupted);
  const running = new RunningCluster(data, cluster);
  let status = await running.status();
  const used = status.nodes.filter(({ servers }) => servers.length > 0);
  if (!used.some(({ servers }) => servers.some(({ component }) => component === "traffic-regulator"))) {
    const missing = (cluster.host?.expectedNodes ?? 0) - status.nodes.length;
    if (missing > 0)
      return `its servers start when ${missing} more ${missing === 1 ? "node has" : "nodes have"} joined`;
    return "its servers start when nodes with all roles and enough slots have joined";
  }
  if (used.every((node) => cluster.nodes.some(({ name }) => name === node.name))) {
    await awaitReady(cluster, data, print, interrupted, ["traffic regulator"]);
    status = await running.status().catch(() => status);
    if (tasksOf(status.actions).length === 0) return undefined;
  }
  const progress = running.watchProgress(print);
  for (let endsAtMs = performance.now() + OTHER_HOSTS_LIMIT_MS; performance.now() < endsAtMs;) {
    if (shortage(status) === undefined) break;
    await pause(POLL_MS);
    if (await progress.poll(performance.now())) endsAtMs = performance.now() + OTHER_HOSTS_LIMIT_MS;
    interrupted.throwIfAborted();
    status = await running.status().catch(() => status);
  }
  return shortage(status);
}
