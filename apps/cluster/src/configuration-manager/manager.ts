/**
 * Wires up the configuration manager, with one object per concern. At startup it first serves the nodes from its saved
 * state, then opens its database, and then serves administrators. It is not on the request path: while it is down,
 * servers keep their last configuration.
 */

import { existsSync } from "node:fs";
import { join } from "node:path";
import type { Component, ControlMessage, ServerName } from "@redoubt/shared";
import type { CertificateAuthority } from "../adapters/certificates/index.ts";
import { loadApplication } from "../applications/load-application.ts";
import type { ClusterFile } from "../runtime/configuration/cluster-file.ts";
import { neverBlocked } from "../runtime/configuration/listener-settings.ts";
import { inStep } from "../runtime/in-step.ts";
import type { ServerProcess, ServerProcessHandlers } from "../runtime/server-process.ts";
import { Clients } from "./access/clients/clients.ts";
import { UserNames } from "./access/end-users/user-names.ts";
import { Staff } from "./access/staff/staff.ts";
import { takeAgentMessage } from "./agent-messages.ts";
import type { Alerts } from "./alerts/delivery/alerts.ts";
import { type ConsoleAddress, consoleAddressOf } from "./alerts/senders/console-address.ts";
import { alertsOf, pseudonymsOf } from "./alerts-wiring.ts";
import { Conflicts } from "./application/conflicts/conflicts.ts";
import { Load } from "./application/load/load.ts";
import type { Repairs } from "./application/repairs/repairs.ts";
import { objectsOf } from "./application/history/value-pages.ts";
import { ApplicationVersions } from "./application/versions/application-versions.ts";
import type { IndexBuildParts } from "./application/versions/index-builds.ts";
import { bundleSourcesOf, fetchMissingBundles } from "./application/versions/missing-bundles.ts";
import { systemClock } from "./cluster/jobs/clock.ts";
import { LongActions } from "./cluster/jobs/long-actions.ts";
import { JobRunner } from "./cluster/jobs/runner.ts";
import { withTasks } from "./cluster/jobs/task-actions.ts";
import type { Pods } from "./cluster/kubernetes/pods.ts";
import { podsOf } from "./cluster/kubernetes/pods-wiring.ts";
import { Agents } from "./cluster/nodes/agents.ts";
import { Joining } from "./cluster/nodes/joining.ts";
import { NodeRecords } from "./cluster/nodes/node-records.ts";
import { supplyAgents } from "./cluster/nodes/supplies.ts";
import { Rejuvenation } from "./cluster/rejuvenation/rejuvenation.ts";
import { type RestartCheck, restartProblemOf } from "./cluster/rejuvenation/restart-check.ts";
import { Rotation } from "./cluster/rotation/rotation.ts";
import { ProcessControl } from "./cluster/servers/process-control.ts";
import { restoreSettings } from "./cluster/settings/cluster-settings.ts";
import { drillRunsOf } from "./drills-wiring.ts";
import type { Effects } from "./effects/effects.ts";
import { effectsOf } from "./effects/effects-of.ts";
import { factIntakeOf } from "./fact-intake-wiring.ts";
import { Convictions } from "./incidents/convictions/convictions.ts";
import { Detectors } from "./incidents/detectors/detectors.ts";
import { isDatabase, WorkerAttempts } from "./incidents/detectors/worker-attempts.ts";
import type { DrillRuns } from "./incidents/drill-control/drill-runs.ts";
import { ArchiveIndex } from "./incidents/isolation/archive-index.ts";
import { Isolation } from "./incidents/isolation/isolation.ts";
import { Incidents } from "./incidents/records/incidents.ts";
import { LimitIncidents } from "./incidents/records/limit-incidents.ts";
import { LeaseHolders } from "./links/lease-holders.ts";
import { RegulatorLink } from "./links/regulator-link.ts";
import { StateLink } from "./links/state-link.ts";
import { CertificateIssuer, readMembershipKey } from "./membership/certificates.ts";
import { DisruptionGate } from "./membership/disruption-gate.ts";
import { HealthGate } from "./membership/health-gate.ts";
import { parseServerHealth } from "./membership/health-schema.ts";
import { Membership } from "./membership/membership.ts";
import { Registry } from "./membership/registry.ts";
import { ExpiredCertificates } from "./overview/health/expired-certificates.ts";
import { Failures } from "./overview/health/failures.ts";
import { reportNodeState, reportServerState, reportViolations } from "./overview/health/health-events.ts";
import { HealthHistory } from "./overview/health/health-history.ts";
import { StorageEvents } from "./overview/health/storage-events.ts";
import { restoreMarks, StorageMarks } from "./overview/health/storage-marks.ts";
import { TrafficView } from "./overview/health/traffic.ts";
import { Monitoring } from "./overview/monitoring/monitoring.ts";
import { Blocks } from "./quarantine/blocks/blocks.ts";
import type { FactIntake } from "./quarantine/intake/facts.ts";
import { Quarantine } from "./quarantine/review/quarantine.ts";
import { Rules } from "./quarantine/rules/rules.ts";
import { Signatures } from "./quarantine/signatures/signatures.ts";
import { repairsOf } from "./repairs-wiring.ts";
import { DegreeAdvice } from "./replication/degrees/degree-advice.ts";
import { Degrees } from "./replication/degrees/degrees.ts";
import { MemberAdmission } from "./replication/degrees/member-admission.ts";
import { lostWithout } from "./replication/degrees/node-loss.ts";
import { silentMachineOf } from "./replication/placement/layout.ts";
import { Moves } from "./replication/placement/moves.ts";
import { takeServerMessage } from "./server-messages.ts";
import { type Configuration, configurationOf } from "./settings-wiring.ts";
import type { ManagerDatabase, ManagerStorage } from "./storage/database.ts";
import { ManagerFeed } from "./storage/feed.ts";
import { MemoryFile } from "./storage/memory.ts";
import { StoredData } from "./stored-data.ts";

