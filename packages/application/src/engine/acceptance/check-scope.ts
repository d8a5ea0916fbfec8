/**
 * The tester's check of a change whose scope depends on stored data. It repeats every lookup and query on the versions that
 * the change names, which each replica accepted only because they were its newest. So no row can be omitted, added or
 * reordered, and a phantom is a stale read of an index page.
 */
import { RESULTS_OBJECT } from "@redoubt/shared";
import type { CheckFailure } from "../../authoring/define-acceptance.ts";
import { isIndexObject } from "../../model/names/names.ts";
import { factsOfTicket } from "../../model/names/request-facts.ts";
import { jsonEqual } from "../../model/values/json-values.ts";
import { deriveIndexWrites, type IndexWrites } from "../constraints/index-writes.ts";
import { isNewEffect } from "../effects/emitted.ts";
import type { ReadObject } from "../indexes/object-reader.ts";
import { type AcceptanceRecord, type RecordedWrite, valuesBefore } from "../records/record.ts";
import { MAY, resolveScope, type Scope, type ScopedRequest } from "../scope/scope.ts";

/** `record` has its values as they are stored, before any upgrade. */
export function checkScope(
  request: ScopedRequest,
  record: AcceptanceRecord,
  facts = factsOfTicket(record),
): Scope | CheckFailure {
  const { name } = request.operation;
  const before = valuesBefore(record);
  const read: ReadObject = (object) => before.get(object);
  const scope = resolveScope(request, facts, read);
  if (scope.kind === "failed") return { check: scope.check, detail: scope.detail };
  const [unread] = scope.missing;
  if (unread !== undefined) return { check: "completeness", detail: `${name} must read ${unread}, and did not` };
  const denied = record.accesses?.find(({ granted }) => !granted);
  if (denied) return { check: "access-log", detail: `${name} asked for ${denied.object}, which it does not declare` };
  const own = record.writes.filter(({ object }) => !isIndexObject(object));
  // Another version gives effects other positions, and so other keys. They are checked as effects, wherever they are.
  const isMoved = (write: RecordedWrite): boolean => isNewEffect(write) && !scope.access.has(write.object);
  const named = record.isPast && request.operation.effects ? own.filter((write) => !isMoved(write)) : own;
  const wrongWrite = checkRights(request, scope, record.writes, named);
  if (wrongWrite) return wrongWrite;
  // A past change was verified with the indexes of its time, which may since have been rebuilt.
  if (record.isPast || record.isWanted) return scope;
  return checkIndexes(name, record, scope, own.length, deriveIndexWrites(request.contract, own, read)) ?? scope;
}

function checkIndexes(
  name: string,
  record: AcceptanceRecord,
  scope: Scope,
  ownWrites: number,
  derived: IndexWrites,
): CheckFailure | undefined {
  if (derived.kind === "failed") return { check: derived.check, detail: derived.detail };
  const [unreadPage] = derived.missing;
  if (unreadPage !== undefined) return { check: "index", detail: `${name} must update ${unreadPage}, and did not` };
  const needed = new Set([...scope.reads, ...derived.reads, RESULTS_OBJECT]);
  const outside = record.reads.find(({ object }) => !needed.has(object));
  if (outside) return { check: "access-template", detail: `${name} read ${outside.object}, which is not in its scope` };
  const written = new Map(record.writes.map(({ object, after }) => [object, after]));
  const wrong = derived.writes.find(
    ({ object, value }) => !written.has(object) || !jsonEqual(written.get(object), value),
  );
  if (wrong) return { check: "index", detail: `${wrong.object} does not match the objects that ${name} wrote` };
  if (written.size !== ownWrites + derived.writes.length)
    return { check: "index", detail: `${name} wrote index objects that its changes do not call for` };
  return undefined;
}

function checkRights(
  { operation }: ScopedRequest,
  { access }: Scope,
  all: readonly RecordedWrite[],
  own: readonly RecordedWrite[],
): CheckFailure | undefined {
  const check = "access-template";
  if (operation.readOnly && all.length > 0)
    return { check: "read-only", detail: `${operation.name} is read-only but wrote ${all[0]?.object}` };
  if (new Set(all.map(({ object }) => object)).size < all.length)
    return { check, detail: "an object was written twice" };
  for (const { object, before, after } of own) {
    const rights = access.get(object)?.rights;
    if (rights === undefined) return { check, detail: `${operation.name} wrote ${object}, which is not in its scope` };
    if (before === null && after === null) return { check, detail: `${object} does not exist` };
    const act = before === null ? "create" : after === null ? "delete" : "replace";
    if ((rights & MAY[act]) === 0) return { check, detail: `${operation.name} may not ${act} ${object}` };
  }
  return undefined;
}
