/** Samples the service every second and reports outages, crash loops and failovers as incidents (docs/operate/incidents.md). */
import { CrashLoops, DISCARDED, lostTolerance, OutageDetector, type Symptom, symptomsOf } from "@redoubt/protocol";
import type { ServerName } from "@redoubt/shared";
import type { ServiceCheck } from "../health/types.ts";
import type { Incidents } from "../../incidents/records/incidents.ts";
import type { ManagerMemory } from "../../storage/memory-parts.ts";
import { FAILOVER, type FailoverParts, Failovers } from "./failovers.ts";
import { type SamplerParts, ServiceSampler } from "./service-sampler.ts";

const OUTAGE = "outage";
const CRASH_LOOP = "crash-loop";
/** Samples after a manager's start in which servers may still be reconnecting to it. */
const RECONNECT_SAMPLES = 10;
/** The same for a cluster that has not served since it was started: as long as `redoubt up` waits. */
const START_SAMPLES = 240;
/** Reports lag behind, so planned work still counts for this many samples after its end. */
const PLANNED_SAMPLES = 5;

export interface ServiceMonitorParts extends SamplerParts, FailoverParts {
  readonly self: ServerName;
  /** Identifies this run of the cluster, from `redoubt up` to `redoubt down`. */
  readonly clusterStartedAt: number;
  readonly incidents: Pick<Incidents, "report" | "close" | "openOfKind">;
  /** Servers are being rejuvenated, added or removed. */
  readonly isPlanned: () => boolean;
  readonly isShuttingDown: () => boolean;
}

const lineOf = ({ title, detail }: Symptom): string => `${title}: ${detail}`;

export class ServiceMonitor {
  readonly #parts: ServiceMonitorParts;
  readonly #run: NonNullable<ManagerMemory["run"]>;
  readonly #sampler: ServiceSampler;
  readonly #outage = new OutageDetector();
  readonly #loops = new CrashLoops();
  readonly #failovers: Failovers;
  #samples = 0;
  /** Symptoms are not counted up to this sample, unless the service is seen working earlier. */
  #graceSamples: number;
  #plannedThrough = 0;
  /** The most recent symptoms of the open outage. */
  #symptoms: readonly Symptom[] = [];

  constructor(parts: ServiceMonitorParts) {
    this.#parts = parts;
    const { memory, self, clusterStartedAt: startedAt } = parts;
    const { run } = memory.value;
    // Across hosts, `redoubt up` on the first host does not mean that the cluster had stopped.
    const isFailover = memory.epoch !== undefined && (run?.manager ?? self) !== self;
    this.#run =
      run && (run.startedAt === startedAt || isFailover) ? { ...run, startedAt } : { startedAt, hasServed: false };
    memory.value.run = this.#run;
    this.#graceSamples = this.#run.hasServed ? RECONNECT_SAMPLES : START_SAMPLES;
    this.#sampler = new ServiceSampler(parts);
    this.#failovers = new Failovers(parts, this.#run);
  }

  /** Takes over the incidents that an earlier manager left open. */
  async open(nowMs: number, hasDatabaseFailedOver = false): Promise<void> {
    const { incidents, self } = this.#parts;
    this.#failovers.managerStarted(self, nowMs, hasDatabaseFailedOver);
    if ((await incidents.openOfKind(OUTAGE)).length > 0) this.#outage.resume();
    for (const { subject } of await incidents.openOfKind(CRASH_LOOP)) this.#loops.resume(subject, nowMs);
    for (const { subject } of await incidents.openOfKind(FAILOVER)) this.#failovers.resume(subject, nowMs);
  }

  close(): void {
    this.#failovers.managerStopping();
  }

