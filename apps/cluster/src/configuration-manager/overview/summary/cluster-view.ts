/** Cluster-wide operations: status, nodes, settings and shutdown. */
import type { ContractJson } from "@redoubt/application/internal";
import { domainTolerance, FIRST_MACHINE, keepsState, serverNumber } from "@redoubt/protocol";
import { type Confinement, DATA_FORMAT, type FeedEvent, PRODUCT_VERSION } from "@redoubt/shared";
import { buildsInUse } from "../../../adapters/postgres/index.ts";
import { hostPid } from "../../../adapters/supervisor/index.ts";
import type { Backups } from "../../cluster/backups/backups.ts";
import type { LongActions } from "../../cluster/jobs/long-actions.ts";
import type { NodeRecords } from "../../cluster/nodes/node-records.ts";
import type { Convictions } from "../../incidents/convictions/convictions.ts";
import type { BaseParts } from "../../links/base-parts.ts";
import type { LeaseHolders } from "../../links/lease-holders.ts";
import { type NodeView, type ServerView, writeFaultOf } from "../../membership/views.ts";
import type { Signatures } from "../../quarantine/signatures/signatures.ts";
import { holdsHistory } from "../../membership/history-holders.ts";
import type { Degrees } from "../../replication/degrees/degrees.ts";
import { layoutOf } from "../../replication/placement/layout.ts";
import type { Moves } from "../../replication/placement/moves.ts";
import type { TrafficView } from "../health/traffic.ts";
import type { ClusterHealth } from "../monitoring/types.ts";
import { usageOf } from "./node-usage.ts";
import type { ClusterStatus, NodeDetail, NodeStatus, RecentOperations, ServerStatus } from "./types.ts";
import { portsOf } from "../../../runtime/ports.ts";

/** The fields in which events name a node, a server or a client. */
const eventFields = {
  node: ["node", "subject"],
  server: ["server", "holder", "subject"],
  client: ["client", "subject"],
} as const;

export interface ClusterViewParts
  extends BaseParts<"server" | "cluster" | "database" | "registry" | "membership" | "regulator"> {
  readonly contract: ContractJson;
  readonly nodes: NodeRecords;
  readonly moves: Pick<Moves, "isArriving">;
  readonly degrees: Degrees;
  readonly holders: LeaseHolders;
  readonly traffic: TrafficView;
  readonly signatures: Signatures;
  readonly monitoring: { readonly health: ClusterHealth };
  readonly longActions: Pick<LongActions, "list">;
  readonly convictions: Pick<Convictions, "list">;
}

export class ClusterView {
  readonly #parts: ClusterViewParts;
  readonly #backups: Pick<Backups, "summary">;

  constructor(parts: ClusterViewParts, backups: Pick<Backups, "summary">) {
    this.#parts = parts;
    this.#backups = backups;
  }