const OWN_BEAT_MS = 1_000;
const HOUSEKEEPING_MS = 60_000;

export class Manager {
  readonly server: ServerProcess;
  readonly cluster: ClusterFile;
  readonly database: ManagerDatabase;
  readonly guards: ManagerStorage["guards"];
  readonly feed: ManagerFeed;
  readonly incidents: Incidents;
  readonly #expiredCertificates: ExpiredCertificates;
  readonly nodes: NodeRecords;
  readonly pods: Pods | undefined;
  readonly agents: Agents;
  readonly joining: Joining;
  readonly moves: Moves;
  readonly membership: Membership;
  readonly registry: Registry;
  readonly regulator: RegulatorLink;
  readonly state: StateLink;
  readonly holders: LeaseHolders;
  readonly gate: DisruptionGate;
  readonly admission: MemberAdmission;
  readonly rejuvenation: Rejuvenation;
  readonly rotation: Rotation;
  readonly marks = new StorageMarks();
  readonly traffic: TrafficView;
  readonly degrees: Degrees;
  readonly advice: DegreeAdvice;
  readonly failures: Failures;
  readonly applications: ApplicationVersions;
  readonly clients: Clients;
  readonly staff = new Staff();
  readonly blocks: Blocks;
  readonly signatures: Signatures;
  readonly rules: Rules;
  readonly load: Load = new Load(this);
  readonly conflicts: Conflicts = new Conflicts(this);
  readonly pseudonyms: ReturnType<typeof pseudonymsOf>;
  readonly alerts: Alerts;
  readonly consoleAddress: ConsoleAddress;
  readonly detectors: Detectors;
  readonly drills: DrillRuns;
  readonly effects: Effects;
  readonly isolation: Isolation;
  readonly convictions: Convictions;
  readonly quarantine: Quarantine;
  readonly userNames: UserNames = new UserNames(this);
  readonly repairs: Repairs;
  readonly facts: FactIntake;
  readonly storage: StorageEvents;
  readonly history: HealthHistory;
  readonly monitoring: Monitoring;
  readonly jobs: JobRunner;
  readonly longActions: LongActions = new LongActions({
    running: () => withTasks([...this.jobs.actions, ...this.applications.actions], this.registry.servers),
    nodeOf: (name) => this.registry.server(name)?.node ?? this.registry.node(name)?.name,
  });
  readonly restartProblem: RestartCheck = (target) => restartProblemOf(this, target);
  readonly lostWithout = (nodes: readonly string[]): string | null => lostWithout(this, nodes);
  readonly storedData: StoredData;
  readonly configuration: Configuration;
  readonly memory: MemoryFile;
  readonly certificates: CertificateIssuer;
  readonly control: ProcessControl;
  readonly contract: ReturnType<typeof loadApplication>["contract"];
  readonly #reportRate = new HealthGate();
  readonly links: ServerProcessHandlers = {
    onMessage: (from, message) => takeServerMessage(this, from, message),
    onControl: (from, message) => this.#onControl(from, message),
    onPeerConnected: (name) => this.membership.sendDirectory(name),
  };

