/** Finds the changes that a repair removes, and the point of history from which it is planned. */
import { AdministrationError } from "../../api/actor.ts";
import { compareCursors } from "../history/cursor.ts";
import { type FilteredRange, type HistoryFilter, rangeOf } from "../history/filter.ts";
import type { ChangeFacts, History, HistoryCursor } from "../history/stream-types.ts";
import { AFFECTED_MAX, isOfApplication, type PlanStart } from "./planning/planner.ts";
import type { RepairRecord, RepairStore } from "./repair-store.ts";

export type Selection =
  | { readonly requestIds: readonly string[] }
  | { readonly filter: HistoryFilter }
  | { readonly check: string };

export type Selected = Pick<ChangeFacts, "position" | "requestId">;

export interface SelectionSources {
  readonly history: History;
  /** The changes that failed a finished check. */
  readonly failedOf: (check: string) => readonly Selected[];
}

const ID_DIGITS_MIN = 6;
export const JOB = "A repair plan";

export function describeSelection(selection: Selection): string {
  if ("check" in selection) return `the changes that failed check ${selection.check}`;
  if ("requestIds" in selection) {
    const [first, ...others] = selection.requestIds;
    return `request ${first}${others.length > 0 ? ` and ${others.length} more` : ""}`;
  }
  const conditions = Object.entries(selection.filter).filter(([, value]) => value !== undefined);
  return `the changes with ${conditions.map(([name, value]) => `${name} ${value}`).join(", ")}`;
}

async function search(history: History, filtered: FilteredRange, signal: AbortSignal): Promise<Selected[]> {
  const found: Selected[] = [];
  const range = { ...filtered, job: JOB, withoutReads: true, objects: () => false, signal };
  for await (const { changes } of history.read(range)) {
    for (const { position, requestId } of changes.filter(isOfApplication)) found.push({ position, requestId });
    if (found.length > AFFECTED_MAX)
      throw new AdministrationError(
        "refused",
        `More than ${AFFECTED_MAX} changes match. Select fewer, or restore a backup.`,
      );
  }
  return found;
}

export async function select(
  { history, failedOf }: SelectionSources,
  selection: Selection,
  signal: AbortSignal,
): Promise<readonly Selected[]> {
  if ("check" in selection) return failedOf(selection.check);
  if ("filter" in selection) return search(history, await rangeOf(history, selection.filter), signal);
  const { requestIds } = selection;
  const beginnings = new Set(requestIds.map((id) => id.slice(0, ID_DIGITS_MIN)));
  const isCandidate = ({ requestId }: ChangeFacts): boolean => beginnings.has(requestId.slice(0, ID_DIGITS_MIN));
  const found = await search(history, { ...(await rangeOf(history, {})), select: isCandidate }, signal);
  return requestIds.map((id) => {
    const [change, other] = found.filter(({ requestId }) => requestId.startsWith(id));
    if (!change)
      throw new AdministrationError(
        "not-found",
        `The retained history has no change of the application by request ${id}.`,
      );
    if (other) throw new AdministrationError("invalid", `Several changes have a request ID that starts with ${id}.`);
    return change;
  });
}

export const earliest = (cursors: readonly HistoryCursor[]): HistoryCursor | undefined =>
  cursors.reduce((first, each) => (first === undefined || compareCursors(each, first) < 0 ? each : first), cursors[0]);

export const isInEffect = ({ state }: RepairRecord): boolean => state === "applied" || state === "abandoned";

/**
 * An earlier repair wrote values that were computed with the changes which are removed now. If a plan covers its writes, the
 * plan therefore begins where that repair's began, and keeps what that one removed, redid and ran.
 */
export async function withEarlierRepairs(
  store: RepairStore,
  { undoes, redo, runRefused }: RepairRecord,
  selected: readonly string[],
  start: HistoryCursor,
): Promise<Omit<PlanStart, "version">> {
  const written = store.records.flatMap((record) => (record.writtenAt ? [{ record, at: record.writtenAt }] : []));
  const removed = new Set(redo ? [] : selected);
  const redone = new Set(redo ? selected : []);
  const redoneOn: Record<string, string> = {};
  const run = new Set<string>();
  let cursor = start;
  for (const { record, at } of written.sort((one, other) => compareCursors(other.at, one.at))) {
    if (compareCursors(at, cursor) < 0 || !isInEffect(record) || record.id === undoes) continue;
    cursor = earliest([cursor, record.from ?? cursor]) ?? cursor;
    const document = await store.document(record.id);
    if (!document)
      throw new AdministrationError(
        "refused",
        `The selection reaches back before repair ${record.id}, whose plan was lost in a restore or erased by retention. Select later requests, or undo that repair first.`,
      );
    for (const requestId of document.selected) {
      if (record.redo && !redone.has(requestId)) redoneOn[requestId] = record.version;
      (record.redo ? redone : removed).add(requestId);
    }
    for (const { requestId, status } of document.plan.requests)
      if (status.before !== 200 && status.after === 200) run.add(requestId);
  }
  const earlier = written.map(({ record }) => record.id);
  return {
    removed: [...removed],
    redone: [...redone],
    redoneOn,
    mayRun: runRefused ? "all" : [...run],
    earlier,
    cursor,
  };
}
