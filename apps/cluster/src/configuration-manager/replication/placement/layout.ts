/** The cluster's machines and failure domains, and where its servers are among them. */
import { domainTolerance, type Layout, machineOf, type PlaceableNode, type Placement } from "@redoubt/protocol";
import type { Membership } from "../../membership/membership.ts";
import type { Registry } from "../../membership/registry.ts";
import { type TestedCluster, testersOf } from "../../membership/testers.ts";
import { isReady } from "../../membership/views.ts";
import type { HealthFinding } from "../../overview/health/types.ts";

export interface LayoutParts {
  readonly cluster?: TestedCluster;
  readonly membership: Pick<Membership, "placement"> & { readonly nodes: readonly PlaceableNode[] };
  readonly registry: Pick<Registry, "servers" | "node">;
}

export const layoutOf = ({ cluster = {}, membership, registry }: LayoutParts): Layout => ({
  acceptanceFaults: testersOf(cluster).acceptanceFaults,
  nodes: membership.nodes,
  placement: membership.placement,
  down: registry.servers.filter((view) => !isReady(view)).map(({ server }) => server),
});

export const hasSeveralMachines = (nodes: readonly PlaceableNode[]): boolean => new Set(nodes.map(machineOf)).size > 1;

/** The name of the node's machine, if that has further nodes and none of them reports. */
export function silentMachineOf({ membership, registry }: LayoutParts, name: string): string | undefined {
  const { nodes } = membership;
  const node = nodes.find((each) => each.name === name);
  if (node === undefined || !hasSeveralMachines(nodes)) return undefined;
  const neighbours = nodes.filter(({ machine }) => machine === node.machine);
  if (neighbours.length === 1 || neighbours.some((each) => registry.node(each.name)?.state === "up")) return undefined;
  return node.machine ?? registry.node(name)?.address;
}

/** The servers that are still placed on a revoked node. */
export const strandedServers = ({ placement, nodes }: LayoutParts["membership"]): Placement[] =>
  placement.filter(({ node }) => nodes.every(({ name }) => name !== node));

export function strandedFindings({ membership }: LayoutParts): HealthFinding[] {
  const stranded = strandedServers(membership);
  return [...new Set(stranded.map(({ node }) => node))].map((name) => {
    const servers = stranded.filter(({ node }) => node === name).map(({ server }) => server);
    const detail = `add a host for ${servers.join(", ")}, or use the other nodes with redoubt node remove ${name}`;
    return { level: "warning", title: `Servers of the revoked node ${name} have no node`, detail };
  });
}

/** On a single machine this is no news, and there is nothing to do about it. */
export function domainFindings(parts: LayoutParts): HealthFinding[] {
  if (!hasSeveralMachines(parts.membership.nodes)) return [];
  const detail = "spread the servers with redoubt node rebalance, add hosts, or raise a degree";
  return domainTolerance(layoutOf(parts))
    .risks.filter(({ stopsService }) => stopsService)
    .map(({ sentence }) => ({ level: "warning", title: sentence.replace(/\.$/, ""), detail }));
}
