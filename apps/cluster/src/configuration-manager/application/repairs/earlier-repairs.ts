/**
 * An earlier repair wrote values that were computed with the changes which are removed now. If a plan covers its writes, the
 * plan therefore begins where that repair's selection began, and keeps what that one removed, redid and ran. If retention has
 * dropped that point, the plan continues from the state that the earlier one had computed.
 */
import { isIndexObject } from "@redoubt/application/internal";
import { REPAIR_OPERATION } from "@redoubt/shared";
import { AdministrationError } from "../../api/actor.ts";
import { compareCursors } from "../history/cursor.ts";
import type { ChangeFacts, History, HistoryCursor } from "../history/stream-types.ts";
import type { Inherited, PlanStart } from "./planning/planner.ts";
import { valuesBefore } from "./planning/trail.ts";
import type { RepairDocument, RepairRecord, RepairStore } from "./repair-store.ts";
import { earliest, JOB, type Selected } from "./selection.ts";

interface Sources {
  readonly store: RepairStore;
  readonly history: History;
}

interface Earlier {
  readonly record: RepairRecord;
  readonly writtenAt: HistoryCursor;
  readonly document: RepairDocument;
}

interface Covered {
  /** Latest first. */
  readonly repairs: readonly Earlier[];
  readonly cursor: HistoryCursor;
  /** The latest of them whose selection is beyond the horizon. Its plan includes the others. */
  readonly dropped: Earlier | undefined;
}

export const isInEffect = ({ state }: RepairRecord): boolean => state === "applied" || state === "abandoned";

const refused = (message: string): AdministrationError => new AdministrationError("refused", message);

async function coveredFrom({ store, history }: Sources, start: HistoryCursor, undoes: number | null): Promise<Covered> {
  const { cursor: horizon } = await history.start();
  const written = store.records.flatMap((record) =>
    record.writtenAt ? [{ record, writtenAt: record.writtenAt }] : [],
  );
  const repairs: Earlier[] = [];
  let cursor = start;
  let dropped: Earlier | undefined;
  for (const { record, writtenAt } of written.sort((one, other) => compareCursors(other.writtenAt, one.writtenAt))) {
    const isUndone = record.id === undoes;
    if (compareCursors(writtenAt, cursor) < 0 || !isInEffect(record) || (isUndone && !dropped)) continue;
    const document = await store.document(record.id);
    const from = document?.start ?? record.from ?? cursor;
    const isRetained = compareCursors(from, horizon) >= 0;
    if (isRetained) cursor = earliest([cursor, from]) ?? cursor;
    // The state that a later plan computed includes the undone repair, except before that one's selection.
    if (isUndone && isRetained) continue;
    if (isUndone)
      throw refused(
        `Repair ${dropped?.record.id} was computed with repair ${undoes}, and retention has dropped what both selected. Undo repair ${dropped?.record.id} first.`,
      );
    if (!document || record.isErased)
      throw refused(
        `The selection reaches back before repair ${record.id}, whose plan was lost in a restore or has been erased. Select later requests, or undo that repair first.`,
      );
    repairs.push({ record, writtenAt, document });
    if (!isRetained) dropped ??= repairs.at(-1);
  }
  return { repairs, cursor, dropped };
}

/** Without a trail, only the end of a plan is known. That also holds at the cursor if nothing has changed it in between. */
async function inheritedAt(history: History, earlier: Earlier, cursor: HistoryCursor): Promise<Inherited> {
  const { record, writtenAt, document } = earlier;
  const { trail, overlay, requests } = document.plan;
  const effects = document.plan.effects.filter(({ position }) => !position || compareCursors(position, cursor) < 0);
  if (trail) return { values: valuesBefore(trail, cursor), effects };
  const affected = new Set(requests.map(({ requestId }) => requestId));
  const select = ({ requestId, operation }: ChangeFacts): boolean =>
    affected.has(requestId) || operation === REPAIR_OPERATION;
  const range = { job: JOB, from: cursor, to: writtenAt, select, objects: () => false, withoutReads: true };
  for await (const { changes } of history.read(range))
    if (changes.length > 0)
      throw refused(
        `The selection reaches back before requests that repair ${record.id} has changed. Retention has dropped what that repair selected, and its plan has no intermediate values. Select later requests, or undo that repair first.`,
      );
  return { values: new Map(overlay.filter(([object]) => !isIndexObject(object))), effects };
}

export async function withEarlierRepairs(
  sources: Sources,
  { undoes, redo, runRefused }: RepairRecord,
  own: Selected,
): Promise<{ readonly begin: Omit<PlanStart, "version">; readonly inherited: Inherited | undefined }> {
  const { repairs, cursor, dropped } = await coveredFrom(sources, own.start, undoes);
  const removed = new Set(redo ? [] : own.selected);
  const redone = new Set(redo ? own.selected : []);
  const kept = new Set(own.kept);
  const redoneOn: Record<string, string> = {};
  const run = new Set<string>();
  for (const { record, document } of repairs) {
    const { selected, kept: itsKept, plan } = document;
    for (const requestId of record.redo ? selected : itsKept)
      if (!redone.has(requestId) && !kept.has(requestId)) redoneOn[requestId] = record.version;
    for (const requestId of selected) (record.redo ? redone : removed).add(requestId);
    for (const requestId of itsKept) kept.add(requestId);
    for (const { requestId, status } of plan.requests)
      if (status.before !== 200 && status.after === 200) run.add(requestId);
  }
  const begin = {
    removed: [...removed],
    redone: [...redone],
    kept: [...kept],
    redoneOn,
    mayRun: runRefused ? ("all" as const) : [...run],
    earlier: sources.store.records.flatMap(({ id, writtenAt }) => (writtenAt ? [id] : [])),
    cursor,
  };
  return { begin, inherited: dropped && (await inheritedAt(sources.history, dropped, cursor)) };
}