  async status(): Promise<ClusterStatus> {
    const { cluster, registry, degrees, traffic } = this.#parts;
    const backup = this.#backups.summary();
    const convictions = this.#parts.convictions.list().convictions.filter(({ endedAt }) => endedAt === null);
    const actions = this.#parts.longActions.list();
    const clientReplies = this.#regulatorHealth?.counters.clientReplies;
    const [replicas, masters] = [registry.of("state-replica"), registry.of("state-master")];
    const paused = this.#parts.signatures.pauses;
    return {
      asOf: new Date().toISOString(),
      cluster: { name: cluster.name, profile: cluster.profile, startedAt: new Date(cluster.startedAt).toISOString() },
      version: PRODUCT_VERSION,
      dataFormat: DATA_FORMAT,
      nodes: registry.nodes.map((node) => nodeStatus(this.#parts, node)),
      degrees: degrees.all(),
      domains: domainTolerance(layoutOf(this.#parts)),
      history: {
        "state-replica": { complete: replicas.filter(holdsHistory).length, servers: replicas.length },
        "state-master": { complete: masters.filter(holdsHistory).length, servers: masters.length },
      },
      logs: traffic.logs,
      ...(clientReplies !== undefined && { clientReplies }),
      processes: processesOf(this.#parts),
      health: this.#parts.monitoring.health,
      postgres: buildsInUse(this.#parts.server.layout.postgresInstances),
      ...((backup.lastGoodAt ?? backup.nextAt ?? backup.failure) !== null && { backup }),
      ...(convictions.length > 0 && { convictions }),
      ...(actions.length > 0 && { actions }),
      ...(paused.length > 0 && { paused }),
      ...(cluster.development && { development: true as const }),
      ...(cluster.demo && { demo: true as const }),
    };
  }

  get #regulatorHealth(): ServerView["health"] {
    const { registry, regulator } = this.#parts;
    const view = registry.server(regulator.name);
    return view?.state === "up" ? view.health : undefined;
  }

  /** Null while no primary regulator reports them. */
  operations(): RecentOperations | null {
    const report = this.#regulatorHealth?.operations;
    if (report === undefined) return null;
    // To the minute, so that it does not waver with the age of the report.
    const since = Math.floor((Date.now() - report.seconds * 1_000) / 60_000) * 60_000;
    return { since: new Date(since).toISOString(), operations: report.operations };
  }

  async nodes(): Promise<NodeDetail[]> {
    const asOf = new Date().toISOString();
    return this.#parts.registry.nodes.map((node) => {
      const status = nodeStatus(this.#parts, node);
      return {
        ...status,
        asOf,
        version: node.version ?? null,
        usage: usageOf(node),
        slotsUsed: status.servers.length,
        since: new Date(node.since).toISOString(),
        lastHeartbeatAt: node.lastReportAt === null ? null : new Date(node.lastReportAt).toISOString(),
        heartbeats: node.heartbeats.history(Date.now()),
      };
    });
  }

  /** Newest first. */
  async eventsAbout(about: { kind: keyof typeof eventFields; name: string; limit: number }): Promise<FeedEvent[]> {
    const { kind, name, limit } = about;
    return this.#parts.database.answering((store) => store.feed.newestAbout(eventFields[kind], name, limit));
  }

  async settings(): Promise<{ clientUrl: string }> {
    return { clientUrl: `http://127.0.0.1:${portsOf(this.#parts.cluster.portBase).clientApi}` };
  }
}

function nodeStatus(parts: ClusterViewParts, node: NodeView): NodeStatus {
  const servers = parts.registry.servers
    .filter((view) => view.node === node.name)
    .sort((left, right) => byName(left, right))
    .map((view) => serverStatus(parts, view));
  return {
    name: node.name,
    address: node.address,
    machine: parts.membership.nodes.find(({ name }) => name === node.name)?.machine ?? FIRST_MACHINE,
    pid: node.state === "down" ? null : node.pid,
    state: node.state,
    ...causeOf(node),
    slots: parts.nodes.get(node.name)?.slots ?? 0,
    servers,
  };
}

const causeOf = ({ state, cause }: NodeView | ServerView): { cause?: string } => (state === "up" ? {} : { cause });

/** A server that cannot write does no work, although its process answers. */
function stateOf(view: ServerView): Pick<ServerStatus, "state" | "cause"> {
  const fault = view.state === "up" ? writeFaultOf(view) : undefined;
  return fault === undefined ? { state: view.state, ...causeOf(view) } : { state: "down", cause: fault };
}

const byName = (left: ServerView, right: ServerView): number =>
  left.component === right.component
    ? serverNumber(left.server) - serverNumber(right.server)
    : left.component < right.component
      ? -1
      : 1;

function serverStatus(parts: ClusterViewParts, view: ServerView): ServerStatus {
  const hosting = parts.cluster.profile === "optimized" && view.component === "state-replica";
  const isOwn = view.server === parts.server.environment.server;
  const { transferChanges, transferBytes, transferMs } = view.health?.counters ?? {};
  const lag = view.component === "traffic-regulator" ? parts.regulator.lagOf(view.server) : undefined;
  const change = parts.degrees.changeTo(view);
  return {
    name: view.server,
    component: view.component,
    pid: isOwn ? process.pid : (view.report?.pid ?? null),
    ...stateOf(view),
    ...(view.state === "up" && view.unready !== undefined && { unready: view.unready }),
    role: roleOf(parts, view),
    since: new Date(view.since).toISOString(),
    ...(parts.membership.find(view.server)?.ended === undefined ? {} : { stopped: true as const }),
    ...(change && { change }),
    ...(hosting ? { hosts: ["acceptance-test-server" as const] } : {}),
    ...(lag === undefined ? {} : { lag }),
    ...confinementOf(view).reduce((_, confinement) => ({ confinement }), {}),
    ...(view.report?.pid && view.report.separation ? { separation: view.report.separation } : {}),
    ...(transferMs !== undefined && transferChanges && transferBytes
      ? { transfer: { changes: transferChanges, bytes: transferBytes, ms: transferMs } }
      : {}),
  };
}

/** The current process's confinement; empty until it has reported. */
const confinementOf = ({ health, report }: ServerView): readonly Confinement[] =>
  health?.confinement && health.incarnation === report?.incarnation ? [health.confinement] : [];

/** An execution server's own report is untrusted, so lease holders come from the masters. */
function roleOf(parts: ClusterViewParts, { server, component, state, report, health }: ServerView): string {
  if (server === parts.server.environment.server) return "primary";
  if (keepsState(component) && parts.moves.isArriving(server)) return "copying its data";
  if (parts.registry.hasLostData(server)) return "lost its data";
  if (state === "starting") return "starting";
  if (component === "execution-server") return parts.holders.has(server) ? "lease holder" : "spare";
  return health !== undefined && health.incarnation === report?.incarnation ? health.role : "unknown";
}

/** Every cluster process of this machine that a trusted source reports, deduplicated and sorted by name. */
function processesOf({ nodes, registry, database, server }: ClusterViewParts): { name: string; pid: number }[] {
  const processes = new Map<string, number>();
  const add = (name: string, pid: number | null): void => {
    if (pid !== null) processes.set(name, pid);
  };
  for (const node of registry.nodes.filter(({ name }) => nodes.isHere(name))) {
    if (node.state !== "down") add(node.name, node.pid);
    for (const { name, pid } of node.processes) add(name, pid);
  }
  for (const { server: name, node, report, health } of registry.servers) {
    if (name === server.environment.server || !nodes.isHere(node)) continue;
    add(name, report?.pid ?? null);
    if (health?.incarnation !== report?.incarnation || !report?.pid) continue;
    const hasOwnPids = report.separation?.mechanism === "bubblewrap";
    for (const part of health?.processes ?? [])
      add(part.name, hasOwnPids ? (hostPid(report.pid, part.pid) ?? null) : part.pid);
  }
  add(server.environment.server, process.pid);
  for (const { name, pid } of database.processes) add(name, pid);
  return [...processes].map(([name, pid]) => ({ name, pid })).sort((left, right) => (left.name < right.name ? -1 : 1));
}
