/**
 * Builds what a node agent must run for each placed server: port, incarnation and settings. The same placement gives
 * the same result, so a new manager restarts nothing.
 */
import type { ServerComponent } from "@redoubt/protocol";
import { serverNumber } from "@redoubt/protocol";
import type { CompanionOrder, NodeRecord, PeerAddress, ServerName, ServerOrder } from "@redoubt/shared";
import type { ClusterFile } from "../../runtime/configuration/cluster-file.ts";
import { MEMORY_BUDGETS, usersOfBudget } from "../../runtime/configuration/memory-budgets.ts";
import { listenerSettings } from "../../runtime/configuration/listener-settings.ts";
import { portsOf } from "../../runtime/ports.ts";

export interface PlacedServer {
  readonly server: ServerName;
  readonly component: ServerComponent;
  readonly node: string;
  readonly incarnation: string;
  readonly entry?: string | undefined;
  /** Every later process runs the entry too, not only the next one. */
  readonly entryLasts?: boolean | undefined;
  readonly ended?: "stopped" | "killed" | undefined;
  readonly endedBy?: string | undefined;
  readonly rebuild?: string | undefined;
  /** Takes the place of the cluster's current settings. */
  readonly settings?: Readonly<Record<string, string>> | undefined;
}

/** Must match the launcher's value, or the manager would cause its own restart. */
export const FIRST_INCARNATION = "1";

/** A server's initial peers. Later changes come through the directory, so they restart no process. */
const firstOf = ({ degrees }: ClusterFile, component: ServerComponent): string =>
  Array.from({ length: degrees[component] }, (_, index) => `${component}-${index + 1}`).join();

export function orderOf(placed: PlacedServer, cluster: ClusterFile): ServerOrder {
  const { server, component, incarnation, entry, entryLasts, ended, rebuild } = placed;
  const port = portsOf(cluster.portBase).server(component, serverNumber(server));
  const settings = {
    ...(placed.settings ?? settingsOf(placed, cluster)),
    ...(entry === undefined ? {} : { entry, ...(entryLasts ? { entryLasts: "true" } : {}) }),
  };
  return { server, component, port, desired: ended ?? "running", incarnation, settings, ...(rebuild && { rebuild }) };
}

export function settingsOf({ server, component }: PlacedServer, cluster: ClusterFile): Record<string, string> {
  if (component === "configuration-manager") return {};
  const ports = portsOf(cluster.portBase);
  const common = {
    application: cluster.application,
    masters: firstOf(cluster, "state-master"),
    regulators: firstOf(cluster, "traffic-regulator"),
    // Stands for the primary manager, which the directory identifies.
    managers: "configuration-manager-1",
    profile: cluster.profile,
    ...Object.fromEntries(Object.entries(cluster.settings).filter(([name]) => usersOfBudget(name).includes(component))),
  };
  if (component === "state-master") {
    const number = serverNumber(server);
    const { metadataRetentionMs } = cluster.settings;
    return {
      ...common,
      ...(metadataRetentionMs === undefined ? {} : { metadataRetentionMs }),
      postgres: `master-${number}`,
      postgresPort: String(ports.masterPostgres(number)),
      keepDatabase: "true",
    };
  }
  if (component === "traffic-regulator") {
    return {
      ...common,
      strictPaper: String(cluster.strictPaper),
      ...(cluster.settings.idempotencyWindowMs && { idempotencyWindowMs: cluster.settings.idempotencyWindowMs }),
      ...(cluster.configurationVersionMin && { configurationVersionMin: String(cluster.configurationVersionMin) }),
      ...listenerSettings(cluster.door),
      ...(cluster.door?.userIssuers && { userIssuers: JSON.stringify(cluster.door.userIssuers) }),
      clientApiPort: String(ports.clientApi),
      // Unused, but a change of settings would restart the regulators of a cluster that is being upgraded.
      nodeAddresses: cluster.nodes.map(({ address }) => address).join(","),
    };
  }
  const ofReplicas = Object.entries(cluster.settings).filter(
    ([name]) => name !== "rejuvenationMs" && name !== "erasureDelayMs" && !(name in MEMORY_BUDGETS),
  );
  return component === "state-replica" ? { ...Object.fromEntries(ofReplicas), ...common } : common;
}

/** One console runs on each host that has a manager. The first host may have several nodes. */
export function companionsOf(node: string, placement: readonly PlacedServer[], cluster: ClusterFile): CompanionOrder[] {
  const isOfFirstHost = (name: string): boolean => cluster.nodes.some((each) => each.name === name);
  const isOnHost = (other: string): boolean => other === node || (isOfFirstHost(other) && isOfFirstHost(node));
  const home = placement.find((placed) => placed.component === "configuration-manager" && isOnHost(placed.node))?.node;
  if (node !== home) return [];
  const ports = portsOf(cluster.portBase);
  const settings = { port: String(ports.console), authPostgresPort: String(ports.authPostgres) };
  return [{ name: "console", incarnation: FIRST_INCARNATION, settings }];
}

/**
 * All addresses: agents first, then servers by name.
 * @param nodes with the removed ones, whose servers keep their entries until they are placed elsewhere
 */
export function peersOf(
  placement: readonly PlacedServer[],
  nodes: readonly NodeRecord[],
  portBase: number,
): PeerAddress[] {
  const ports = portsOf(portBase);
  const addresses = new Map(nodes.map(({ name, address }) => [name, address]));
  const agents = nodes
    .filter(({ state }) => state !== "removed")
    .map(({ name, address, port }) => ({ server: name, component: "node-agent" as const, address, port }));
  const servers = placement.map(({ server, component, node }) => ({
    server,
    component,
    address: addresses.get(node) ?? "127.0.0.1",
    port: ports.server(component, serverNumber(server)),
  }));
  return [...agents, ...servers.sort((left, right) => (left.server < right.server ? -1 : 1))];
}
