/**
 * Recommends replication degrees from observed failures. If an administrator has enabled automatic scaling, it also
 * applies them, with the same plan and checks as a manual change. It only ever raises a degree, and a manual decision
 * stands until the next failure.
 */
import {
  adviseDegree,
  type CountedFailures,
  countForFaults,
  type FailureAdvice,
  faultsToleratedBy,
  keepsState,
  type ServerComponent,
  type DegreePlanning,
} from "@redoubt/protocol";
import { type FeedComponent, SERVER_COMPONENTS } from "@redoubt/shared";
import type { Logger } from "pino";
import { z } from "zod";
import { messageOf } from "../../../archive/file-errors.ts";
import { type Actor, AdministrationError, type AuditTrail } from "../../api/actor.ts";
import { audited } from "../../access/audit/audit.ts";
import { sumFailures } from "../../overview/health/failure-sums.ts";
import type { Incidents } from "../../incidents/records/incidents.ts";
import { type TestedCluster, testersOf } from "../../membership/testers.ts";
import type { ManagerDatabase } from "../../storage/database.ts";
import { maximumOf, planSummary } from "./degree-answers.ts";
import type { Degrees } from "./degrees.ts";
import { reportMissingSlots } from "./missing-slots.ts";
import { policies } from "./policies.ts";
import type { AdvisedDegree, DegreeDetail, FailureStatistics } from "./types.ts";

const SETTING = "degrees.automatic";
const KEPT_DAYS = 90;
const KEPT_MS = KEPT_DAYS * 24 * 60 * 60_000;
const POLL_MS = 30_000;
/** A short delay, so that simultaneous failures are evaluated together. */
const SOON_MS = 1_000;

const automaticSchema = z.partialRecord(z.enum(SERVER_COMPONENTS), z.number().int());
type Automatic = z.infer<typeof automaticSchema>;

export interface DegreeAdviceParts {
  readonly cluster: TestedCluster;
  readonly database: Pick<ManagerDatabase, "persistently" | "answering">;
  readonly degrees: Pick<Degrees, "details" | "plan" | "apply" | "isChanging"> & {
    planningFor(...question: Parameters<Degrees["planningFor"]>): DegreePlanning;
    readonly surge: Pick<Degrees["surge"], "has">;
  };
  readonly incidents: Pick<Incidents, "report" | "close">;
  readonly log: Logger;
}

const day = new Intl.DateTimeFormat("en-GB", { day: "numeric", month: "long", timeZone: "UTC" });

const faultsMaxOf = (component: ServerComponent): number =>
  keepsState(component) ? faultsToleratedBy(maximumOf(component)) : maximumOf(component) - 1;

export class DegreeAdvice {
  readonly #parts: DegreeAdviceParts;
  readonly #advice = new Map<FeedComponent, FailureAdvice>();
  /** Whether missing slots are reported for a component; absent if not yet known. */
  readonly #isShort = new Map<FeedComponent, boolean>();
  #audit: AuditTrail | undefined;
  #timer: NodeJS.Timeout | undefined;
  #isClosed = false;

  constructor(parts: DegreeAdviceParts) {
    this.#parts = parts;
  }

  start(audit: AuditTrail): void {
    this.#audit = audit;
    this.#evaluateIn(SOON_MS);
  }