  /** To be called once a second. */
  sample(nowMs: number): void {
    const { isPlanned, isShuttingDown, memory } = this.#parts;
    if (isShuttingDown()) return;
    this.#samples++;
    if (isPlanned()) this.#plannedThrough = this.#samples + PLANNED_SAMPLES;
    const symptoms = symptomsOf(this.#sampler.next());
    if (symptoms.length === 0) this.#graceSamples = 0;
    if (symptoms.length === 0 && !this.#run.hasServed) {
      this.#run.hasServed = true;
      memory.changed();
    }
    const wasPlanned = this.#samples <= this.#plannedThrough;
    if (this.#samples > this.#graceSamples) this.#observe(symptoms, wasPlanned);
    const { primary } = this.#sampler;
    if (primary !== undefined) this.#failovers.regulatorIs(primary.server, wasPlanned, nowMs);
    this.#failovers.closeStable(nowMs);
    this.#closeLoops(nowMs);
  }

  /** A process failed. One that the regulator discarded has an incident of its own, and so has an outage. */
  failed(server: ServerName, cause: string, nowMs: number): void {
    const { registry, incidents } = this.#parts;
    this.#failovers.serverFailed(server, nowMs);
    const view = registry.server(server);
    if (view === undefined || cause === DISCARDED || this.#outage.isOpen) return;
    const crashes = this.#loops.crashed(server, nowMs);
    if (crashes === undefined) return;
    void incidents.report({
      key: `${CRASH_LOOP}:${server}`,
      kind: CRASH_LOOP,
      title: `${server} is in a crash loop: ${crashes} crashes within 5 minutes`,
      severity: "critical",
      subject: server,
      node: view.node,
      detail: cause,
      text: `last crash: ${cause}`,
      evidence: { crashes, cause },
    });
  }

  /** This manager has seen the service work, and no outage is open. */
  get isServing(): boolean {
    return this.#graceSamples === 0 && !this.#outage.isOpen;
  }

  /** Why requests fail now. Failed requests are seen only in the samples that have some, so they count until the outage ends. */
  get symptom(): Symptom | undefined {
    const [last] = this.#outage.isOpen ? this.#symptoms : [];
    return symptomsOf(this.#sampler.current())[0] ?? (last?.kind === "errors" ? last : undefined);
  }

  /** The state at this moment, without the delay that alerts have. */
  check(): ServiceCheck {
    const sample = this.#sampler.current();
    const symptoms = symptomsOf(sample).map(lineOf);
    if (symptoms.length === 0 && this.#outage.isOpen)
      symptoms.push(`the outage is not resolved yet${this.#symptoms.map((each) => `; ${lineOf(each)}`).join("")}`);
    const problems = [...symptoms, ...lostTolerance(sample)];
    return { state: symptoms.length > 0 ? "outage" : problems.length > 0 ? "degraded" : "ok", problems };
  }

  #observe(symptoms: readonly Symptom[], isPlanned: boolean): void {
    const { incidents } = this.#parts;
    const [first] = symptoms;
    if (first !== undefined) this.#symptoms = symptoms;
    const change = this.#outage.observe(first !== undefined, isPlanned);
    if (change === "ended") void incidents.close(OUTAGE, "no symptoms for 10 s");
    if (change !== "began" || first === undefined) return;
    this.#loops.forgetCrashes();
    void incidents.report({
      key: OUTAGE,
      kind: OUTAGE,
      title: `Outage: ${first.title}`,
      severity: "critical",
      subject: "service",
      detail: symptoms.map(({ detail }) => detail).join("; "),
      text: symptoms.map(lineOf).join("\n"),
      evidence: { symptoms },
    });
  }

  #closeLoops(nowMs: number): void {
    const { registry, membership, incidents } = this.#parts;
    const isWanted = (server: ServerName): boolean => {
      const placed = membership.find(server);
      return placed !== undefined && placed.ended === undefined;
    };
    const isFailing = (server: ServerName): boolean =>
      isWanted(server) && !["up", "suspect"].includes(registry.server(server)?.state ?? "");
    for (const server of this.#loops.recovered(nowMs, isFailing)) {
      const resolution = isWanted(server) ? `${server} has been up for a minute` : `${server} was stopped or removed`;
      void incidents.close(`${CRASH_LOOP}:${server}`, resolution);
    }
  }
}
