/**
 * Starts and stops the configuration manager's subjects, and passes on what the servers report. At startup it first serves the
 * nodes from its saved state, then opens its database, and then serves administrators. It is not on the request path: while it
 * is down, servers keep their last configuration.
 */

import type { Component, ControlMessage, ServerName } from "@redoubt/shared";
import type { CertificateAuthority } from "../adapters/certificates/index.ts";
import type { ClusterFile } from "../runtime/configuration/cluster-file.ts";
import { inStep } from "../runtime/in-step.ts";
import type { ServerProcess, ServerProcessHandlers } from "../runtime/server-process.ts";
import { takeAgentMessage } from "./agent-messages.ts";
import type { Alerts } from "./alerts/delivery/alerts.ts";
import { alertsOf } from "./alerts-wiring.ts";
import type { Erasures } from "./application/erasure/erasures.ts";
import { bundleSourcesOf, fetchMissingBundles } from "./application/versions/missing-bundles.ts";
import { type Application, applicationOf } from "./application-wiring.ts";
import { type Base, baseOf } from "./base-wiring.ts";
import { supplyAgents } from "./cluster/nodes/supplies.ts";
import { erasuresOf } from "./erasure-wiring.ts";
import { isDatabase, WorkerAttempts } from "./incidents/detectors/worker-attempts.ts";
import { LimitIncidents } from "./incidents/records/limit-incidents.ts";
import { HealthGate } from "./membership/health-gate.ts";
import { parseServerHealth } from "./membership/health-schema.ts";
import { ExpiredCertificates } from "./overview/health/expired-certificates.ts";
import { reportNodeState, reportServerState, reportViolations } from "./overview/health/health-events.ts";
import { restoreMarks } from "./overview/health/storage-marks.ts";
import { type Overview, overviewOf } from "./overview-wiring.ts";
import { silentMachineOf } from "./replication/placement/layout.ts";
import { type Replication, replicationOf } from "./replication-wiring.ts";
import { type Security, securityOf } from "./security-wiring.ts";
import { serverMessagesOf } from "./server-messages.ts";
import type { ManagerStorage } from "./storage/database.ts";

const OWN_BEAT_MS = 1_000;
const HOUSEKEEPING_MS = 60_000;

/** Each section is built from those above it. Only the files of this folder see a section; a subject gets what it uses. */
export class Manager {
  readonly base: Base;
  readonly replication: Replication;
  readonly alerts: Alerts;
  readonly application: Application;
  readonly security: Security;
  readonly erasures: Erasures;
  readonly overview: Overview;
  readonly links: ServerProcessHandlers;
  readonly #expiredCertificates: ExpiredCertificates;
  readonly #reportRate = new HealthGate();

  constructor(server: ServerProcess, cluster: ClusterFile, authority: CertificateAuthority, storage: ManagerStorage) {
    const base = baseOf(server, cluster, authority, storage);
    this.base = base;
    this.#expiredCertificates = new ExpiredCertificates(base.incidents);
    this.replication = replicationOf(base, () => this.overview.monitoring);
    this.alerts = alertsOf(base, this.replication);
    base.incidents.observe(this.alerts.direct);
    this.application = applicationOf(base, this.replication, this.alerts, {
      isServing: () => this.overview.monitoring.service.isServing,
      needsTwoPersons: () => this.security.quarantine.twoPersonRule.reasons.length > 0,
    });
    this.security = securityOf(base, this.replication, this.application, this.alerts);
    this.erasures = erasuresOf(base, this.replication, this.application, this.security);
    this.overview = overviewOf(base, this.replication, this.application, this.security, this.alerts);
    this.links = {
      onMessage: serverMessagesOf(base, this.replication, this.application, this.security, this.overview),
      onControl: (from, message) => this.#onControl(from, message),
      onPeerConnected: (name) => base.membership.sendDirectory(name),
    };
  }

