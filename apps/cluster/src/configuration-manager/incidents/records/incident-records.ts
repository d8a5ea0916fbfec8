/** Incidents: single reports, the groups that subscribers are notified of, and their acknowledgement. */
import type { ClaimedDelivery, GroupFilter, IncidentGroupRow, Incident as IncidentRow } from "@redoubt/database";
import { shownAddress, withoutToken } from "@redoubt/delivery";
import {
  currentHeadline,
  didSentence,
  type IncidentGroup as GroupState,
  incidentCount,
  mainFindings,
  type Silence,
  silencedUntil,
} from "@redoubt/protocol";
import { feedSeverities, feedSeveritySchema } from "@redoubt/shared";
import { serialQueue } from "../../../runtime/async/promises.ts";
import { type Actor, AdministrationError } from "../../api/actor.ts";
import { ownerSeenBy } from "../../api/permissions.ts";
import type { ManagerDatabase } from "../../storage/database.ts";
import type { Incident, IncidentActivity, IncidentGroup, IncidentNote, IncidentNotification } from "./types.ts";

/** Notes on one incident. @limit Administration */
const NOTES_MAX = 100;
const NOTIFICATIONS_MAX = 500;

const notesDocument = (incidentId: string): string => `incident-notes:${BigInt(incidentId)}`;
const urgency = ({ closedAt, severity }: IncidentGroup): number =>
  closedAt === null ? feedSeverities.indexOf(severity) : -1;

export class IncidentRecords {
  readonly #database: ManagerDatabase;
  readonly #silence: Silence;
  readonly #inOrder = serialQueue();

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

  /** Open incidents by severity, then resolved ones. Newer incidents never push an open critical one past the limit. */
  async byUrgency(filter: GroupFilter): Promise<IncidentGroup[]> {
    const open = { ...filter, openOnly: true };
    const found = new Map<string, IncidentGroup>();
    for (const narrower of [filter, open, { ...open, severity: filter.severity ?? "critical" }]) {
      const groups = await this.groups(narrower);
      for (const group of groups) found.set(group.incidentId, group);
      if (groups.length < filter.limit) break;
    }
    return [...found.values()].sort((one, other) => urgency(other) - urgency(one)).slice(0, filter.limit);
  }

  async activity(incidentId: string, reader: Actor): Promise<IncidentActivity> {
    const rows = await this.#database.answering((store) =>
      store.outbox.aboutIncident(BigInt(incidentId), NOTIFICATIONS_MAX),
    );
    return { notes: await this.#notes(incidentId), notifications: rows.map((row) => toNotification(row, reader)) };
  }

  addNote(incidentId: string, text: string, { name: by }: Actor): Promise<IncidentNote> {
    return this.#inOrder(async () => {
      await this.group(incidentId);
      const notes = await this.#notes(incidentId);
      if (notes.length >= NOTES_MAX)
        throw new AdministrationError("refused", `An incident can have at most ${NOTES_MAX} notes.`, "text");
      const at = new Date();
      const note = { by, at: at.toISOString(), text };
      const json = JSON.stringify([...notes, note]);
      await this.#database.answering((store) => store.settings.setDocument(notesDocument(incidentId), json, by, at));
      return note;
    });
  }

  async #notes(incidentId: string): Promise<IncidentNote[]> {
    const json = await this.#database.answering((store) => store.settings.document(notesDocument(incidentId)));
    return JSON.parse(json ?? "[]");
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

function toNotification(row: ClaimedDelivery, reader: Actor): IncidentNotification {
  const { id, subject, state, subscription, lastReply } = row;
  const { channel, address } = subscription;
  const owner = row.formerOwner ?? subscription.owner;
  const isOwner = reader.name === subscription.owner;
  return {
    deliveryId: id,
    to: isOwner ? shownAddress(channel, address) : ownerSeenBy(reader) === null ? withoutToken(address) : owner,
    channel,
    subject,
    state: state === "sent" || state === "failed" ? state : lastReply === null ? "queued" : "delayed",
    at: (row.sentAt ?? (state === "failed" ? row.createdAt : row.nextAttemptAt)).toISOString(),
  };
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
  const headline = currentHeadline(group);
  const { severity, subjects, causes, moreCauses, end } = group;
  const findings = mainFindings(group);
  const untilMs = silencedUntil(findings, silence);
  const audible = findings.filter((finding) => silence(finding) === null);
  return {
    incidentId: String(id),
    title: headline.title,
    detail: headline.detail ?? null,
    count: incidentCount(group),
    did: didSentence(group),
    asks: headline.asks,
    severity,
    subjects: [...new Set([...audible.flatMap((finding) => finding.subjects), ...subjects])],
    silencedUntil: untilMs === null ? null : new Date(untilMs).toISOString(),
    path: headline.path,
    kind: headline.about || null,
    openedAt: openedAt.toISOString(),
    closedAt: closedAt?.toISOString() ?? null,
    end: closedAt === null ? null : end || "resolved",
    causes: [...causes],
    moreCauses,
    acknowledgedBy,
    acknowledgedAt: acknowledgedAt?.toISOString() ?? null,
  };
}
