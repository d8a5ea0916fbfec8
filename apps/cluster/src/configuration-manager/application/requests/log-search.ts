/** Searches the regulator's three logs as one list, a page at a time. */
import type { LogFilter } from "@redoubt/shared";
import type { RegulatorLink } from "../../links/regulator-link.ts";
import { toLogEntry } from "./log-entry.ts";
import type { LogEntry, LogPage } from "./types.ts";

/** The most that the regulator returns of one log. */
export const PAGE_MAX = 500;

export interface LogSearch extends LogFilter {
  readonly log: LogPage["log"];
  readonly limit: number;
  readonly client?: string | undefined;
}

export interface Logs {
  readonly regulator: Pick<RegulatorLink, "searchLog">;
  /** Completes entries of L1. */
  readonly withReviews: (entries: LogEntry[]) => Promise<LogEntry[]>;
}

const timeOf = (entry: LogEntry | undefined): number => Date.parse(entry?.at ?? "");

/** Newest first, and at most `limit` of each log. */
export async function matchingEntries({ regulator, withReviews }: Logs, search: LogSearch): Promise<LogEntry[]> {
  const { log, limit, client, ...rest } = search;
  const filter = { ...rest, turnedAway: log === "all" };
  const question = { limit, filter, ...(client === undefined ? {} : { clientId: client }) };
  const pages = await Promise.all(
    (log === "all" ? (["L3", "L2", "L1"] as const) : [log]).map(async (each) => {
      const { entries } = await regulator.searchLog({ ...question, log: each });
      const found = entries.map((entry) => toLogEntry(each, entry, 0));
      return each === "L1" ? withReviews(found) : found;
    }),
  );
  // A request that has ended between two reads is in both logs.
  const distinct = new Map(pages.flat().map((entry, index) => [entry.requestId ?? index, entry]));
  return [...distinct.values()].sort((one, other) => other.at.localeCompare(one.at));
}

/**
 * The next page is that of the requests before `olderThan`, so a page ends with a whole millisecond. It is shorter than
 * the limit if that millisecond does not fit, and longer if it has no other.
 */
export async function pageOfEntries(
  logs: Logs,
  search: LogSearch,
): Promise<{ entries: LogEntry[]; olderThan: number | null }> {
  const limit = Math.min(search.limit, PAGE_MAX - 1);
  const found = await matchingEntries(logs, { ...search, limit: limit + 1 });
  if (found.length <= limit) return { entries: found, olderThan: null };
  const firstLeftOut = timeOf(found[limit]);
  const entries = found.filter((entry) => timeOf(entry) > firstLeftOut);
  if (entries.length > 0) return { entries, olderThan: firstLeftOut + 1 };
  const [all, older] = await Promise.all([
    matchingEntries(logs, { ...search, limit: PAGE_MAX, from: firstLeftOut, to: firstLeftOut + 1 }),
    matchingEntries(logs, { ...search, limit: 1, to: firstLeftOut }),
  ]);
  return { entries: all, olderThan: older.length > 0 ? firstLeftOut : null };
}
