/** Describes an entry of the regulator's logs. */
import { isCancellationCause, type QuarantineState, reviewStateTitles, stopText } from "@redoubt/shared";
import { type Entry, text } from "./request-records.ts";
import type { LogEntry } from "./types.ts";

export function toLogEntry(log: string, entry: Readonly<Record<string, unknown>>, number: number): LogEntry {
  const at = Number(entry.at ?? entry.admittedAt ?? 0);
  const endedAt = log === "L3" ? Date.now() : at;
  return {
    number,
    durationMs: typeof entry.admittedAt === "number" ? Math.max(0, endedAt - entry.admittedAt) : null,
    requestId: text(entry.requestId),
    operation: text(entry.operation),
    client: text(entry.clientId),
    host: text(entry.address) ?? "unknown",
    at: new Date(Number.isFinite(at) ? at : 0).toISOString(),
    outcome: outcomeOf(log, entry),
    summary: summaryOfEntry(log, entry),
    replyStatus: typeof entry.status === "number" ? entry.status : null,
  };
}

function summaryOfEntry(log: string, entry: Entry): string {
  if (log === "L2") return Number(entry.status) >= 400 ? "Refused by the application" : "Succeeded";
  if (log === "L3")
    return entry.withheldFor ? `Withheld: it ${stopText({ reason: "", check: String(entry.withheldFor) })}` : "Pending";
  if (entry.kind === "unqualified") return `Refused at admission: ${text(entry.problem) ?? "invalid"}`;
  const [reason, check] = [text(entry.reason) ?? "", text(entry.check) ?? "unknown"];
  const state = (text(entry.review) ?? "new") as QuarantineState;
  const waiting = entry.hold === undefined ? "Quarantined" : "Held for review";
  return `${state === "new" ? waiting : reviewStateTitles[state]}: it ${stopText({ reason, check })}`;
}

export function outcomeOf(log: string, entry: Readonly<Record<string, unknown>>): string {
  if (log === "L2") return "verified and answered";
  if (log === "L3") return `pending: ${text(entry.state) ?? "unknown"}`;
  if (entry.kind === "unqualified") return `unqualified: ${text(entry.problem) ?? "refused"}`;
  if (entry.blamed === false && isCancellationCause(entry.check)) return `closed: ${text(entry.detail)}`;
  return `${text(entry.review) ?? "quarantined"}: ${text(entry.reason) ?? "unknown"} (${text(entry.check) ?? "unknown"})`;
}
