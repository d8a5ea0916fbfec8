/**
 * Decides which servers run where. It turns the desired degrees into a placement and the placement into a signed
 * membership for each node, and keeps every server's peer directory current. Each change increases the version;
 * unchanged entries are left alone.
 */
import { createHash } from "node:crypto";
import {
  type PlaceableNode,
  type PlacementFailure,
  placeServers,
  type ServerComponent,
  type WantedCounts,
} from "@redoubt/protocol";
import {
  type DetectorFeed,
  type DirectoryMessage,
  type MembershipMessage,
  type NodeRecord,
  ok,
  type Result,
  type ServerName,
} from "@redoubt/shared";
import type { ClusterFile } from "../../runtime/configuration/cluster-file.ts";
import { signMembership } from "../../runtime/membership-file.ts";
import type { ServerProcess } from "../../runtime/server-process.ts";
import { type MemoryPart, nextVersion } from "../storage/memory.ts";
import type { CertificateIssuer } from "./certificates.ts";
import { nodesOf, recordsOf } from "./node-list.ts";
import { companionsOf, FIRST_INCARNATION, orderOf, type PlacedServer, peersOf, settingsOf } from "./orders.ts";

type Memory = MemoryPart<"membership", "nodes" | "registry" | "applications">;

/** The process's interface to the links. */
export interface MembershipLinks {
  readonly environment: Pick<ServerProcess["environment"], "server">;
  readonly send: (to: ServerName, message: MembershipMessage | DirectoryMessage) => void;
  readonly takeDirectory: (directory: DirectoryMessage) => void;
}

export class Membership {
  readonly #cluster: ClusterFile;
  readonly #memory: Memory;
  readonly #server: MembershipLinks;
  readonly #certificates: CertificateIssuer;
  readonly #signingKey: string;
  readonly #onPlaced: (placement: readonly PlacedServer[]) => void;
  #temporary: readonly ServerName[] = [];
  #directory: DirectoryMessage | undefined;
  /** A digest of the current version, to detect changes. */
  #ordered = "";

  constructor(parts: {
    readonly cluster: ClusterFile;
    readonly memory: Memory;
    readonly server: MembershipLinks;
    readonly certificates: CertificateIssuer;
    readonly signingKey: string;
    readonly onPlaced: (placement: readonly PlacedServer[]) => void;
  }) {
    this.#cluster = parts.cluster;
    this.#memory = parts.memory;
    this.#server = parts.server;
    this.#certificates = parts.certificates;
    this.#signingKey = parts.signingKey;
    this.#onPlaced = parts.onPlaced;
  }

  get placement(): readonly PlacedServer[] {
    return this.#memory.value.placement;
  }

  get wanted(): WantedCounts {
    return this.#memory.value.wanted;
  }

  get version(): number {
    return this.#memory.value.membershipVersion;
  }

  get isPlaced(): boolean {
    return this.placement.length > 0;
  }

  /** A joined node is a machine of its own. A pod's machine is its Kubernetes node. */
  get nodes(): (NodeRecord & Pick<PlaceableNode, "machine" | "isClosed">)[] {
    const { value } = this.#memory;
    return nodesOf(this.#cluster, value).map((node) => ({
      ...node,
      ...(node.joinedAt !== null && { machine: this.#cluster.kubernetes ? node.domain : node.name }),
      ...((node.state === "leaving" || value.nodes[node.name]?.state === "down") && { isClosed: true }),
    }));
  }

  find(server: ServerName): PlacedServer | undefined {
    return this.placement.find((placed) => placed.server === server);
  }

  nodeOf(server: ServerName): string {
    return this.find(server)?.node ?? "unknown";
  }

  of(component: ServerComponent): PlacedServer[] {
    return this.placement.filter((placed) => placed.component === component);
  }

