/** Connects the service monitor, the resource checks and the outside heartbeat to the rest of the manager. */
import { existsSync } from "node:fs";
import { requiredEdits } from "@redoubt/application/internal";
import { otherRevisionText, type ServerCondition, type ServerName } from "@redoubt/shared";
import { tryOr } from "../../../adapters/try-or.ts";
import { inStep } from "../../../runtime/in-step.ts";
import type { Alerts } from "../../alerts/delivery/alerts.ts";
import type { ApplicationVersions } from "../../application/versions/application-versions.ts";
import type { LongActions } from "../../cluster/jobs/long-actions.ts";
import type { JobRunner } from "../../cluster/jobs/runner.ts";
import { refusedWebhooksOf } from "../../effects/refused-webhooks.ts";
import type { Convictions } from "../../incidents/convictions/convictions.ts";
import type { Incidents } from "../../incidents/records/incidents.ts";
import type { BaseParts } from "../../links/base-parts.ts";
import { domainFindings, strandedFindings } from "../../replication/placement/layout.ts";
import type { MemoryPart } from "../../storage/memory.ts";
import { type Finding, withFindings } from "../health/finding.ts";
import { closeIncidentsOfRemoved, reportCondition } from "../health/health-events.ts";
import type { HealthFinding, ServiceCheck } from "../health/types.ts";
import { FindingIncidents } from "../resources/finding-incidents.ts";
import { type ResourceParts, Resources } from "../resources/resources.ts";
import { applicationFindings } from "./application-findings.ts";
import { ExpectedSlowdowns } from "./expected-slowdowns.ts";
import { holdFindings } from "./hold-findings.ts";
import { loadFindings } from "./load-findings.ts";
import { LOST_EVENTS_AFTER_MS, repeatLostEvents } from "./lost-events.ts";
import { OutsideHeartbeat } from "./outside-heartbeat.ts";
import { ServiceMonitor } from "./service-monitor.ts";
import type { ClusterHealth } from "./types.ts";

const SAMPLE_MS = 1_000;

interface MonitoringParts extends BaseParts<"feed" | "membership" | "regulator">, ResourceParts {
  readonly incidents: Incidents;
  readonly jobs: JobRunner;
  readonly applications: Pick<ApplicationVersions, "failedBuild" | "current" | "contractOf">;
  readonly alerts: Pick<Alerts, "awaited" | "direct">;
  readonly convictions: Pick<Convictions, "findings">;
  readonly configuration: { readonly rollout: { readonly isAdvancing: boolean } };
  readonly longActions: Pick<LongActions, "poll" | "findings">;
}

export class Monitoring {
  readonly service: ServiceMonitor;
  readonly heartbeat: OutsideHeartbeat;
  readonly #resources: Resources;
  readonly #findingIncidents: FindingIncidents;
  readonly #parts: MonitoringParts;
  readonly #slowdowns = new ExpectedSlowdowns();
  #servers: readonly string[] = [];
  #conditions: Promise<void> = Promise.resolve();
  #isOpen = false;
  #lostEventsDueMs = Number.POSITIVE_INFINITY;
  #stop: (() => void) | undefined;

  constructor(parts: MonitoringParts, memory: MemoryPart<"monitoring">) {
    const { server, cluster, database, incidents, registry, membership, degrees, regulator } = parts;
    this.#parts = parts;
    this.service = new ServiceMonitor({
      self: server.environment.server,
      clusterStartedAt: cluster.startedAt,
      memory,
      incidents,
      registry,
      membership,
      degrees,
      regulator,
      isPlanned: () => this.#isPlanned,
      isShuttingDown: () => existsSync(server.layout.ending),
    });
    this.#resources = new Resources(parts);
    this.#findingIncidents = new FindingIncidents(incidents);
    this.heartbeat = new OutsideHeartbeat({
      secretsFolder: server.layout.secrets,
      database,
      incidents,
      isServing: () => this.service.isServing && this.#resources.findings.every(({ level }) => level !== "outage"),
    });
  }

  /** Starts the checks that need no database. */
  start(): void {
    this.#stop = inStep(() => this.#sample(), SAMPLE_MS);
  }

