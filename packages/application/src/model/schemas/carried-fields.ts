/**
 * A version that rewrites an object keeps the fields that a later version stored in it, as an UPDATE keeps the columns that it
 * does not name. The execution server adds them to the application's value, and testers require exactly that result.
 */
import { canonicalJson } from "@redoubt/shared";
import type { ObjectContract } from "../contract/contract-json.ts";
import { isReserved } from "../names/names.ts";
import { isObject } from "../values/json-values.ts";
import { withoutUnknownFields } from "./optional-fields.ts";

export interface VersionedValue {
  readonly schemaVersion: number;
  readonly value: unknown;
}

/**
 * What is stored when `value` replaces `before`; undefined if there is nothing to keep. The object stays in a later schema,
 * because upgrading it again would reset the fields. Those of an earlier schema are the upgrade's to keep or drop.
 */
export function withCarriedFields(
  type: ObjectContract,
  before: VersionedValue,
  value: unknown,
): VersionedValue | undefined {
  if (value === null || before.value === null || before.schemaVersion < type.version || isReserved(type.type))
    return undefined;
  const known = withoutUnknownFields(type.schema, before.value);
  if (known === before.value) return undefined;
  return { schemaVersion: before.schemaVersion, value: merged(before.value, known, value) };
}

/** `next`, with what `stored` has besides `known`. */
function merged(stored: unknown, known: unknown, next: unknown): unknown {
  if (stored === known) return next;
  if (Array.isArray(stored) && Array.isArray(known) && Array.isArray(next)) return mergedItems(stored, known, next);
  if (!isObject(stored) || !isObject(known) || !isObject(next)) return next;
  const own = Object.entries(next).map(([name, value]) => [
    name,
    Object.hasOwn(known, name) ? merged(stored[name], known[name], value) : value,
  ]);
  return Object.fromEntries([...own, ...Object.entries(stored).filter(([name]) => !Object.hasOwn(known, name))]);
}

/** Nothing says which item a changed one was, so only unchanged items keep their fields. The manager refuses such a rollback. */
function mergedItems(stored: readonly unknown[], known: readonly unknown[], next: readonly unknown[]): unknown[] {
  const positions = new Map<string, number[]>();
  for (let at = known.length - 1; at >= 0; at--) {
    const text = canonicalJson(known[at]);
    if (!positions.get(text)?.push(at)) positions.set(text, [at]);
  }
  return next.map((item) => {
    const at = positions.get(canonicalJson(item))?.pop();
    return at === undefined ? item : stored[at];
  });
}