  close(): void {
    this.#isClosed = true;
    clearTimeout(this.#timer);
  }

  /** To be called after a failure. */
  evaluateSoon(): void {
    if (this.#audit) this.#evaluateIn(SOON_MS);
  }

  async details(): Promise<AdvisedDegree[]> {
    const [details, automatic] = await Promise.all([this.#parts.degrees.details(), this.#automatic()]);
    return details.map((degree) => {
      const { component, adjustable } = degree;
      const { faults, sentence } = this.#advice.get(component) ?? {};
      const faultsMax = automatic[component];
      const isKnown = adjustable && faults !== undefined && sentence !== undefined;
      return {
        ...degree,
        recommended: isKnown ? { faults, servers: this.#countFor(component, faults), sentence } : null,
        automatic: faultsMax === undefined ? null : { faultsMax },
      };
    });
  }

  async statistics(): Promise<FailureStatistics> {
    const rows = await this.#parts.database.answering((store) => store.failures.since(new Date(Date.now() - KEPT_MS)));
    const failures = sumFailures(rows);
    return { asOf: new Date().toISOString(), days: KEPT_DAYS, failures };
  }

  /** Enables automatic scaling up to `faultsMax` faults tolerated; null disables it. */
  async automate(request: { component: FeedComponent; faultsMax: number | null }, actor: Actor): Promise<void> {
    const { component, faultsMax } = request;
    const most = faultsMaxOf(component);
    if (component === "acceptance-test-server" && testersOf(this.#parts.cluster).collocated)
      throw new AdministrationError("refused", "Its degree follows that of the state replicas.", "component");
    if (faultsMax !== null && faultsMax > most)
      throw new AdministrationError("invalid", `${component}: at most ${most} faults can be tolerated.`, "faultsMax");
    const { [component]: _before, ...others } = await this.#automatic();
    const automatic = faultsMax === null ? others : { ...others, [component]: faultsMax };
    await this.#parts.database.answering((store) => store.settings.set(SETTING, automatic, actor.name, new Date()));
    this.evaluateSoon();
  }

  #countFor(component: ServerComponent, faults: number): number {
    return countForFaults(component, faults, testersOf(this.#parts.cluster));
  }

  async #automatic(): Promise<Automatic> {
    const setting = await this.#parts.database.answering((store) => store.settings.get(SETTING));
    return automaticSchema.safeParse(setting ?? {}).data ?? {};
  }

  #evaluateIn(ms: number): void {
    clearTimeout(this.#timer);
    if (this.#isClosed) return;
    this.#timer = setTimeout(() => {
      this.evaluate()
        .catch((error: unknown) => {
          this.#parts.log.warn({ error: messageOf(error) }, "automatic scaling failed; degrees are unchanged");
        })
        .finally(() => this.#evaluateIn(POLL_MS));
    }, ms);
  }

  /** Reads the failures, and applies the recommendation where automatic scaling is on. */
  async evaluate(): Promise<void> {
    const { database, degrees } = this.#parts;
    const from = new Date(Date.now() - KEPT_MS);
    const rows = await database.persistently(async (store) => {
      await store.failures.forgetBefore(from);
      return store.failures.since(from);
    });
    const failures = rows.map(
      (row) => ({ ...row, firstAt: row.firstAt.getTime(), lastAt: row.lastAt.getTime() }) as CountedFailures,
    );
    for (const component of SERVER_COMPONENTS) {
      const own = failures.filter((failure) => failure.component === component);
      this.#advice.set(
        component,
        adviseDegree(own, faultsMaxOf(component), (at) => day.format(at)),
      );
    }
    const automatic = await this.#automatic();
    for (const degree of await degrees.details()) {
      const advice = this.#advice.get(degree.component);
      if (!advice || !degree.adjustable) continue;
      const isMore = isCalledFor(degree, advice) && !degrees.surge.has(degree.component);
      this.#reportSlots(degree.component, isMore ? advice : undefined);
      const faults = Math.min(advice.faults, automatic[degree.component] ?? 0);
      if (isMore && faults > degree.faultsToleratedByDesign && !degrees.isChanging)
        await this.#raise(degree, faults, advice.sentence);
    }
  }

  #reportSlots(component: FeedComponent, advice: FailureAdvice | undefined): void {
    const { incidents, degrees } = this.#parts;
    const count = advice && this.#countFor(component, advice.faults);
    const missing = count === undefined ? 0 : degrees.planningFor(component, count).missingSlots;
    if (this.#isShort.get(component) === missing > 0) return;
    this.#isShort.set(component, missing > 0);
    const needed = missing > 0 ? { component, missing } : undefined;
    reportMissingSlots(incidents, `nodes-needed:${component}`, needed, { because: advice?.sentence });
  }

  async #raise({ component, wanted }: DegreeDetail, faults: number, because: string): Promise<void> {
    const { degrees, log } = this.#parts;
    const actor = policies.failures;
    const [blocker] = degrees.planningFor(component, this.#countFor(component, faults)).blockers;
    if (blocker || !this.#audit) {
      log.info({ component, faults, because: blocker?.sentence }, "the degree cannot be raised now");
      return;
    }
    const { planId, version } = await degrees.plan({ component, unit: "faults", target: faults }, actor);
    const detail = JSON.stringify({ planId, component, faults });
    const summary = planSummary(component, wanted, this.#countFor(component, faults));
    const record = { actor, action: "degrees.applyPlan", subject: planId, reason: because, detail, summary };
    await audited(this.#audit, record, () => degrees.apply({ planId, version }, actor));
  }
}

/** True if the advice exceeds the current degree and rests on a failure after the last manual decision. */
const isCalledFor = ({ faultsToleratedByDesign, decidedBy }: DegreeDetail, { faults, at }: FailureAdvice): boolean =>
  at !== undefined &&
  faults > faultsToleratedByDesign &&
  (decidedBy.kind !== "person" || Date.parse(decidedBy.at) < at);
