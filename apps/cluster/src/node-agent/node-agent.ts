/** The node agent starts the servers in its signed membership, restarts those that exit, and reports on them to the manager. */

import { isDeepStrictEqual } from "node:util";
import type {
  AskProcessorMessage,
  ControlMessage,
  MembershipMessage,
  ServerOrder,
  ServerReport,
} from "@redoubt/shared";
import { DetectorFeeds } from "../adapters/detectors/index.ts";
import { tryWrite } from "../adapters/disk/file-systems.ts";
import {
  isAlive,
  ProcessorReader,
  ProcessSupervisor,
  readProcessRecord,
  recordOwnProcess,
} from "../adapters/supervisor/index.ts";
import type { ServerEnvironment } from "../env.ts";
import { Calls } from "../runtime/calls/calls.ts";
import { followRotation } from "../runtime/calls/rotation-operations.ts";
import { readClusterFile } from "../runtime/configuration/cluster-file.ts";
import { readNodeFile, writeNodeFile } from "../runtime/configuration/node-file.ts";
import { IDENTITY_POLL_MS } from "../runtime/identity-renewal.ts";
import { companionOrder, isSignedMembership, readMembership, writeMembership } from "../runtime/membership-file.ts";
import { ownVersion } from "../runtime/own-build.ts";
import { reportPeriod } from "../runtime/report-period.ts";
import { handleSignals } from "../runtime/async/signals.ts";
import { ServerProcess } from "../runtime/server-process.ts";
import { type AgentHost, onJoinedHost, readAgentHost } from "./agent-host.ts";
import { AgentIdentity, type IdentityListener } from "./agent-identity.ts";
import { agentStart, REMOVED_EXIT_CODE } from "./agent-start.ts";
import { AgentsKeeper } from "./agents-keeper.ts";
import { discardStore, emptyJournal } from "./empty-journal.ts";
import { FiguresReader } from "./figures.ts";
import { endServer } from "./isolate-server.ts";
import { withReplay } from "./journal-notes.ts";
import { JOURNAL_STAMP_MS, JournalStamps } from "./journal-stamps.ts";
import { offerLifeLine } from "./life-line.ts";
import { answerOperations } from "./operations.ts";
import { awaitTurn } from "./planned-restart.ts";
import { stopDatabaseOf } from "./removed-database.ts";
import { RotationFollower } from "./rotation-follower.ts";
import { SavedReports } from "./saved-reports.ts";
import { ServerRunner } from "./server-runner.ts";
import { ServerStarts } from "./server-starts.ts";
import { passOnStartFlags } from "./start-flags.ts";
import { Supplies } from "./supplies.ts";

const SUPPLIES_REFRESH_MS = 15_000;
const LOGS_POLL_MS = 30_000;
const CONSOLE_PROCESSES: readonly string[] = ["console", "console-web", "postgres-auth"];

export async function runNodeAgent(environment: ServerEnvironment): Promise<void> {
  const server = new ServerProcess(environment);
  handleSignals(server);
  await new NodeAgent(server).run();
}

class NodeAgent {
  readonly #server: ServerProcess;
  readonly #supervisor: ProcessSupervisor;
  readonly #runners = new Map<string, ServerRunner>();
  /** Names of the servers that were removed from this node. Their processes exit after their runners are dropped. */
  readonly #removedServers = new Set<string>();
  readonly #host: AgentHost;
  readonly #identity: AgentIdentity;
  readonly #supplies: Supplies;
  readonly #saved: SavedReports;
  #membership: MembershipMessage | undefined;
  #reportSoon: NodeJS.Immediate | undefined;
  /** The version of the last membership whose bundles have been fetched. */
  #appliedVersion = 0;
  /** Read at the start, because a newer build may be installed while this one runs. */
  readonly #version = ownVersion();
  #isRemoved = false;
  readonly #processors = new ProcessorReader();
  readonly #startedAt = Date.now();
  #reports = 0;
  readonly #detectors: DetectorFeeds;
  readonly #figures: FiguresReader;
  readonly #starts: ServerStarts;
  readonly #stamps: JournalStamps;
  readonly #calls = new Calls({ send: (to, message) => this.#server.send(to, message) });

