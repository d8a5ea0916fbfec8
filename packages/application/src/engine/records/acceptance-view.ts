/**
 * The view that an acceptance test has of a change: the input, the versions before and after, and the reply. Asking for
 * an object that the execution neither read nor wrote fails the test: the object is not absent, the evidence is
 * missing.
 */
import { type AcceptanceView, MissingEvidence, type ObjectsView } from "../../authoring/views.ts";
import { isReserved, userOf } from "../../model/names/names.ts";
import { factsOfTicket, newIdOf, newNumberOf } from "../../model/names/request-facts.ts";
import { namedData, NO_DATA } from "../scope/named-data.ts";
import type { StepResult } from "../scope/scope.ts";
import type { AcceptanceRecord } from "./record.ts";
import { effectsIn } from "./recorded-effects.ts";

/** The values are shared with the record: routines must not modify them. */
export function viewOf(
  record: AcceptanceRecord,
  results?: ReadonlyMap<string, StepResult>,
  id = factsOfTicket(record).id,
): AcceptanceView {
  const before = new Map<string, unknown>();
  for (const { object, value } of record.reads) before.set(object, value);
  const reads = new Set(before.keys());
  for (const write of record.writes) before.set(write.object, write.before);
  const after = record.writes.length > 0 ? new Map(before) : before;
  for (const write of record.writes) after.set(write.object, write.after);
  const { operation, input, principal, now, reply } = record;
  const { data, nameOf } = results ? namedData(results, (object) => before.get(object) ?? null) : NO_DATA;
  return {
    operation,
    input,
    principal,
    user: userOf(principal) ?? null,
    now,
    id,
    newId: () => newIdOf({ id }),
    newNumber: () => newNumberOf({ id }),
    data,
    nameOf,
    reply,
    reads,
    touched: [...after.keys()].filter((object) => !isReserved(object)),
    effects: effectsIn(record.writes, id),
    before: objectsView((object) => evidenceOf(before, object)),
    after: objectsView((object) => evidenceOf(after, object)),
  };
}

function evidenceOf(values: ReadonlyMap<string, unknown>, object: string): unknown {
  const value = values.get(object);
  if (value === undefined && !values.has(object)) throw new MissingEvidence(object);
  return value;
}

export const objectsView = (get: (object: string) => unknown): ObjectsView => ({
  get,
  getOrThrow(object: string) {
    const value = get(object);
    if (value === null) throw new TypeError(`${object} does not exist`);
    return value;
  },
});