  /** Places the wanted servers; fails, and changes nothing, when slots are missing. `leaving` go first from a group that shrinks. */
  want(wanted: WantedCounts, leaving: readonly ServerName[] = []): Result<void, PlacementFailure> {
    const current = this.placement;
    const placed = placeServers(this.nodes, wanted, current, leaving);
    if (!placed.ok) return placed;
    const before = new Map(current.map((entry) => [entry.server, entry]));
    this.#memory.value.wanted = { ...wanted };
    this.#memory.value.placement = placed.value.map(
      (entry) => before.get(entry.server) ?? { ...entry, incarnation: FIRST_INCARNATION },
    );
    this.#issue();
    return ok(undefined);
  }

  /** Replaces the server's process. `entry` is a drill's entry file for the next process, or for all if `isLasting`. */
  replace(server: ServerName, entry?: string, isLasting = false): boolean {
    const placed = this.#memory.value.placement.find((candidate) => candidate.server === server);
    if (!placed) return false;
    placed.incarnation = nextVersion(0).toString(36);
    delete placed.settings;
    if (entry === undefined) delete placed.entry;
    else placed.entry = entry;
    if (isLasting) placed.entryLasts = true;
    else delete placed.entryLasts;
    this.#issue();
    return true;
  }

  /**
   * Runs a change of the cluster's configuration. An agent restarts a server whose order changes, so each keeps its
   * settings until it is replaced. Returns the servers whose settings are outdated.
   */
  keepSettingsDuring(change: () => void): PlacedServer[] {
    const { placement } = this.#memory.value;
    for (const placed of placement) placed.settings ??= settingsOf(placed, this.#cluster);
    change();
    for (const placed of placement)
      if (JSON.stringify(placed.settings) === JSON.stringify(settingsOf(placed, this.#cluster))) delete placed.settings;
    return placement.filter(({ settings }) => settings !== undefined);
  }

  /**
   * Places a server on another node, where it starts without its files. Its old process must have exited or been cut off.
   * @param rebuild has any journal of that name on the new node emptied first
   */
  relocate(server: ServerName, node: string, rebuild: string | undefined): void {
    const { value } = this.#memory;
    const from = this.nodeOf(server);
    const incarnation = nextVersion(0).toString(36);
    value.placement = value.placement.map((placed) =>
      placed.server === server
        ? { server, component: placed.component, node, incarnation, ...(rebuild && { rebuild }) }
        : placed,
    );
    this.#certificates.revokeServer(from, server);
    this.#issue();
  }

  /** Stops a server and keeps it stopped, or restarts it (undefined). It keeps its slot. False if it is unknown. */
  end(server: ServerName, ended: "stopped" | "killed" | undefined, by?: string): boolean {
    const placed = this.#memory.value.placement.find((candidate) => candidate.server === server);
    if (!placed) return false;
    if (ended === undefined) delete placed.ended;
    else placed.ended = ended;
    if (ended === undefined || by === undefined) delete placed.endedBy;
    else placed.endedBy = by;
    this.#issue();
    return true;
  }

  /** Has the journal emptied before the server's next process starts, or withdraws that (undefined). It stops nothing. */
  orderRebuild(server: ServerName, rebuild: string | undefined): void {
    const placed = this.#memory.value.placement.find((candidate) => candidate.server === server);
    if (!placed || placed.rebuild === rebuild) return;
    if (rebuild === undefined) delete placed.rebuild;
    else placed.rebuild = rebuild;
    this.#issue();
  }

  /** Sends a node its membership if it has an older version. */
  bringUpToDate(node: string, knownVersion: number): void {
    // An agent with a newer version got it from a manager whose memory file was lost.
    if (knownVersion > this.version) {
      this.#memory.value.membershipVersion = nextVersion(knownVersion);
      this.#memory.changed();
    }
    if (!this.isPlaced || knownVersion === this.version) return;
    this.#server.send(node, this.membershipOf(node));
  }

  /** Sends everyone a new directory immediately, after a placement change or a revocation. */
  publishDirectory(): void {
    const { value } = this.#memory;
    value.directoryVersion = nextVersion(value.directoryVersion);
    this.#directory = undefined;
    this.#memory.write();
    const { directory } = this;
    this.#server.takeDirectory(directory);
    for (const { server } of directory.peers) this.sendDirectory(server);
  }

  /** Tells these servers that they are temporary, and all others that they are not. */
  markTemporary(servers: readonly ServerName[]): void {
    if (servers.join() === this.#temporary.join()) return;
    this.#temporary = servers;
    this.publishDirectory();
  }

  sendDirectory(server: ServerName): void {
    if (server !== this.#server.environment.server) this.#server.send(server, this.directory);
  }

  /** Publishes changed application versions: to servers at once, and to node disks with a new membership. */
  applicationsChanged(): void {
    if (this.isPlaced) this.#issue();
  }

  /** Sets the detector files that the agents follow. */
  watch(detectors: readonly DetectorFeed[]): void {
    this.#memory.value.detectors = [...detectors];
    if (this.isPlaced) this.#issue();
  }

  get #applications(): Pick<DirectoryMessage, "applications"> {
    const { applications } = this.#memory.value;
    if (!applications) return {};
    const { known, ready, candidate } = applications;
    return { applications: { known, ready, ...(candidate === undefined ? {} : { candidate }) } };
  }

  get #peers(): DirectoryMessage["peers"] {
    return peersOf(this.placement, recordsOf(this.#cluster, this.#memory.value), this.#cluster.portBase);
  }

  get directory(): DirectoryMessage {
    this.#directory ??= {
      kind: "directory",
      version: this.#memory.value.directoryVersion,
      peers: this.#peers.map((peer) => (this.#temporary.includes(peer.server) ? { ...peer, isTemporary: true } : peer)),
      revokedSerials: this.#certificates.revokedSerials,
      manager: this.#server.environment.server,
      ...(this.#memory.epoch !== undefined && { managerEpoch: this.#memory.epoch }),
      ...this.#applications,
    };
    return this.#directory;
  }

  /** Reissues the saved placement after a start, or after the nodes have changed. The version changes only if the content does. */
  resume(): void {
    if (this.isPlaced) this.#issue();
  }

  #issue(): void {
    const ordered = createHash("sha256")
      .update(JSON.stringify(this.nodes.map(({ name }) => this.#contentOf(name))))
      .update(JSON.stringify(this.#peers))
      .update(JSON.stringify(this.#applications))
      // Agents must store a membership with the new signature before a rotation retires the old key.
      .update(this.#signingKey)
      .update(`${this.#server.environment.server}${this.#memory.epoch ?? ""}`)
      .digest("hex");
    if (ordered !== this.#ordered && ordered !== this.#memory.value.orderedDigest) {
      this.#memory.value.membershipVersion = nextVersion(this.version);
      this.#memory.value.orderedDigest = ordered;
    }
    this.#ordered = ordered;
    this.#onPlaced(this.placement);
    this.publishDirectory();
    for (const { name } of this.nodes) this.#server.send(name, this.membershipOf(name));
  }

  #contentOf(node: string) {
    const detectors = this.#memory.value.detectors?.filter((feed) => feed.node === node) ?? [];
    return {
      servers: this.placement.filter((placed) => placed.node === node).map((placed) => orderOf(placed, this.#cluster)),
      companions: companionsOf(node, this.placement, this.#cluster),
      ...(detectors.length > 0 && { detectors }),
    };
  }

  membershipOf(node: string): MembershipMessage {
    const { version, directory } = this;
    const content = this.#contentOf(node);
    return signMembership({ kind: "membership", version, node, ...content, directory }, this.#signingKey);
  }
}