  constructor(
    server: ServerProcess,
    cluster: ClusterFile,
    authority: CertificateAuthority,
    { database, guards, shared }: ManagerStorage,
  ) {
    this.server = server;
    this.cluster = cluster;
    this.database = database;
    this.guards = guards;
    const { layout, environment, log } = server;
    this.contract = loadApplication(join(layout.applications, cluster.application)).contract;
    this.memory = new MemoryFile(layout.managerMemory(cluster.nodes[0]?.name ?? environment.node), shared);
    const memory = this.memory;
    restoreSettings(environment.data, cluster, memory);
    this.jobs = new JobRunner({ memory, log, clock: systemClock, isShuttingDown: () => existsSync(layout.ending) });
    this.certificates = new CertificateIssuer(authority, memory);
    this.feed = new ManagerFeed(this.database, log);
    this.incidents = new Incidents(this.database, this.feed, log);
    this.#expiredCertificates = new ExpiredCertificates(this.incidents);
    this.nodes = new NodeRecords(cluster, memory, environment.node);
    this.agents = new Agents({
      send: (node, message) => server.send(node, message),
      clockOffsetMs: (node) => this.registry.node(node)?.clockOffsetMs,
    });
    this.registry = new Registry(cluster, memory, environment.server);
    this.membership = new Membership({
      cluster,
      memory,
      server,
      certificates: this.certificates,
      signingKey: readMembershipKey(layout.authority),
      onPlaced: (placement) => this.registry.expect(placement),
    });
    const { membership, registry, feed, incidents, jobs } = this;
    const gate = new DisruptionGate({ cluster, memory, membership, registry, degrees: () => this.degrees });
    this.gate = gate;
    this.joining = new Joining(this, memory);
    this.pods = podsOf(this);
    const { pods } = this;
    const common = { cluster, database, memory, membership, registry, gate, feed, incidents, log, jobs, pods };
    this.history = new HealthHistory({ self: environment.server, database, registry, log });
    this.regulator = new RegulatorLink({ cluster, server, memory, membership, registry });
    const { regulator, certificates } = this;
    this.control = new ProcessControl({ server, memory, membership, registry, certificates, regulator });
    this.state = new StateLink(server, membership, registry);
    this.holders = new LeaseHolders(this.state, () => registry.of("state-replica").some(({ unready }) => unready));
    this.traffic = new TrafficView(feed, database);
    this.admission = new MemberAdmission({ ...common, server, regulator, state: this.state });
    this.moves = new Moves(this);
    this.degrees = new Degrees({ ...common, admission: this.admission });
    const { degrees } = this;
    this.advice = new DegreeAdvice({ cluster, database, degrees, incidents, log });
    this.failures = new Failures({
      database,
      isExpected: () => this.drills.isRunning || existsSync(layout.ending),
      onCounted: () => this.advice.evaluateSoon(),
      onFailure: (name, cause) => this.monitoring.service.failed(name, cause, performance.now()),
    });
    this.rejuvenation = new Rejuvenation(this);
    this.rotation = new Rotation(this);
    const request: IndexBuildParts["request"] = (order) => this.effects.requests.request(order);
    const history = () => this.storedData.history;
    const stored = { folder: layout.applications, history, objects: (type: string) => objectsOf(type, history()) };
    this.applications = new ApplicationVersions({ ...common, ...stored, regulator, state: this.state, request });
    this.blocks = new Blocks({ database, regulator, exemptAddresses: () => neverBlocked(cluster) });
    this.rules = new Rules(this);
    this.signatures = new Signatures(this);
    this.clients = new Clients(database, regulator, this.blocks, server);
    this.consoleAddress = consoleAddressOf(this);
    this.pseudonyms = pseudonymsOf(this);
    this.alerts = alertsOf(this);
    incidents.observe(this.alerts.direct);
    this.detectors = new Detectors({ ...common, send: (node, message) => server.send(node, message) });
    this.drills = drillRunsOf(this, memory);
    this.effects = effectsOf(this, memory.value.restores?.at(-1));
    this.monitoring = new Monitoring(this, memory);
    this.storedData = new StoredData(this, memory);
    this.isolation = new Isolation({
      ...common,
      archives: new ArchiveIndex({ folder: layout.isolated, nodes: this.nodes, registry, agents: this.agents }),
      discard: (...order) => this.control.discard(...order),
    });
    this.convictions = new Convictions(this);
    this.storage = new StorageEvents(feed, incidents, (name) => membership.nodeOf(name) ?? "");
    this.quarantine = new Quarantine(this);
    this.repairs = repairsOf(this);
    this.facts = factIntakeOf(this);
    this.configuration = configurationOf(this);
  }

