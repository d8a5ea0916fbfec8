/** Arranges the picture of the cluster: a lane for each group, a row for each node, and the nodes by host. Pure. */
import { type FeedComponent, type TaskProgress, tasksOf } from "@redoubt/shared";
import type { ClusterNode, ClusterServer, ClusterStatus, DegreePlan } from "../../../live/types.ts";

const laneOrder: readonly FeedComponent[] = [
  "traffic-regulator",
  "execution-server",
  "state-replica",
  "acceptance-test-server",
  "state-master",
  "configuration-manager",
];

/** In the optimized profile, acceptance tests run in the replicas and have no lane. */
export const lanesOf = (profile: string): FeedComponent[] =>
  laneOrder.filter((lane) => lane !== "acceptance-test-server" || profile !== "optimized");

export interface DrawnServer {
  name: string;
  component: FeedComponent;
  /** Absent for a server that exists only in the plan. */
  status?: ClusterServer | undefined;
  planned?: "added" | "removed" | undefined;
  task?: TaskProgress | undefined;
}

export interface DrawnNode {
  name: string;
  /** Absent for a pod that the plan would create. */
  status?: ClusterNode | undefined;
  servers: DrawnServer[];
}

export interface DrawnHost {
  name: string;
  /** Also those that are folded away. */
  nodeCount: number;
  nodes: DrawnNode[];
}

export type DrawnPlan = Pick<DegreePlan, "component"> & {
  steps: readonly Pick<DegreePlan["steps"][number], "action" | "server" | "node">[];
};

const byName = (one: { name: string }, other: { name: string }): number =>
  one.name.localeCompare(other.name, "en", { numeric: true });

export function nodesOf({ nodes, actions }: Pick<ClusterStatus, "nodes" | "actions">, plan?: DrawnPlan): DrawnNode[] {
  const tasks = tasksOf(actions);
  const drawn = new Map<string, DrawnNode>();
  for (const status of nodes) {
    const servers = status.servers.map((each): DrawnServer => {
      const { name, component } = each;
      const isRemoved = plan?.steps.some(({ action, server }) => action === "stop" && server === name);
      const task = tasks.find(({ server }) => server === name);
      return { name, component, status: each, planned: isRemoved ? "removed" : undefined, task };
    });
    drawn.set(status.name, { name: status.name, status, servers });
  }
  for (const { action, server, node } of plan?.steps ?? []) {
    if (plan === undefined || action !== "start") continue;
    const row = drawn.get(node) ?? { name: node, servers: [] };
    if (row.servers.some(({ name }) => name === server)) continue;
    row.servers.push({ name: server, component: plan.component, planned: "added" });
    drawn.set(node, row);
  }
  return [...drawn.values()].sort(byName);
}

const needsEyes = ({ status, servers }: DrawnNode, focus: FeedComponent | undefined): boolean =>
  status?.state !== "up" ||
  servers.some(
    (each) =>
      each.component === focus || each.status?.state !== "up" || each.status.unready || each.status.change || each.task,
  );

/**
 * At most `limit` nodes, the busiest ones. A node is never left out while it has trouble, a change, or a server of the
 * group in `focus`.
 */
export function fold(nodes: readonly DrawnNode[], limit: number, focus?: FeedComponent): DrawnNode[] {
  const kept = new Set(nodes.filter((node) => needsEyes(node, focus)));
  for (const node of nodes.toSorted((one, other) => other.servers.length - one.servers.length))
    if (kept.size < limit) kept.add(node);
  return nodes.filter((node) => kept.has(node));
}

const machineOf = ({ name, status }: DrawnNode): string => status?.machine ?? name;

export function hostsOf(shown: readonly DrawnNode[], all: readonly DrawnNode[]): DrawnHost[] {
  return [...new Set(shown.map(machineOf))].map((machine) => {
    const nodes = shown.filter((node) => machineOf(node) === machine);
    return { name: machine, nodeCount: all.filter((node) => machineOf(node) === machine).length, nodes };
  });
}