  /**
   * Starts serving the nodes without waiting for the database.
   * @param isFirst this cluster has never had a manager
   * @param openLinks opens the links and routes their messages to `links`
   */
  async open(isFirst: boolean, openLinks: () => Promise<void>): Promise<void> {
    const { server, cluster, database, memory, incidents, jobs } = this.base;
    const { nodes, agents, registry, membership, regulator, traffic } = this.base;
    const { degrees, joining, holders, advice } = this.replication;
    const { effects } = this.application;
    const { monitoring, drills } = this.overview;
    this.#listenToRegistry();
    nodes.onChange(() => {
      registry.expectNodes(nodes.all);
      membership.resume();
    });
    supplyAgents({ server, cluster, nodes, membership, agents }, memory);
    await openLinks();
    if (memory.existed) membership.resume();
    else if (isFirst) degrees.placeFromFile();
    await joining.open();
    this.#beat(0);
    monitoring.start();
    const endBeat = inStep((lateMs) => this.#beat(lateMs), OWN_BEAT_MS);
    const housekeeping = setInterval(() => void incidents.closeUndecided(), HOUSEKEEPING_MS);
    server.onStop(async () => {
      endBeat();
      clearInterval(housekeeping);
      for (const part of [registry, regulator, holders, traffic, jobs, advice, drills, effects, monitoring])
        part.close();
      memory.write();
      await this.alerts.close();
    });
    server.onStop(() => database.stop());
  }

  /** Resolves when the stored settings are loaded and can be changed. */
  async openRecords(): Promise<void> {
    const { database, server, nodes, registry, agents, memory, feed, consoleAddress } = this.base;
    const { degrees, rejuvenation, pods } = this.replication;
    const { applications, effects, repairs, conflicts, storedData } = this.application;
    const { quarantine, blocks, signatures, rules, load, clients, detectors, isolation, convictions } = this.security;
    const { facts, monitoring, drills, marks } = this.overview;
    const opening = await database.opening;
    quarantine.open(opening);
    await degrees.open(opening);
    rejuvenation.jobs.open();
    if (pods) server.regularly(() => void pods.sync(performance.now()), OWN_BEAT_MS);
    await fetchMissingBundles(bundleSourcesOf({ server, nodes, registry, agents }), memory.value.applications);
    nodes.onChange(() => void degrees.place());
    applications.open(opening);
    effects.open();
    repairs.open(opening);
    blocks.open(opening);
    signatures.open(opening);
    rules.open(opening);
    load.open(opening);
    clients.open(opening);
    feed.open(opening);
    facts.open(opening);
    for (const part of [consoleAddress, detectors, isolation, convictions]) part.open(opening);
    await this.alerts.open(opening);
    await conflicts.open();
    await monitoring.open();
    await storedData.open();
    await this.erasures.load();
    // A drill may kill a manager and then report to the next one.
    void drills.resume();
    // Only the state explorer uses these marks, so nothing waits for them.
    void restoreMarks(marks, database, server.log);
  }

  #listenToRegistry(): void {
    const { incidents, feed, cluster, registry, regulator, membership, traffic } = this.base;
    const { control, rejuvenation, degrees, pods } = this.replication;
    const { conflicts } = this.application;
    const { isolation } = this.security;
    const { failures, monitoring } = this.overview;
    const workerAttempts = new WorkerAttempts({
      feed,
      incidents,
      isDatabase: (target) => isDatabase(target, cluster.portBase),
    });
    const limits = new LimitIncidents(incidents);
    feed.subscribe((event) => {
      if (event.kind !== "application.changed" || event.action === "trial-passed") return;
      void incidents.closeOperationFaults();
      conflicts.versionChanged();
    });
    registry.listen({
      onEnded: (view, ended) => {
        control.ended(view, ended);
        failures.ended(view, ended);
        void isolation.ended(view.server, ended.incarnation);
      },
      onServerState: (view, from) => {
        reportServerState({ feed, incidents }, view, from);
        rejuvenation.noteTolerance();
        if (view.component === "execution-server") regulator.configure();
        control.judged(view);
        failures.judged(view);
      },
      onNodeState: (node, from, cause) => {
        if (node.state === "up") degrees.retryPlacement();
        if (pods?.isAwaited(node.name)) return;
        reportNodeState({ feed, incidents }, node, from, cause, silentMachineOf({ membership, registry }, node.name));
        if (!rejuvenation.isRenewing(node.name)) failures.nodeJudged(node);
      },
      onNewProcess: (name) => {
        membership.sendDirectory(name);
        if (name !== regulator.name) return;
        regulator.resendConfiguration();
        void regulator.readLog("L3", 0).then(
          ({ counts }) => traffic.takeLogs(counts),
          () => undefined,
        );
      },
      onAttempts: (view, attempts) => workerAttempts.take(view, attempts),
      onLimitWarnings: (name, warnings) => limits.take(name, warnings),
      onPolicyReports: (reports) => conflicts.takePolicyReports(reports),
      onViolations: (reporter, violations) =>
        reportViolations(incidents, reporter, this.#expiredCertificates.take(reporter, violations)),
      onCondition: (name, condition) => monitoring.conditionChanged(name, condition),
    });
  }

  /** The manager reports its own health, like any other server. */
  #beat(lateMs: number): void {
    const { database, registry } = this.base;
    const { admission, control } = this.replication;
    const { history } = this.overview;
    const { server, incarnation } = this.base.server.environment;
    const processes = database.processes;
    const own = { kind: "serverHealth", server, incarnation, pid: process.pid, ready: true, role: "primary" } as const;
    registry.takeHealth({ ...own, counters: {}, processes, violations: this.base.server.takeViolations() });
    history.beat(Date.now(), lateMs);
    this.#expiredCertificates.poll();
    admission.keepMasters();
    control.repeatDiscards();
  }

  #onControl(from: { readonly component: Component; readonly server: ServerName }, message: ControlMessage): void {
    const { server, nodes, agents, registry, membership, regulator, certificates, traffic } = this.base;
    const { control } = this.replication;
    const { effects, conflicts } = this.application;
    const { detectors } = this.security;
    const { history } = this.overview;
    if (from.component === "node-agent")
      takeAgentMessage(
        { server, nodes, agents, registry, membership, regulator, certificates, history, detectors, control },
        from.server,
        message,
      );
    else if (message.kind === "serverHealth" && this.#reportRate.mayPass(from.server, performance.now())) {
      const health = parseServerHealth(message, from.server);
      if (health) {
        registry.takeHealth(health);
        history.takeHealth(health);
        traffic.takeHealth(health);
        if (from.component === "execution-server") regulator.configureSoon();
        else if (from.component === "traffic-regulator") regulator.checkPrimary();
        if (from.component === "traffic-regulator") effects.secrets.takeHealth(health);
        if (from.server !== regulator.name) return;
        effects.takeHealth(health);
        void conflicts.take(health.operations?.conflicts);
      } else server.log.warn({ from: from.server }, "ignoring an invalid health report");
    } else effects.take(message);
  }
}
