/** Incidents: single reports, the groups that subscribers are notified of, and their acknowledgement. */
import type { GroupFilter, Incident as IncidentRow, IncidentGroupRow } from "@redoubt/database";
import {
  didSentence,
  type IncidentGroup as GroupState,
  mainFindings,
  type Silence,
  silencedUntil,
} from "@redoubt/protocol";
import { feedSeveritySchema } from "@redoubt/shared";
import { type Actor, AdministrationError } from "../../api/actor.ts";
import type { ManagerDatabase } from "../../storage/database.ts";
import type { Incident, IncidentGroup } from "./types.ts";

export class IncidentRecords {
  readonly #database: ManagerDatabase;
  readonly #silence: Silence;

  constructor(database: ManagerDatabase, silence: Silence) {
    this.#database = database;
    this.#silence = silence;
  }

  /** Single reports, newest first. */
  async list(filter: { limit: number; openOnly: boolean }): Promise<Incident[]> {
    const rows = await this.#database.answering((store) => store.incidents.list(filter));
    return rows.map(toIncident);
  }

  /** The incident groups that subscribers are notified of, newest first. */
  async groups(filter: GroupFilter): Promise<IncidentGroup[]> {
    const rows = await this.#database.answering((store) => store.incidentGroups.list(filter));
    return rows.map((row) => toGroup(row, this.#silence));
  }

  async group(incidentId: string): Promise<IncidentGroup> {
    const row = await this.#database.answering((store) => store.incidentGroups.get(incidentId));
    if (!row) throw new AdministrationError("not-found", "There is no such incident.", "incidentId");
    return toGroup(row, this.#silence);
  }

  /** Stops escalation to other subscribers. Refused if the incident is already acknowledged or resolved. */
  async acknowledge(incidentId: string, actor: Actor): Promise<IncidentGroup> {
    const before = await this.group(incidentId);
    const isTaken = await this.#database.answering((store) =>
      store.incidentGroups.acknowledge(incidentId, actor.name, new Date()),
    );
    if (isTaken) return this.group(incidentId);
    const { acknowledgedBy } = before.acknowledgedBy === null ? await this.group(incidentId) : before;
    throw new AdministrationError(
      "conflict",
      acknowledgedBy === null ? "This incident is already resolved." : `${acknowledgedBy} has already acknowledged it.`,
    );
  }
}

function toIncident(row: IncidentRow): Incident {
  const severity = feedSeveritySchema.safeParse(row.severity);
  const timeline = Array.isArray(row.timeline) ? (row.timeline as { at?: unknown; text?: unknown }[]) : [];
  return {
    incidentId: row.id,
    title: row.title,
    subject: row.subject,
    severity: severity.success ? severity.data : "warning",
    openedAt: row.openedAt.toISOString(),
    closedAt: row.closedAt?.toISOString() ?? null,
    timeline: timeline.map(({ at, text }) => ({ at: String(at ?? ""), text: String(text ?? "") })),
  };
}

function toGroup(row: IncidentGroupRow, silence: Silence): IncidentGroup {
  const { id, state, openedAt, closedAt, acknowledgedBy, acknowledgedAt } = row;
  const group = state as unknown as GroupState;
  const { headline, severity, subjects, causes, moreCauses, end } = group;
  const findings = mainFindings(group);
  const untilMs = silencedUntil(findings, silence);
  const audible = findings.filter((finding) => silence(finding) === null);
  return {
    incidentId: String(id),
    title: headline.title,
    did: didSentence(group),
    asks: headline.asks,
    severity,
    subjects: [...new Set([...audible.flatMap((finding) => finding.subjects), ...subjects])],
    silencedUntil: untilMs === null ? null : new Date(untilMs).toISOString(),
    path: headline.path,
    openedAt: openedAt.toISOString(),
    closedAt: closedAt?.toISOString() ?? null,
    end: closedAt === null ? null : end || "resolved",
    causes: [...causes],
    moreCauses,
    acknowledgedBy,
    acknowledgedAt: acknowledgedAt?.toISOString() ?? null,
  };
}
