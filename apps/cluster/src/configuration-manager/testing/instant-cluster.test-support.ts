/** The manager's real records and placement, with agents and masters that carry out commands immediately. */
import { DEFAULT_NODE_ROLES, type NodeRecord } from "@redoubt/shared";
import { pino } from "pino";
import { generateEvidenceKeyPair } from "../../adapters/certificates/index.ts";
import type { ClusterFile } from "../../runtime/configuration/cluster-file.ts";
import { processIncarnation } from "../../runtime/incarnation.ts";
import { NodeRecords } from "../cluster/nodes/node-records.ts";
import type { PlacementAnswer } from "../links/state-link.ts";
import { CertificateIssuer } from "../membership/certificates.ts";
import { DisruptionGate } from "../membership/disruption-gate.ts";
import { Membership } from "../membership/membership.ts";
import type { NodeView, ServerView } from "../membership/views.ts";
import type { MemoryFile } from "../storage/memory.ts";

export const wanted = {
  "configuration-manager": 1,
  "traffic-regulator": 2,
  "state-master": 3,
  "state-replica": 3,
  "execution-server": 3,
};
const cluster = {
  portBase: 20_000,
  nodes: [{ name: "node-1", address: "10.0.0.1", port: 20_009 }],
  host: { address: "10.0.0.1" },
  slotsPerNode: 32,
  degrees: wanted,
  settings: {},
} as unknown as ClusterFile;

const STANDBYS = Object.fromEntries([1, 2, 3].map((number) => [`lag.traffic-regulator-${number}`, 0]));

const signingKey = (await generateEvidenceKeyPair()).privateKeyPem;
const ignore = (): void => undefined;

export class InstantCluster {
  readonly down = new Set<string>();
  /** Servers that are not ready, such as those that are copying their data. */
  readonly unready = new Set<string>();
  /** Masters that are filling their databases. */
  readonly filling = new Set<string>();
  /** Replicas that the masters still list under this journal. */
  readonly staleJournals = new Map<string, string>();
  readonly incidents: string[] = [];
  primary = "traffic-regulator-1";
  /** How often each agent was restarted, and each server's process captured. */
  readonly restarts = new Map<string, number>();
  nodes!: NodeRecords;
  membership!: Membership;

  /** The parts of a new manager, which knows only this memory. */
  partsOver(memory: MemoryFile) {
    const nodes = new NodeRecords(cluster, memory, "node-1");
    const environment = { server: "configuration-manager-1" };
    const server = { environment, send: ignore, takeDirectory: ignore, log: pino({ enabled: false }) };
    const certificates = new CertificateIssuer(undefined as never, memory);
    const membership = new Membership({ cluster, memory, certificates, signingKey, server, onPlaced: ignore });
    const world = Object.assign(this, { nodes, membership });
    const registry = {
      node: (name = "") => this.#node(name),
      server: (name: string) => this.#server(name),
      get nodes() {
        return nodes.all.flatMap(({ name }) => world.#node(name) ?? []);
      },
      get servers() {
        return membership.placement.flatMap((placed) => world.#server(placed.server) ?? []);
      },
      of: (component: string): ServerView[] => registry.servers.filter((view) => view.component === component),
      live: (component: string): number => registry.of(component).filter(registry.isSound).length,
      isSound: ({ state }: ServerView) => state === "up",
    };
    const degrees = () => ({ changeTo: () => undefined, surge: { serversOf: () => [] } });
    return {
      gate: new DisruptionGate({ cluster, memory, membership, registry, degrees }),
      server,
      cluster,
      memory,
      membership,
      nodes,
      registry,
      joining: { revoke: async (name: string) => this.revoke(name) },
      regulator: {
        get name() {
          return world.primary;
        },
        drain: ignore,
        endDrain: ignore,
        configure: ignore,
      },
      state: { placement: async () => this.#groups },
      admission: { release: ignore, endRelease: ignore, waitsFor: async () => undefined },
      feed: { record: async () => [] },
      incidents: {
        report: async ({ title }: { title: string }) => void this.incidents.push(title),
        close: async () => undefined,
      },
      restartProblem: async () => undefined,
    };
  }

  restart(name: string): void {
    this.restarts.set(name, (this.restarts.get(name) ?? 0) + 1);
  }

  join(name: string, roles: NodeRecord["roles"] = DEFAULT_NODE_ROLES): void {
    const record = { name, address: name, port: 1, roles, domain: name, slots: 32, joinedAt: 1, key: name };
    this.nodes.put({ ...record, state: "active" });
  }

  revoke(name: string): "node" {
    this.nodes.update(name, { state: "removed" });
    return "node";
  }

  on(node: string): string[] {
    return this.membership.placement.flatMap((placed) => (placed.node === node ? [placed.server] : []));
  }

  get stopped(): string[] {
    return this.membership.placement.flatMap(({ server, ended }) => (ended ? [server] : []));
  }

  #node(name: string): NodeView | undefined {
    const process = { name, pid: 1, startedAt: this.restarts.get(name) ?? 0 };
    const view = { ...process, state: this.down.has(name) ? "down" : "up", membershipVersion: this.membership.version };
    return this.nodes.get(name) && (view as NodeView);
  }

  #server(server: string): ServerView | undefined {
    const placed = this.membership.find(server);
    if (!placed) return undefined;
    const incarnation = processIncarnation(placed.incarnation, 1, this.restarts.get(server) ?? 0);
    const isUp = !placed.ended && this.#node(placed.node)?.state === "up" && !this.unready.has(server);
    return {
      ...placed,
      state: isUp ? "up" : "down",
      report: { incarnation, rebuilt: placed.rebuild, pid: placed.ended ? null : 1, state: "running" },
      health: {
        incarnation,
        role: server === this.primary || placed.component === "state-master" ? "primary" : "backup",
        counters: { ...STANDBYS, rebuilding: Number(this.filling.has(server)) },
      },
    } as unknown as ServerView;
  }

  get #groups(): PlacementAnswer {
    const replicas = this.membership.of("state-replica");
    const journals = Object.fromEntries(
      replicas.map(({ server, node, rebuild }) => [server, this.staleJournals.get(server) ?? rebuild ?? node]),
    );
    return [
      { epoch: 1, settledEpoch: 1, faultsTolerated: 1, members: Object.keys(journals), journals },
    ] as PlacementAnswer;
  }
}
