/** The incident that names what the failover of the manager's or the login database has cost. */
import type { DatabaseFailover } from "@redoubt/database/examine";
import type { IncidentFact } from "@redoubt/protocol";

const timeOf = (ms: number): string => new Date(ms).toISOString();

export function databaseFailoverIncident(database: "manager" | "auth", failover: DatabaseFailover): IncidentFact {
  const { timeline, lost, isComplete, replayedUntil, lostAuditEntries } = failover;
  const detail = [
    replayedUntil === null
      ? "A standby was promoted."
      : `A standby was promoted, whose last transaction is of ${timeOf(replayedUntil)}.`,
    lost === null
      ? "It lacked no recorded change."
      : `It lacked the changes from ${timeOf(lost.from)} to ${timeOf(lost.to)}, which were restored from a host's record.`,
    !isComplete && "That was not the active manager's record, so check the last changes before the failover.",
    lostAuditEntries && "The audit entries of that time are lost.",
    database === "manager" && "The manager has restarted to use it.",
    database === "auth" && "All console sessions were ended.",
    database === "manager" && lost !== null && "Events, incidents and quarantine reviews of that time are lost.",
  ]
    .filter(Boolean)
    .join(" ");
  return {
    key: `database-failover:${database}:${timeline}`,
    kind: "database-failover",
    subject: database,
    severity: "warning",
    title: `${database === "manager" ? "The manager's" : "The login"} database has failed over`,
    detail,
    text: detail,
    evidence: { ...failover },
  };
}
