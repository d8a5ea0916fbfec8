/** Finds the writes in which an execution server had no choice. They cannot leak, whatever words they contain. */
import { canonicalJson } from "@redoubt/shared";
import type { Effect } from "../../authoring/effect-types.ts";
import { expectationsOf } from "../../authoring/marks.ts";
import type { AcceptanceView } from "../../authoring/views.ts";
import { PAYLOAD_TYPE } from "../../model/contract/outbox.ts";
import { typeOfObject } from "../../model/names/names.ts";
import { ownField } from "../../model/values/json-values.ts";
import { viewOf } from "../records/acceptance-view.ts";
import type { AcceptanceRoutine } from "../records/application.ts";
import { type AcceptanceRecord, beforeWrites } from "../records/record.ts";
import type { Scope } from "../scope/scope.ts";

/** What the execution server wrote and replied is left out. */
const viewBefore = (record: AcceptanceRecord, results: Scope["results"] | undefined): AcceptanceView =>
  viewOf({ ...beforeWrites(record), reply: { status: 200, body: undefined } }, results);

/**
 * The names of such objects in a change that has passed its test. `resultsIn` and `emits` may copy from the server's
 * result, so their functions run again without it, and only the values that they still arrive at count.
 */
export function determinedWrites(
  routine: AcceptanceRoutine | undefined,
  record: AcceptanceRecord,
  results: Scope["results"] | undefined,
): string[] {
  const { writes } = record;
  if (writes.length === 0 || routine?.change) return writes.map(({ object }) => object);
  return expectationsOf(routine?.accept).flatMap(({ kind, expected }) => {
    try {
      const values = expected(viewBefore(record, results));
      const candidatesFor = (object: string): unknown[] => {
        if (kind === "results-in") return [ownField(values, object) ?? null];
        return typeOfObject(object) === PAYLOAD_TYPE ? (values as Effect[]).map(({ payload }) => ({ payload })) : [];
      };
      return writes
        .filter(({ object, after }) =>
          candidatesFor(object).some((each) => canonicalJson(each) === canonicalJson(after)),
        )
        .map(({ object }) => object);
    } catch {
      // It needs the server's result.
      return [];
    }
  });
}
