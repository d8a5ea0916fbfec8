/** Keeps the counts of conflicts and exceeded limits that the regulator reports, and opens the incidents of those that may be bugs. */
import { type ContractJson, operationOf, POLICY_ACTIONS } from "@redoubt/application/internal";
import { conflictIncident, type IncidentFact, policyIncident } from "@redoubt/protocol";
import { CONFLICTS_COUNTED_MAX, type ConflictTotal, type PolicyReport, trimOldest } from "@redoubt/shared";
import type { Incidents } from "../../incidents/records/incidents.ts";
import type { ManagerDatabase } from "../../storage/database.ts";
import { ConflictTally, type Row } from "./tally.ts";
import type { ConflictsView } from "./types.ts";

const DOCUMENT = "conflict-counts";
const SAVE_EVERY_MS = 10_000;
/** An incident stays open while it is reported, and each report is a line in it. */
const REPORT_EVERY_MS = 10 * 60_000;
/** More than a tester keeps waiting for one operation. */
const COUNTED_IDS_MAX = 50_000;

export interface ConflictsParts {
  readonly database: Pick<ManagerDatabase, "answering" | "persistently">;
  readonly incidents: Pick<Incidents, "report">;
  readonly applications: { readonly current: string; contractOf(hash: string): ContractJson };
}

export class Conflicts {
  readonly #parts: ConflictsParts;
  /** Undefined until the stored counts are read. The regulator repeats its totals meanwhile. */
  #tally: ConflictTally | undefined;
  #isUnsaved = false;
  #isSaving = false;
  #savedAt = 0;
  /** By the incident's key. */
  readonly #reportedAt = new Map<string, number>();
  /** The latest requests for unreadable objects. */
  readonly #counted = new Map<string, true>();

  constructor(parts: ConflictsParts) {
    this.#parts = parts;
  }

  async open(): Promise<void> {
    const stored = await this.#parts.database.persistently((store) => store.settings.document(DOCUMENT));
    this.#tally = new ConflictTally(JSON.parse(stored ?? "[]"));
  }

  /** Call it for each health report of the primary regulator. Never rejects. */
  async take(totals: readonly ConflictTotal[] = [], now: number = Date.now()): Promise<void> {
    const tally = this.#tally;
    if (!tally) return;
    for (const total of totals) {
      if (!tally.take(total, now)) continue;
      this.#isUnsaved = true;
      if (total.applicationVersion === this.#parts.applications.current) this.#report(conflictIncident(total), now);
    }
    if (this.#isSaving || Math.abs(now - this.#savedAt) < SAVE_EVERY_MS) return;
    this.#savedAt = now;
    if (tally.dropOldExamples(now) || this.#isUnsaved) await this.#save(tally, now);
  }

  /** A tester may lie, so only rules that the active version has in that mode open an incident. */
  takePolicyReports(reports: readonly PolicyReport[], now: number = Date.now()): void {
    const { applications } = this.#parts;
    for (const report of reports) {
      if (report.unreadable) this.#countUnreadable(report, report.unreadable, now);
      if (report.unreadable || report.applicationVersion !== applications.current) continue;
      const types = Object.values(applications.contractOf(applications.current).objects ?? {});
      const reporting = types.filter(({ policy }) => policy?.mode === "report");
      const isKnown = reporting.some(({ type }) =>
        POLICY_ACTIONS.some((action) => report.rule === `${type}.${action}`),
      );
      if (isKnown) this.#report(policyIncident(report), now);
    }
  }

  /** The incidents are closed then, so that the next failure must open a new one. */
  versionChanged(): void {
    this.#reportedAt.clear();
  }

  get rows(): readonly Row[] {
    return this.#tally?.rows ?? [];
  }

  async show(now: number = Date.now()): Promise<ConflictsView> {
    // Fails with the usual error if the database has not opened yet.
    if (!this.#tally) await this.#parts.database.answering(async () => undefined);
    return { asOf: new Date(now).toISOString(), counts: this.#tally?.list(now) ?? [] };
  }

  #countUnreadable(report: PolicyReport, { ids, caller }: NonNullable<PolicyReport["unreadable"]>, now: number): void {
    const { operation, rule, requestId, applicationVersion } = report;
    const { applications } = this.#parts;
    const objectType = rule.replace(/\.read$/, "");
    const access = operationOf(applications.contractOf(applications.current), operation)?.access ?? [];
    if (!this.#tally || !access.some(({ object }) => object.startsWith(`${objectType}/`))) return;
    const fresh = [...new Set(ids)].filter((id) => !this.#counted.has(id));
    for (const id of fresh) this.#counted.set(id, true);
    trimOldest(this.#counted, COUNTED_IDS_MAX);
    const subject = { operation, kind: "unreadable", objectType, name: "read", applicationVersion } as const;
    const examples = [{ requestId, caller, at: now }];
    if (this.#tally.add({ ...subject, first: "", total: fresh.length, examples }, now)) this.#isUnsaved = true;
  }

  #report(incident: IncidentFact | undefined, now: number): void {
    if (!incident || Math.abs(now - (this.#reportedAt.get(incident.key) ?? 0)) < REPORT_EVERY_MS) return;
    this.#reportedAt.set(incident.key, now);
    trimOldest(this.#reportedAt, CONFLICTS_COUNTED_MAX);
    void this.#parts.incidents.report(incident);
  }

  async #save(tally: ConflictTally, now: number): Promise<void> {
    const json = JSON.stringify(tally.rows);
    this.#isUnsaved = false;
    this.#isSaving = true;
    try {
      await this.#parts.database.answering((store) =>
        store.settings.setDocument(DOCUMENT, json, "system", new Date(now)),
      );
    } catch {
      this.#isUnsaved = true;
    } finally {
      this.#isSaving = false;
    }
  }
}