  /** To be called once the database is open. */
  async open(): Promise<void> {
    await this.service.open(performance.now(), this.#parts.guards.manager.hasFailedOver);
    this.#isOpen = true;
    this.#lostEventsDueMs = performance.now() + LOST_EVENTS_AFTER_MS;
    this.#findingIncidents.resume(performance.now()).catch(() => undefined);
    void this.heartbeat.open();
  }

  close(): void {
    this.#stop?.();
    this.service.close();
    this.heartbeat.close();
  }

  /** The answer of `redoubt status --check`. */
  check(): ServiceCheck {
    return withFindings(this.service.check(), [...this.#findings, ...this.#ofApplication]);
  }

  get #isPlanned(): boolean {
    const { jobs, configuration } = this.#parts;
    return jobs.active("degree-change", "moves", "rejuvenation").length > 0 || configuration.rollout.isAdvancing;
  }

  get #ofApplication(): Finding[] {
    const { registry, regulator, applications } = this.#parts;
    const measured = registry.server(regulator.name)?.health?.operations?.operations ?? [];
    const operations = this.#slowdowns.observe(measured, this.#isOpen && this.#isPlanned, performance.now());
    const { failedBuild, current } = applications;
    const edits = tryOr(() => requiredEdits(applications.contractOf(current)), []);
    return applicationFindings({ refused: refusedWebhooksOf(registry), operations, failedBuild, edits }, Date.now());
  }

  get #findings(): HealthFinding[] {
    const ofLayout = [...strandedFindings(this.#parts), ...domainFindings(this.#parts)];
    const refused = this.#parts.registry.nodes
      .filter(({ isOfOtherRevision }) => isOfOtherRevision)
      .map(
        ({ name }): HealthFinding => ({
          level: "degraded",
          title: `${name} is refused`,
          detail: otherRevisionText("it"),
        }),
      );
    return [...refused, ...this.#resources.findings, ...this.#parts.convictions.findings, ...ofLayout];
  }

  get health(): ClusterHealth {
    const { disks, certificates, databases } = this.#resources;
    const findings = this.#findings;
    const { symptom } = this.service;
    return {
      state: withFindings(this.service.check(), findings).state,
      ...(symptom && { symptom: { title: symptom.title, detail: symptom.detail } }),
      findings: findings.map(({ level, title, detail }) => ({ level, title, detail })),
      disks: [...disks.status],
      certificates: certificates.status,
      databases: databases.status,
    };
  }

  /** A server reports that its journal is out of space, or no longer is. A disk that is full for all gets a single incident. */
  conditionChanged(server: ServerName, condition: ServerCondition | undefined): void {
    const { registry, incidents, membership } = this.#parts;
    this.#conditions = this.#conditions.then(async () => {
      await this.#resources.disks.check().catch(() => undefined);
      if (condition === undefined || registry.server(server)?.diskFault === undefined)
        reportCondition(incidents, server, condition, membership.nodeOf(server));
    });
  }

  #sample(): void {
    const { server, registry, incidents, alerts, longActions } = this.#parts;
    if (existsSync(server.layout.ending)) return;
    const nowMs = performance.now();
    this.#resources.poll(nowMs);
    longActions.poll(nowMs);
    const { findings, databases } = this.#resources;
    const report = this.#parts.registry.server(this.#parts.regulator.name)?.health?.operations;
    const ofCallers = [...loadFindings(report), ...holdFindings(report?.holds)];
    this.#findingIncidents.update(
      [...findings, ...databases.recovering, ...this.#ofApplication, ...ofCallers, ...longActions.findings],
      nowMs,
    );
    if (!this.#isOpen) {
      if (databases.stateOf("manager") === "down") alerts.direct.poll("down", Date.now());
      return;
    }
    this.service.sample(nowMs);
    if (nowMs >= this.#lostEventsDueMs && alerts.awaited !== undefined) {
      this.#lostEventsDueMs = Number.POSITIVE_INFINITY;
      repeatLostEvents(this.#parts, alerts.awaited);
    }
    alerts.direct.poll(databases.stateOf("manager"), Date.now());
    for (const name of this.#servers) if (registry.server(name) === undefined) closeIncidentsOfRemoved(incidents, name);
    this.#servers = registry.servers.map(({ server }) => server);
  }
}
