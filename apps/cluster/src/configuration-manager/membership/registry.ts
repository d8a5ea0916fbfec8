/**
 * The registry of nodes and servers: the latest report of each agent and server, and the status derived from them. It
 * only observes and notifies; it issues no commands.
 */
import { type EndedProcess, endedBetween, judgeServer, ObserverClock, type ServerComponent } from "@redoubt/protocol";
import {
  type AttemptReport,
  type HealthReportMessage,
  type LimitWarning,
  type PolicyReport,
  type NodeState,
  otherRevisionText,
  type ServerCondition,
  type ServerHealthMessage,
  type ServerName,
  type ServerReport,
  type ServerState,
} from "@redoubt/shared";
import type { ClusterFile } from "../../runtime/configuration/cluster-file.ts";
import { inStep } from "../../runtime/in-step.ts";
import { REPORT_PERIOD_MS, RESTING_REPORT_PERIOD_MS } from "../../runtime/report-period.ts";
import { provedServers } from "../storage/conviction-records.ts";
import type { MemoryPart } from "../storage/memory.ts";
import { Heartbeats } from "./heartbeats.ts";
import { nodesOf } from "./node-list.ts";
import { judgeSilentNode } from "./node-liveness.ts";
import { Readiness, type ReplicaGroup } from "./readiness.ts";
import { ServerTasks } from "./server-tasks.ts";
import { isLive, isReady, type NodeView, type ServerView } from "./views.ts";

type Memory = MemoryPart<"registry", "nodes" | "membership" | "processes" | "convictions">;

const TICK_MS = 500;
/** `redoubt join` starts the agent only after the node has been admitted. */
const JOIN_GRACE_MS = 60_000;

/** After a reboot, and in containers, a new agent may have the pid of the previous one. */
const isOfSameAgent = (node: NodeView, message: HealthReportMessage): boolean =>
  node.pid === message.pid && node.startedAt === message.startedAt;

export interface RegistryListener {
  readonly onEnded: (view: ServerView, ended: EndedProcess) => void;
  readonly onServerState: (view: ServerView, from: ServerState) => void;
  readonly onNodeState: (view: NodeView, from: NodeState, cause: string) => void;
  /** A server's new process has reported for the first time, and needs the messages it missed. */
  readonly onNewProcess: (server: ServerName) => void;
  readonly onViolations: (reporter: ServerName, violations: ServerHealthMessage["violations"]) => void;
  /** Sandbox violations that an execution server reports for its workers. */
  readonly onAttempts: (view: ServerView, attempts: readonly AttemptReport[]) => void;
  readonly onPolicyReports?: (reports: readonly PolicyReport[]) => void;
  readonly onLimitWarnings?: (server: ServerName, warnings: readonly LimitWarning[]) => void;
  /** A condition prevents a running server from serving, or has cleared (undefined). */
  readonly onCondition: (server: ServerName, condition: ServerCondition | undefined) => void;
}

export class Registry {
  readonly #memory: Memory;
  readonly #nodes = new Map<string, NodeView>();
  readonly #servers = new Map<ServerName, ServerView>();
  readonly #clock = new ObserverClock(TICK_MS);
  readonly #readiness = new Readiness((component) => this.of(component));
  readonly #tasks = new ServerTasks(() => this.of("state-replica"));
  readonly #rest: () => void;
  readonly #self: ServerName | undefined;
  #listener: RegistryListener | undefined;
  #hasHeardAnAgent = false;
  #lostData: ReadonlySet<ServerName> = new Set();

  /** @param self this manager */
  constructor(cluster: ClusterFile, memory: Memory, self?: ServerName) {
    this.#memory = memory;
    this.#self = self;
    this.#clock.beat(performance.now());
    this.expectNodes(nodesOf(cluster, memory.value), 0);
    this.#rest = inStep(() => this.#tick(), TICK_MS);
  }

