/** Annotations for the health charts: incidents, degree changes, and restarted or replaced processes. */
import type { HealthFigureRow, ManagerStore } from "@redoubt/database";
import type { IncidentGroup } from "@redoubt/protocol";
import type { HealthMark } from "./types.ts";

const INCIDENTS_MAX = 100;
const CHANGES_MAX = 100;
const PROCESSES_MAX = 100;

type Store = Pick<ManagerStore, "incidentGroups" | "degrees">;
type ProcessRow = Pick<HealthFigureRow, "at" | "subject" | "restarts" | "renewals">;

/** Newest first. */
export async function healthMarks(store: Store, from: Date, rows: readonly ProcessRow[]): Promise<HealthMark[]> {
  const [incidents, plans] = await Promise.all([
    store.incidentGroups.since(from, INCIDENTS_MAX),
    store.degrees.plansSince(from, CHANGES_MAX),
  ]);
  const ofIncidents = incidents.map(({ id, state, openedAt, closedAt }): HealthMark => {
    const { headline, severity } = state as unknown as IncidentGroup;
    const until = closedAt?.toISOString() ?? null;
    return {
      kind: "incident",
      at: openedAt.toISOString(),
      until,
      text: headline.title,
      severity,
      path: `/incidents/${id}`,
    };
  });
  const ofDegrees = plans.map(({ component, fromCount, toCount, startedAt, createdAt, finishedAt }): HealthMark => {
    const text = `${component}: from ${fromCount} to ${toCount}`;
    const [at, until] = [(startedAt ?? createdAt).toISOString(), finishedAt?.toISOString() ?? null];
    return { kind: "degree", at, until, text, severity: "info", path: "/replication" };
  });
  return [...ofIncidents, ...ofDegrees, ...processMarks(rows)].sort((one, other) => (one.at < other.at ? 1 : -1));
}

/** One mark for all subjects with the same kind of event in the same step. */
export function processMarks(rows: readonly ProcessRow[]): HealthMark[] {
  const marks = new Map<string, HealthMark>();
  for (const { at, subject, restarts, renewals } of rows)
    for (const [kind, times] of [
      ["restart", restarts],
      ["renewal", renewals],
    ] as const) {
      if (times === 0) continue;
      const key = `${kind} ${at.getTime()}`;
      const name = times > 1 ? `${subject} (${times} times)` : subject;
      const text = marks.get(key)?.text;
      const severity = kind === "restart" ? "notice" : "info";
      const moment = { at: at.toISOString(), until: null, path: null };
      marks.set(key, { kind, ...moment, severity, text: text === undefined ? name : `${text}, ${name}` });
    }
  return [...marks.values()].slice(-PROCESSES_MAX);
}
