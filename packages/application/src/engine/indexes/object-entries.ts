/** What an object contributes to an index. */
import type { IndexContract, Scalar } from "../../model/contract/contract-json.ts";
import { sortKey } from "./collation.ts";
import {
  compareScalars,
  type Entry,
  fieldValue,
  groupValue,
  meets,
  orderPath,
  orderValue,
  scalarOf,
} from "./index-entries.ts";

/** One entry, or one for each distinct item where a `by` field is an array. None for an object that does not exist. */
export function entriesOf(index: IndexContract, key: string, value: unknown): Entry[] {
  if (value === null) return [];
  let groups: Scalar[][] = [[]];
  for (const field of index.by) {
    const found = fieldValue(value, field);
    const values = Array.isArray(found) ? [...new Set(found.map(groupValue))] : [groupValue(found)];
    // The contract allows one array in an index. A value that breaks its schema must not multiply the entries.
    const used = groups.length > 1 ? values.slice(0, 1) : values;
    const longer: Scalar[][] = [];
    for (const group of groups) for (const each of used) longer.push([...group, each]);
    groups = longer;
  }
  if (index.exclusion) {
    const range = rangeOf(index, value);
    if (!range || directionOf(range) < (index.exclusion.inclusive ? 0 : 1)) return [];
    return groups.filter((group) => !group.includes(null)).map((group) => [...group, ...range, key]);
  }
  const rest = index.order.map((field) => orderValue(fieldValue(value, orderPath(field))));
  rest.push(key);
  // Unlike a spread, this leaves no spare capacity in an entry that a cached page keeps.
  return groups.map((group) => group.concat(rest));
}

/** Times are given in UTC, so that their text sorts as they do. Undefined for an object that `where` exempts. */
function rangeOf({ order, exclusion }: IndexContract, value: unknown): Entry | undefined {
  const scalarAt = (field: string): Scalar => scalarOf(fieldValue(value, field));
  return meets(value, exclusion?.where)
    ? order.map((field) => orderValue(sortKey("time", scalarAt(field))))
    : undefined;
}

/** Positive if it ends after it starts. */
const directionOf = ([start = null, end = null]: Entry): number => (end === null ? 1 : compareScalars(end, start));

/** Whether the object's range in the index of a `noOverlap` entry ends before it starts. */
export const isInverted = (index: IndexContract, value: unknown): boolean =>
  directionOf(rangeOf(index, value) ?? []) < 0;