  /** Sets the expected nodes, and forgets all others. A new one's silence counts only after `graceMs`. */
  expectNodes(nodes: readonly { readonly name: string; readonly address: string }[], graceMs = JOIN_GRACE_MS): void {
    for (const name of this.#nodes.keys()) {
      if (nodes.some((node) => node.name === name)) continue;
      this.#nodes.delete(name);
      delete this.#memory.value.nodes[name];
    }
    const heardAtMs = this.#clock.at(performance.now()) + graceMs;
    for (const { name, address } of nodes) {
      const view = this.#nodes.get(name);
      if (view) {
        view.address = address;
        continue;
      }
      const known = this.#memory.value.nodes[name];
      this.#nodes.set(name, {
        name,
        address,
        state: known?.state ?? "unknown",
        cause: "no report received yet",
        since: known?.since ?? Date.now(),
        pid: null,
        startedAt: null,
        membershipVersion: -1,
        lastReportAt: null,
        host: undefined,
        processes: [],
        heartbeats: new Heartbeats(RESTING_REPORT_PERIOD_MS, Date.now()),
        heardAtMs,
      });
    }
  }

  listen(listener: RegistryListener): void {
    this.#listener = listener;
  }

  close(): void {
    this.#rest();
  }

  get nodes(): readonly NodeView[] {
    return [...this.#nodes.values()];
  }

  get servers(): readonly ServerView[] {
    return [...this.#servers.values()];
  }

  node(name: string): NodeView | undefined {
    return this.#nodes.get(name);
  }

  server(name: ServerName): ServerView | undefined {
    return this.#servers.get(name);
  }

  of(component: ServerComponent): readonly ServerView[] {
    return this.servers.filter((view) => view.component === component);
  }

  live(component: ServerComponent): number {
    return this.of(component).filter(isLive).length;
  }

  /** Whether a server counts towards its group's fault tolerance. One that is proved faulty uses up a fault. */
  isSound(view: ServerView): boolean {
    return isReady(view) && !provedServers(this.#memory.value.convictions).includes(view.server);
  }

  takeGroups(groups: readonly ReplicaGroup[]): void {
    this.#readiness.takeGroups(groups);
    for (const view of this.of("state-replica")) this.#judge(view);
  }

  /** These servers do not count as up until they have been rebuilt. */
  setLostData(servers: ReadonlySet<ServerName>): void {
    this.#lostData = servers;
  }

  hasLostData(server: ServerName): boolean {
    return this.#lostData.has(server);
  }

  /** Sets the expected servers, and forgets all others. */
  expect(placement: readonly { server: ServerName; component: ServerComponent; node: string }[]): void {
    const names = new Set(placement.map(({ server }) => server));
    for (const name of this.#servers.keys()) {
      if (names.has(name)) continue;
      this.#servers.delete(name);
      delete this.#memory.value.servers[name];
    }
    for (const { server, component, node } of placement) {
      // Nothing that a moved server's earlier process reported applies to the next one.
      if (this.#servers.get(server)?.node !== node) this.#servers.set(server, this.#newView(server, component, node));
    }
    this.#memory.changed();
  }

  /**
   * After a partition, an old connection can deliver its reports later than a new one. Such a report names processes that
   * have since been replaced, so it would make their successors seem to have exited.
   */
  isOutdated(from: string, message: HealthReportMessage): boolean {
    const node = this.#nodes.get(from);
    if (node?.sequence === undefined) return false;
    return isOfSameAgent(node, message) && message.sequence < node.sequence;
  }

  takeReport(from: string, message: HealthReportMessage): void {
    const node = this.#nodes.get(from);
    if (!node || message.node !== from) return;
    const isNewAgent = !isOfSameAgent(node, message);
    node.heardAtMs = this.#clock.at(performance.now());
    // The other agents' silence counts from the moment when one could be heard.
    if (!this.#hasHeardAnAgent)
      for (const other of this.#nodes.values()) other.heardAtMs = Math.max(other.heardAtMs, node.heardAtMs);
    this.#hasHeardAnAgent = true;
    node.lastReportAt = Date.now();
    node.clockOffsetMs = message.at - node.lastReportAt;
    node.heartbeats.beat(node.lastReportAt);
    node.pid = message.pid;
    node.version = message.version;
    node.isOfOtherRevision = false;
    node.startedAt = message.startedAt;
    node.sequence = message.sequence;
    node.membershipVersion = message.membershipVersion;
    node.host = message.host;
    const { figures } = message;
    if (figures) node.disk = { usedBytes: figures.diskUsedBytes, freeBytes: figures.diskFreeBytes };
    node.processes = message.processes;
    if (isNewAgent) this.#listener?.onNewProcess(from);
    this.#enterNode(node, "up", "its agent is reporting");
    for (const report of message.servers) this.#takeServerReport(node.name, report);
  }

  takeHealth(message: ServerHealthMessage): void {
    const view = this.#servers.get(message.server);
    if (!view) return;
    const isNew = view.health?.incarnation !== message.incarnation;
    const { condition } = message;
    if (condition !== view.health?.condition) this.#listener?.onCondition(message.server, condition);
    view.health = message;
    view.healthAtMs = this.#clock.at(performance.now());
    this.#readiness.takeHealth(view, view.healthAtMs);
    if (isNew) this.#listener?.onNewProcess(message.server);
    if (message.violations.length > 0) this.#listener?.onViolations(message.server, message.violations);
    if (message.attempts && message.attempts.length > 0) this.#listener?.onAttempts(view, message.attempts);
    if (message.policyReports) this.#listener?.onPolicyReports?.(message.policyReports);
    if (message.limitWarnings) this.#listener?.onLimitWarnings?.(message.server, message.limitWarnings);
    this.#judge(view);
  }

  /** Servers are of their agent's release, so only the names of nodes count. */
  noteOtherRevision(peer: string): void {
    const node = this.#nodes.get(peer);
    if (node) node.isOfOtherRevision = true;
  }

  /** A discarded process no longer counts as live, whatever it reports. */
  noteDiscarded(server: ServerName): void {
    const view = this.#servers.get(server);
    if (view) this.#judge(view);
  }

  #takeServerReport(node: string, report: ServerReport): void {
    const view = this.#servers.get(report.server);
    if (!view || view.node !== node) return;
    const previous = view.report;
    view.report = report;
    const hasReplayed = previous?.replay?.doneBytes !== report.replay?.doneBytes;
    if (previous?.incarnation !== report.incarnation || previous.state !== report.state || hasReplayed)
      view.runningSinceMs = this.#clock.at(performance.now());
    for (const ended of endedBetween(previous, report)) this.#listener?.onEnded(view, ended);
    this.#judge(view);
  }

  #tick(): void {
    const now = this.#clock.beat(performance.now());
    for (const node of this.#nodes.values()) {
      const heard = this.servers.filter((view) => view.node === node.name && view.health !== undefined);
      const verdict = judgeSilentNode({
        agentSilentMs: now - node.heardAtMs,
        serversSilentMs: now - Math.max(...heard.map(({ healthAtMs }) => healthAtMs)),
        hasAgentReported: this.#hasHeardAnAgent,
      });
      if (verdict)
        this.#enterNode(node, verdict.state, node.isOfOtherRevision ? otherRevisionText("it") : verdict.cause);
    }
    for (const view of this.#servers.values()) this.#judge(view);
  }

  #judge(view: ServerView): void {
    const { report, health } = view;
    const now = this.#clock.at(performance.now());
    const isHeard = health !== undefined && health.incarnation === (report ?? health).incarnation;
    view.unready = isHeard ? this.#readiness.causeOf(view) : undefined;
    view.progress = this.#tasks.progressOf(view, now);
    // This manager needs no report to know that it is up.
    if (view.server === this.#self && health !== undefined) {
      this.#enterServer(view, "up", "answers");
      return;
    }
    // Until its agent reports, a server's own report shows that it runs.
    const running = report ?? (health && { state: "running" as const, incarnation: health.incarnation });
    const verdict = judgeServer({
      report: running,
      stoppedBy: this.#memory.value.placement.find(({ server }) => server === view.server)?.endedBy,
      discarded: this.#memory.value.discarded.includes(`${view.server} ${running?.incarnation}`),
      health: isHeard
        ? { ready: health.ready, silentMs: now - view.healthAtMs, periodMs: REPORT_PERIOD_MS }
        : undefined,
      runningMs: now - view.runningSinceMs,
    });
    // Right after this manager starts, the saved state holds until there is evidence.
    const waiting = verdict.state === "unknown" || (verdict.state === "starting" && health === undefined);
    const remembered = waiting && view.state === "up" && this.#isRemembered(view);
    if (remembered && now - view.runningSinceMs < 6 * REPORT_PERIOD_MS) return;
    const isUnheard = report === undefined && health === undefined && view.state !== "unknown";
    if (!this.#nodes.has(view.node)) this.#enterServer(view, "down", "its node was revoked");
    else if (isUnheard && this.#nodes.get(view.node)?.state === "down")
      this.#enterServer(view, "down", "its node is down");
    else if (this.hasLostData(view.server) && (verdict.state === "up" || verdict.state === "suspect"))
      this.#enterServer(view, "starting", "it has lost its data and must copy it from the other servers");
    else this.#enterServer(view, verdict.state, verdict.cause);
  }

  /** The saved state applies only to the process that ran then. A newer process must report itself. */
  #isRemembered({ server, report }: ServerView): boolean {
    const { incarnation } = this.#memory.value.servers[server] ?? {};
    return report === undefined || incarnation === undefined || incarnation === report.incarnation;
  }

  #enterServer(view: ServerView, to: ServerState, cause: string): void {
    view.cause = cause;
    const { incarnation } = view.report ?? {};
    const known = this.#memory.value.servers[view.server];
    if (known && to === "up" && incarnation !== undefined && known.incarnation !== incarnation) {
      known.incarnation = incarnation;
      this.#memory.changed();
    }
    if (view.state === to) return;
    const from = view.state;
    view.state = to;
    view.since = Date.now();
    this.#memory.value.servers[view.server] = { state: to, since: view.since, ...(incarnation && { incarnation }) };
    this.#memory.changed();
    this.#listener?.onServerState(view, from);
  }

  #enterNode(node: NodeView, to: NodeState, cause: string): void {
    if (node.state === to) node.cause = cause;
    if (node.state === to || (node.state === "down" && to === "suspect")) return;
    // Before the first report of a new cluster's node there is nothing to suspect.
    if (node.state === "unknown" && to === "suspect") return;
    const from = node.state;
    node.state = to;
    node.cause = cause;
    node.since = Date.now();
    this.#memory.value.nodes[node.name] = { state: to, since: node.since };
    this.#memory.changed();
    this.#listener?.onNodeState(node, from, cause);
  }

  #newView(server: ServerName, component: ServerComponent, node: string): ServerView {
    const known = this.#memory.value.servers[server];
    const now = this.#clock.at(performance.now());
    return {
      server,
      component,
      node,
      state: known?.state ?? "unknown",
      cause: "no report received yet",
      since: known?.since ?? Date.now(),
      report: undefined,
      health: undefined,
      healthAtMs: now,
      runningSinceMs: now,
    };
  }
}
