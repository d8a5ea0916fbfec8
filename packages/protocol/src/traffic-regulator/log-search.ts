/** Searches a request log for the console. The entries have neither inputs nor replies, so a page has room for all. */
import { type LogFilter, matchesLogFilter, type ReadLogMessage } from "@redoubt/shared";
import { statusOf } from "./lifecycle/index.ts";
import { isHiddenAsInternal } from "./logs/index.ts";
import type { RegulatorState } from "./state.ts";

type Logged = { readonly requestId?: string; readonly clientId: string; readonly operation: string };
type Entry = Readonly<Record<string, unknown>>;

/** Newest first (L3: oldest first). */
export function searchLog(
  regulator: RegulatorState,
  { log, clientId }: ReadLogMessage,
  filter: LogFilter,
  limit: number,
): Entry[] {
  const { logs, step } = regulator;
  const isWanted = (entry: Logged, at: number, status: number | null, ms = 0) =>
    (clientId === undefined || entry.clientId === clientId) &&
    !isHiddenAsInternal({ ...filter, clientId }, entry.operation) &&
    matchesLogFilter(filter, { ...entry, at, status, durationMs: ms });
  if (log === "L2") return logs.newestVerified(limit, { ...filter, clientId }).map(({ bodyText: _, ...rest }) => rest);
  if (log === "L3") {
    const pending = [...logs.allPending()].filter(({ record, withheldAs }) =>
      isWanted(record, record.admittedAt, withheldAs?.status ?? null, step.wall - record.admittedAt),
    );
    return pending.slice(-limit).map(({ record: { inputText: _, ...record }, state, withheldFor, withheldAs }) => ({
      ...record,
      state,
      ...(withheldFor !== undefined && { withheldFor, status: withheldAs?.status }),
    }));
  }
  const found: Entry[] = [];
  const turnedAway = filter.turnedAway ? regulator.admission.turnedAway.all : [];
  const entries = [...logs.allOfL1(), ...logs.exportInvalid().entries, ...turnedAway].sort(
    (one, other) => other.at - one.at,
  );
  for (const entry of entries) {
    if (found.length === limit) break;
    if (entry.kind === "unqualified") {
      if (isWanted(entry, entry.at, entry.status)) found.push({ ...entry });
      continue;
    }
    // The status is costly, so it is computed only where it is needed.
    const status = filter.status === undefined ? null : statusOf(regulator, entry);
    if (!isWanted(entry, entry.at, status, entry.at - (entry.admittedAt ?? entry.at))) continue;
    const { inputText: _, ...rest } = entry;
    found.push({ ...rest, status: status ?? statusOf(regulator, entry) });
  }
  return found;
}
