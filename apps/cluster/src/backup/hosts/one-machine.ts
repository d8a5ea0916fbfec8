/** Turns the description of a cluster that other hosts could join into that of a cluster on this machine alone. */
import { createHash } from "node:crypto";
import { locationOf } from "@redoubt/database/examine";
import { chooseNode, type Placement, serverNumber } from "@redoubt/protocol";
import { DEFAULT_NODE_SLOTS, SERVER_COMPONENTS } from "@redoubt/shared";
import type { About } from "../../archive/format.ts";
import { FIRST_INCARNATION, type PlacedServer } from "../../configuration-manager/membership/orders.ts";
import type { ManagerMemory } from "../../configuration-manager/storage/memory-parts.ts";
import { storedNodesShape } from "../../configuration-manager/storage/stored-nodes.ts";
import { RefusedError } from "../../runtime/command-errors.ts";
import type { ClusterFile } from "../../runtime/configuration/cluster-file.ts";
import { isWildcard } from "../../runtime/configuration/remote-file.ts";
import { withEntries } from "../../runtime/configuration/setting-changes.ts";
import type { ExternalDatabases } from "../../runtime/databases.ts";
import { isLoopback } from "../../runtime/joining/addresses.ts";
import { type Inventory, names } from "../inventory.ts";

/** As in a new cluster on one machine, and few enough to share one address when it grows again. */
export const MERGED_NODES = 5;

export interface MergedHosts {
  readonly cluster: ClusterFile;
  /** The text of the manager's memory. */
  readonly memory: string;
  /** Where a file of the backup belongs, now that its server may be on another node. */
  readonly pathOf: (name: string) => string;
  readonly warnings: readonly string[];
}

/** Managers have no state of their own, and `redoubt up` starts number 1 on the first node. */
function reassign(before: readonly PlacedServer[], { nodes, slotsPerNode }: ClusterFile): PlacedServer[] {
  const component = "configuration-manager";
  const managers = before
    .filter((placed) => placed.component === component)
    .map((_, index) => ({ server: `${component}-${index + 1}`, component, incarnation: FIRST_INCARNATION }) as const);
  const others = SERVER_COMPONENTS.filter((each) => each !== component).flatMap((each) =>
    before
      .filter((placed) => placed.component === each)
      .sort((left, right) => serverNumber(left.server) - serverNumber(right.server)),
  );
  const placeable = nodes.map(({ name }) => ({ name, slots: slotsPerNode }));
  // Regulators keep off the managers' nodes, so both are placed before the rest.
  const regulators = others.filter((placed) => placed.component === "traffic-regulator");
  const ordered = [...managers.slice(0, 1), ...regulators, ...managers.slice(1)];
  const placed: (PlacedServer & Placement)[] = [];
  for (const server of [...ordered, ...others.filter((each) => !regulators.includes(each))]) {
    const node = chooseNode(placeable, placed, server) ?? placeable[0];
    placed.push({ ...server, node: node?.name ?? "" });
  }
  return placed;
}

/** The moves end with the restore, and nothing else would withdraw their orders to stop a server or to empty its journal. */
function withoutMoves({ placement, moveJob }: ManagerMemory): PlacedServer[] {
  const moves = moveJob?.state === "running" ? moveJob.moves : [];
  return placement.map((placed) => {
    const move = moves.find(({ server }) => server === placed.server);
    if (move?.state === "starting") return { ...placed, rebuild: undefined };
    return move?.state === "stopping" && !move.wasStopped ? { ...placed, ended: undefined } : placed;
  });
}

function addressWarnings({ door, remote }: ClusterFile): string[] {
  return Object.entries({ "--client-address": door?.address, "--admin-address": remote?.address }).flatMap(
    ([flag, address]) =>
      address === undefined || isWildcard(address) || isLoopback(address)
        ? []
        : [`the cluster listens on ${address}; if this machine has another address, pass ${flag} to redoubt up`],
  );
}

/** @param nodes of the restored cluster */
export function mergeHosts(inventory: Inventory, nodes: ClusterFile["nodes"]): MergedHosts {
  const saved = JSON.parse(inventory.memory) as ManagerMemory;
  const { host: _host, kubernetes: _kubernetes, ...rest } = withEntries(inventory.cluster, saved.settings?.entries);
  const cluster = { ...rest, nodes, slotsPerNode: Math.max(rest.slotsPerNode, DEFAULT_NODE_SLOTS) };
  const placement = reassign(withoutMoves(saved), cluster);
  const ofHosts = [...Object.keys(storedNodesShape), "isCopy", "detectors", "moveJob"];
  const memory = {
    ...Object.fromEntries(Object.entries(saved).filter(([key]) => !ofHosts.includes(key))),
    placement,
    nodes: {},
    servers: {},
    ...(saved.drill && { drill: { ...saved.drill, node: nodes[0]?.name } }),
  };
  const pathOf = (name: string): string => {
    const journal = inventory.journals.find(({ folder }) => name.startsWith(`${folder}/`));
    if (!journal) return name;
    const node = placement.find(({ server }) => server === journal.server)?.node ?? "";
    return names.journal(node, journal.server) + name.slice(journal.folder.length);
  };
  return { cluster, memory: JSON.stringify(memory), pathOf, warnings: addressWarnings(cluster) };
}

/** Identifies the way into an external database without revealing it. */
export function accessDigest(cluster: string, url: string): string {
  const { username, password, searchParams } = new URL(url);
  const login = [searchParams.get("user") ?? username, searchParams.get("password") ?? password];
  return createHash("sha256")
    .update(JSON.stringify([cluster, locationOf(url), login]))
    .digest("hex");
}

/** A host of the original cluster that comes back would write into such a database. */
export function refuseFormerDatabases({ cluster, externalAccess = [] }: About, given: ExternalDatabases): void {
  const [name] = Object.entries(given).find(([, url]) => externalAccess.includes(accessDigest(cluster, url))) ?? [];
  if (name !== undefined)
    throw new RefusedError(
      `--database ${name}: the hosts of the original cluster have this URL and would write to it; name another database, or change its password`,
    );
}