  constructor(server: ServerProcess) {
    this.#server = server;
    const { node } = server.environment;
    this.#host = readAgentHost(server.environment);
    this.#identity = new AgentIdentity(server, this.#host);
    this.#saved = new SavedReports(server.layout.nodeFolder(node));
    const onBundle = (): void => this.#starts.bundlesChanged();
    this.#supplies = new Supplies({ server, host: this.#host, calls: this.#calls, onBundle });
    this.#detectors = new DetectorFeeds(server.layout.nodeFolder(node), () => this.#reportAtOnce());
    this.#figures = new FiguresReader(server.environment.data, this.#processors);
    this.#stamps = new JournalStamps(this.#server.environment);
    this.#starts = new ServerStarts(server.environment, server.log);
    this.#supervisor = new ProcessSupervisor({
      runDirectory: server.layout.run,
      logDirectory: server.layout.logs,
      onEnd: (record, end) => {
        const isOrdered = this.#runners.get(record.name)?.ended(record, end) ?? this.#removedServers.has(record.name);
        const fields = { process: record.name, processPid: record.pid, ...end, isOrdered };
        server.log[isOrdered ? "info" : "warn"](fields, "process ended");
      },
    });
  }

  async run(): Promise<void> {
    const { node } = this.#server.environment;
    // One attempt only: the manager may be a server that this agent has yet to start.
    if (this.#identity.isExpired) await this.#identity.checkIn();
    answerOperations(this.#calls, { server: this.#server, runners: this.#runners });
    await this.#server.open({
      onMessage: () => undefined,
      onControl: (from, message) => {
        if (message.kind === "askProcessor") this.#reportCpu(from.server, message);
        else if (message.kind !== "call" && message.kind !== "callReply") this.#receive(message);
        else if (from.component === "configuration-manager") this.#calls.take(from.server, message);
      },
    });
    // If two agents were started for this node, this is the one that got the port.
    recordOwnProcess(this.#server.layout.run, this.#server.environment.server);
    const membership = readMembership(this.#server.layout.membership(node), this.#identity.membershipKey);
    if (membership) this.#take(membership, this.#saved.read());
    this.#followRotations();
    // Report immediately: the node counts as down until the manager hears from this agent.
    this.#report();
    this.#server.regularly((lateMs) => {
      this.#figures.beat(lateMs);
      this.#report();
    }, reportPeriod());
    this.#server.regularly(() => this.#renewIdentities(), IDENTITY_POLL_MS);
    this.#server.regularly(() => this.#limitLogs(), LOGS_POLL_MS);
    this.#server.regularly(() => {
      for (const [name, { report }] of this.#runners) if (report.state === "running") void this.#stamps.advance(name);
    }, JOURNAL_STAMP_MS);
    if (this.#host.hasOthers) this.#server.regularly(() => void this.#supplies.refresh(), SUPPLIES_REFRESH_MS);
    passOnStartFlags({ server: this.#server, host: this.#host, calls: this.#calls }).catch((error: unknown) =>
      this.#server.log.error({ error: String(error) }, "the flags of redoubt up could not be passed on"),
    );
    const keeper = this.#keepAgents();
    this.#server.onStop(async () => {
      keeper?.close();
      this.#detectors.close();
      this.#supervisor.close();
    });
  }

  #followRotations(): void {
    const refresh = (): void => {
      this.#report();
      this.#renewIdentities();
    };
    const parts = { host: this.#host, identity: this.#identity, supplies: this.#supplies, runners: this.#runners };
    const follower = new RotationFollower({ server: this.#server, ...parts, refresh });
    this.#calls.answer(followRotation, (state) => follower.follow(state));
  }

  /** Restarts the other agents of this machine; undefined without the cluster file that lists them. */
  #keepAgents(): AgentsKeeper | undefined {
    const { layout, environment, log } = this.#server;
    const cluster = this.#host.isJoined ? undefined : readClusterFile(environment.data);
    if (!cluster) return undefined;
    const nodes = new Map(cluster.nodes.map((node) => [node.name, node]));
    const lifeLine = offerLifeLine(layout.lifeLine(environment.node));
    this.#server.onStop(async () => void lifeLine?.close());
    return new AgentsKeeper({
      node: environment.node,
      nodes: [...nodes.keys()],
      runDirectory: layout.run,
      exitFile: layout.ending,
      lifeLine: layout.lifeLine,
      start: (name) => {
        const node = nodes.get(name);
        if (!node) throw new Error(`${name} is not a node of this cluster`);
        return this.#supervisor.start(agentStart(environment.data, cluster, node, environment.logLevel));
      },
      onRestart: (name) => log.warn({ node: name }, "a node agent exited and was restarted"),
      onFailure: (name, error) =>
        log.error({ node: name, error: error instanceof Error ? error.message : error }, "a node agent did not start"),
    });
  }

  #limitLogs(): void {
    this.#supervisor.limitLogs([this.#server.environment.server]).catch((error: unknown) => {
      this.#server.log.warn({ error: String(error) }, "a log file could not be rotated");
    });
  }

  #receive(message: ControlMessage): void {
    if (message.kind === "certificate") this.#identity.take(message);
    else if (message.kind === "findingsTaken") this.#detectors.taken(message.feedId, message.number);
    else if (message.kind === "processOrder") {
      const runner = this.#runners.get(message.server);
      if (message.server === this.#server.environment.server) void this.#endForNext();
      else if (runner) void endServer(this.#server, runner, message);
    } else if (message.kind === "membership") {
      if (this.#isRemoved) return;
      if (message.node !== this.#server.environment.node || message.version <= (this.#membership?.version ?? -1))
        return;
      if (!isSignedMembership(message, this.#identity.membershipKey)) {
        this.#server.log.error("rejected a membership list without the manager's signature");
        return;
      }
      // On a full disk no new process could start. The manager sends the membership again after each report.
      if (tryWrite(() => writeMembership(this.#server.layout.membership(message.node), message)))
        this.#take(message, new Map());
    }
  }

  /** Reports a late server's CPU usage to the server that judges it. Measured here, not self-reported. */
  #reportCpu(to: string, { server, incarnation }: AskProcessorMessage): void {
    const report = this.#runners.get(server)?.report;
    if (report?.incarnation !== incarnation || report.pid === null) return;
    const reading = this.#processors.read(report.pid);
    if (reading) this.#server.send(to, { kind: "processor", server, incarnation, reading });
  }

  #take(membership: MembershipMessage, previous: ReadonlyMap<string, ServerReport>): void {
    const known = this.#membership?.directory;
    const isDeployment = known && !isDeepStrictEqual(known.applications, membership.directory.applications);
    this.#membership = membership;
    this.#server.takeDirectory(membership.directory);
    this.#detectors.follow(membership.detectors ?? []);
    const { environment } = this.#server;
    const servers = membership.servers.map((order) => (this.#host.isJoined ? onJoinedHost(order, environment) : order));
    const orders = [...servers, ...membership.companions.map(companionOrder)];
    void this.#supplies.follow(membership.directory, orders).then(() => {
      this.#appliedVersion = Math.max(this.#appliedVersion, membership.version);
      if (isDeployment) this.#reportAtOnce();
    });
    if (!this.#host.hasOthers) this.#appliedVersion = membership.version;
    this.#starts.follow(membership.directory, orders);
    for (const order of orders) {
      let runner = this.#runners.get(order.server);
      if (!runner) {
        runner = new ServerRunner(order, {
          supervisor: this.#supervisor,
          authorityPem: () => this.#identity.authorityPem,
          tlsFolder: (name) => this.#server.layout.tls(this.#server.environment.node, name),
          certify: (...request) => this.#certifyServer(...request),
          prepare: async (of) => {
            await awaitTurn(environment.data, of.server);
            await this.#supplies.prepare(of, () => this.#isWanted(of));
          },
          emptyJournal: (rebuild) => emptyJournal(this.#server, order.server, rebuild),
          discardStore: () => discardStore(this.#server, order.server),
          admitJournal: (of) => this.#stamps.admit(of, this.#server.peers),
          environment: (of, incarnation) => this.#starts.environment(of, incarnation),
          command: (of) => this.#starts.command(of),
          separate: (of) => this.#starts.separate(of),
          changed: () => this.#reportAtOnce(),
        });
        this.#runners.set(order.server, runner);
        runner.adopt(previous.get(order.server));
      }
      void runner.follow(order).catch((error: unknown) => {
        const reason = error instanceof Error ? error.message : error;
        this.#server.log.error({ server: order.server, error: reason }, "start failed");
      });
    }
    const wanted = new Set(orders.map((order) => order.server));
    for (const [name, runner] of this.#runners) {
      if (wanted.has(name)) continue;
      this.#runners.delete(name);
      void this.#remove(runner).catch((error: unknown) =>
        this.#server.log.error({ server: name, error }, "stop failed"),
      );
    }
  }

  async #remove(runner: ServerRunner): Promise<void> {
    const { server } = runner.order;
    this.#removedServers.add(server);
    await runner.follow({ ...runner.order, desired: "stopped" });
    if (!this.#runners.has(server)) await this.#starts.release(server);
    // It may have been added again meanwhile.
    if (!this.#runners.has(server)) await stopDatabaseOf(runner.order, this.#server.layout.run);
  }

  /** Stops the servers of a node that the manager has removed. A joined host's agent then exits for good. */
  async #leave(): Promise<void> {
    if (this.#isRemoved) return;
    this.#isRemoved = true;
    const { log, environment } = this.#server;
    log.error("this node was removed from the cluster; stopping its servers");
    const runners = [...this.#runners.values()];
    this.#runners.clear();
    await Promise.allSettled(runners.map((runner) => this.#remove(runner)));
    const node = readNodeFile(environment.data);
    if (!node) return;
    this.#saved.save([]);
    tryWrite(() => writeNodeFile(environment.data, { ...node, isRemoved: true }));
    await this.#server.stop();
    process.exit(REMOVED_EXIT_CODE);
  }

  #isWanted(order: ServerOrder): boolean {
    const wanted = this.#runners.get(order.server)?.order;
    return wanted?.desired === "running" && wanted.incarnation === order.incarnation;
  }

  /** Gives up if the order is superseded. The next start requests a certificate for the new order. */
  #certifyServer(order: ServerOrder, incarnation: string, publicKeyPem: string) {
    const { server, component } = order;
    return this.#identity.certify({ server, component, incarnation, publicKeyPem }, () => this.#isWanted(order));
  }

  /** Renews the agent's and its servers' certificates independently, each a third of the way through its lifetime. */
  #renewIdentities(): void {
    const onFailure = (error: unknown): void =>
      this.#server.log.warn(
        { error: error instanceof Error ? error.message : error },
        "a certificate could not be renewed",
      );
    const listener: IdentityListener = {
      onMembership: (membership) => this.#receive(membership),
      onRemoved: () => void this.#leave(),
    };
    if (!this.#isRemoved) void this.#identity.keep(listener).catch(onFailure);
    for (const runner of this.#runners.values()) void runner.renewIdentity().catch(onFailure);
  }

  /** Exits at the manager's request, after writing fresh keys. Its parent or another agent starts the next process. */
  async #endForNext(): Promise<void> {
    try {
      await this.#identity.renew(() => true);
    } finally {
      process.kill(process.pid, "SIGTERM");
    }
  }

  #reportAtOnce(): void {
    this.#reportSoon ??= setImmediate(() => {
      this.#reportSoon = undefined;
      this.#report();
    });
  }

  #report(): void {
    if (this.#isRemoved) return;
    const { node } = this.#server.environment;
    const servers = [...this.#runners.values()].map((runner) => runner.report);
    this.#saved.save(servers);
    const processes = [...this.#companionProcesses(), ...this.#starts.tend([...this.#runners.values()])];
    const figures = this.#figures.readIfDue(performance.now(), servers);
    const reported = servers
      .filter((report) => report.server !== "console")
      .map((report) => withReplay(report, this.#server.layout.replayProgress(node, report.server)));
    const sequence = ++this.#reports;
    for (const peer of this.#server.peers) {
      if (peer.component !== "configuration-manager") continue;
      this.#server.send(peer.server, {
        kind: "healthReport",
        node,
        pid: process.pid,
        startedAt: this.#startedAt,
        sequence,
        version: this.#version,
        at: Date.now(),
        membershipVersion: this.#appliedVersion,
        servers: reported,
        processes,
        host: this.#figures.host(performance.now()),
        figures,
        detectors: this.#detectors.reports,
      });
    }
  }

  /** The console and the processes that its host started. */
  #companionProcesses(): { name: string; pid: number }[] {
    if (!this.#runners.has("console")) return [];
    return CONSOLE_PROCESSES.flatMap((name) => readProcessRecord(this.#server.layout.run, name) ?? [])
      .filter(isAlive)
      .map(({ name, pid }) => ({ name, pid }));
  }
}
