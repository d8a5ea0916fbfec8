/** Finds the open incident that needs the oldest history. */
import type { ManagerStore } from "@redoubt/database";
import type { IncidentGroup } from "@redoubt/protocol";

/** History says nothing about these, and dropping it is what ends the first three. */
const NEED_NO_HISTORY: readonly string[] = [
  "disk-low",
  "disk-full",
  "disk-unwritable",
  "retention-failed",
  "backup-failed",
  "backup-overdue",
  "certificate-expiring",
  "alerts-undelivered",
  "heartbeat-failed",
];
/** An incident expires after a week, but these reports stay open until somebody has dealt with them. */
const OUTLAST_THEIR_INCIDENT: readonly string[] = ["intrusion-suspected", "server-convicted"];

export interface Evidence {
  /** Milliseconds since 1970. */
  readonly openedAt: number;
  readonly title: string;
  readonly path: string;
}

export async function oldestEvidence(store: {
  readonly incidents: Pick<ManagerStore["incidents"], "openOfKinds">;
  readonly incidentGroups: Pick<ManagerStore["incidentGroups"], "open">;
}): Promise<Evidence | undefined> {
  const groups = await store.incidentGroups.open();
  const reports = await store.incidents.openOfKinds([...NEED_NO_HISTORY, ...OUTLAST_THEIR_INCIDENT]);
  const exempt = new Set(reports.flatMap(({ id, kind }) => (NEED_NO_HISTORY.includes(kind) ? [`incident:${id}`] : [])));
  const ofGroups = groups.flatMap(({ state, openedAt }): Evidence[] => {
    const { holds, headline } = state as unknown as IncidentGroup;
    const isExempt = holds.length > 0 && holds.every((hold) => exempt.has(hold));
    return isExempt ? [] : [{ openedAt: openedAt.getTime(), title: headline.title, path: headline.path }];
  });
  const ofReports = reports.flatMap(({ kind, title, openedAt }): Evidence[] =>
    OUTLAST_THEIR_INCIDENT.includes(kind) ? [{ openedAt: openedAt.getTime(), title, path: "/nodes" }] : [],
  );
  return [...ofGroups, ...ofReports].sort((one, other) => one.openedAt - other.openedAt)[0];
}