  /**
   * Starts serving the nodes without waiting for the database.
   * @param isFirst this cluster has never had a manager
   * @param openLinks opens the links and routes their messages to `links`
   */
  async open(isFirst: boolean, openLinks: () => Promise<void>): Promise<void> {
    this.#listenToRegistry();
    this.nodes.onChange(() => {
      this.registry.expectNodes(this.nodes.all);
      this.membership.resume();
    });
    supplyAgents(this, this.memory);
    await openLinks();
    if (this.memory.existed) this.membership.resume();
    else if (isFirst) this.degrees.placeFromFile();
    await this.joining.open();
    this.#beat(0);
    this.monitoring.start();
    const endBeat = inStep((lateMs) => this.#beat(lateMs), OWN_BEAT_MS);
    const housekeeping = setInterval(() => void this.incidents.closeUndecided(), HOUSEKEEPING_MS);
    this.server.onStop(async () => {
      endBeat();
      clearInterval(housekeeping);
      const { registry, regulator, holders, traffic, jobs, advice, drills, effects, monitoring, storedData } = this;
      for (const part of [registry, regulator, holders, traffic, jobs, advice, drills, effects, monitoring, storedData])
        part.close();
      this.memory.write();
      await this.alerts.close();
    });
    this.server.onStop(() => this.database.stop());
  }

  /** Resolves when the stored settings are loaded and can be changed. */
  async openRecords(): Promise<void> {
    const opening = await this.database.opening;
    this.quarantine.open(opening);
    await this.degrees.open(opening);
    this.rejuvenation.jobs.open();
    if (this.pods) this.server.regularly(() => void this.pods?.sync(performance.now()), OWN_BEAT_MS);
    await fetchMissingBundles(bundleSourcesOf(this), this.memory.value.applications);
    this.nodes.onChange(() => void this.degrees.place());
    this.applications.open(opening);
    this.effects.open();
    this.repairs.open(opening);
    this.blocks.open(opening);
    this.signatures.open(opening);
    this.rules.open(opening);
    this.load.open(opening);
    this.clients.open(opening);
    this.feed.open(opening);
    this.facts.open(opening);
    for (const part of [this.consoleAddress, this.detectors, this.isolation, this.convictions]) part.open(opening);
    await this.alerts.open(opening);
    await this.conflicts.open();
    await this.monitoring.open();
    await this.storedData.open();
    // A drill may kill a manager and then report to the next one.
    void this.drills.resume();
    // Only the state explorer uses these marks, so nothing waits for them.
    void restoreMarks(this.marks, this.database, this.server.log);
  }

  #listenToRegistry(): void {
    const { incidents, feed } = this;
    const { portBase } = this.cluster;
    const workerAttempts = new WorkerAttempts({
      feed,
      incidents,
      isDatabase: (target) => isDatabase(target, portBase),
    });
    const limits = new LimitIncidents(incidents);
    feed.subscribe((event) => {
      if (event.kind !== "application.changed" || event.action === "trial-passed") return;
      void incidents.closeOperationFaults();
      this.conflicts.versionChanged();
    });
    this.registry.listen({
      onEnded: (view, ended) => {
        this.control.ended(view, ended);
        this.failures.ended(view, ended);
        void this.isolation.ended(view.server, ended.incarnation);
      },
      onServerState: (view, from) => {
        reportServerState({ feed, incidents }, view, from);
        this.rejuvenation.noteTolerance();
        if (view.component === "execution-server") this.regulator.configure();
        this.control.judged(view);
        this.failures.judged(view);
      },
      onNodeState: (node, from, cause) => {
        if (node.state === "up") this.degrees.retryPlacement();
        if (this.pods?.isAwaited(node.name)) return;
        reportNodeState({ feed, incidents }, node, from, cause, silentMachineOf(this, node.name));
        if (!this.rejuvenation.isRenewing(node.name)) this.failures.nodeJudged(node);
      },
      onNewProcess: (name) => {
        this.membership.sendDirectory(name);
        if (name !== this.regulator.name) return;
        this.regulator.resendConfiguration();
        void this.regulator.readLog("L3", 0).then(
          ({ counts }) => this.traffic.takeLogs(counts),
          () => undefined,
        );
      },
      onAttempts: (view, attempts) => workerAttempts.take(view, attempts),
      onLimitWarnings: (server, warnings) => limits.take(server, warnings),
      onPolicyReports: (reports) => this.conflicts.takePolicyReports(reports),
      onViolations: (reporter, violations) =>
        reportViolations(incidents, reporter, this.#expiredCertificates.take(reporter, violations)),
      onCondition: (server, condition) => this.monitoring.conditionChanged(server, condition),
    });
  }

  /** The manager reports its own health, like any other server. */
  #beat(lateMs: number): void {
    const { server, incarnation } = this.server.environment;
    const processes = this.database.processes;
    const own = { kind: "serverHealth", server, incarnation, pid: process.pid, ready: true, role: "primary" } as const;
    this.registry.takeHealth({ ...own, counters: {}, processes, violations: this.server.takeViolations() });
    this.history.beat(Date.now(), lateMs);
    this.#expiredCertificates.poll();
    this.admission.keepMasters();
    this.control.repeatDiscards();
  }

  #onControl(from: { readonly component: Component; readonly server: ServerName }, message: ControlMessage): void {
    if (from.component === "node-agent") takeAgentMessage(this, from.server, message);
    else if (message.kind === "serverHealth" && this.#reportRate.mayPass(from.server, performance.now())) {
      const health = parseServerHealth(message, from.server);
      if (health) {
        this.registry.takeHealth(health);
        this.history.takeHealth(health);
        this.traffic.takeHealth(health);
        if (from.component === "execution-server") this.regulator.configureSoon();
        else if (from.component === "traffic-regulator") this.regulator.checkPrimary();
        if (from.component === "traffic-regulator") this.effects.secrets.takeHealth(health);
        if (from.server !== this.regulator.name) return;
        this.effects.takeHealth(health);
        void this.conflicts.take(health.operations?.conflicts);
      } else this.server.log.warn({ from: from.server }, "ignoring an invalid health report");
    } else this.effects.take(message);
  }
}
