/** Incidents: single reports, what people were told of them, and who has taken them on. */
import type { GroupFilter, IncidentGroupRow, Incident as IncidentRow } from "@redoubt/database";
import { didSentence, type IncidentGroup as GroupState } from "@redoubt/protocol";
import { feedSeveritySchema } from "@redoubt/shared";
import { type Actor, AdministrationError, type Incident, type IncidentGroup } from "../../administration/index.ts";
import type { PortParts } from "./parts.ts";

export class IncidentRecords {
  readonly #parts: PortParts;

  constructor(parts: PortParts) {
    this.#parts = parts;
  }

  /** Single reports, newest first. */
  async list(filter: { limit: number; openOnly: boolean }): Promise<Incident[]> {
    const rows = await this.#parts.database.answering((store) => store.incidents.list(filter));
    return rows.map(toIncident);
  }

  /** What people were told of, newest first. */
  async groups(filter: GroupFilter): Promise<IncidentGroup[]> {
    const rows = await this.#parts.database.answering((store) => store.incidentGroups.list(filter));
    return rows.map(toGroup);
  }

  async group(incidentId: string): Promise<IncidentGroup> {
    const row = await this.#parts.database.answering((store) => store.incidentGroups.get(incidentId));
    if (!row) throw new AdministrationError("not-found", "There is no such incident.", "incidentId");
    return toGroup(row);
  }

  /** Taken on by this person: nobody else is called. Refuses when somebody has it already or it is over. */
  async acknowledge(incidentId: string, actor: Actor): Promise<IncidentGroup> {
    const before = await this.group(incidentId);
    const isTaken = await this.#parts.database.answering((store) =>
      store.incidentGroups.acknowledge(incidentId, actor.name, new Date()),
    );
    if (isTaken) return this.group(incidentId);
    const { acknowledgedBy } = before.acknowledgedBy === null ? await this.group(incidentId) : before;
    throw new AdministrationError(
      "conflict",
      acknowledgedBy === null ? "It is over already." : `${acknowledgedBy} has taken it on already.`,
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

function toGroup({ id, state, openedAt, closedAt, acknowledgedBy, acknowledgedAt }: IncidentGroupRow): IncidentGroup {
  const group = state as unknown as GroupState;
  const { headline, severity, subjects, causes, moreCauses, end } = group;
  return {
    incidentId: String(id),
    title: headline.title,
    did: didSentence(group),
    asks: headline.asks,
    severity,
    subjects,
    path: headline.path,
    openedAt: openedAt.toISOString(),
    closedAt: closedAt?.toISOString() ?? null,
    end: closedAt === null ? null : end || "no decision was taken",
    causes: [...causes],
    moreCauses,
    acknowledgedBy,
    acknowledgedAt: acknowledgedAt?.toISOString() ?? null,
  };
}
