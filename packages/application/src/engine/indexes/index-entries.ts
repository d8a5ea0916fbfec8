/** The values in the entries of an index, and how entries are ordered. */
import type { ConditionDefinition } from "../../authoring/define-contract.ts";
import type { IndexContract, ObjectContract, Scalar } from "../../model/contract/contract-json.ts";
import type { Condition } from "../../model/contract/invariant-contract.ts";
import { fieldsOfUnique, type UniqueDeclarations, uniqueEntriesOf } from "../../model/contract/unique-entries.ts";
import { sha256 } from "../../model/values/hashes.ts";
import { ownField } from "../../model/values/json-values.ts";

/** The values of the index's `by` fields, then of its `order` fields, then the object's key. */
export type Entry = readonly Scalar[];

export type CompareEntries = (left: Entry, right: Entry) => number;

/**
 * Prefix of a string that an index stores, so that a page always fits into an object. Queries read the rest from the objects.
 * @limit Contracts and queries
 */
const TEXT_LENGTH_MAX = 128;

/** The value at a dotted path; undefined when it is absent. Only own properties count. */
export function fieldValue(value: unknown, path: string): unknown {
  return path.includes(".") ? path.split(".").reduce(ownField, value) : ownField(value, path);
}

/** Absent fields and values that cannot be compared count as null. */
export const scalarOf = (value: unknown): Scalar =>
  typeof value === "string" || typeof value === "number" || typeof value === "boolean" ? value : null;

export const conditionOf = (where: ConditionDefinition = {}): Condition =>
  Object.fromEntries(Object.entries(where).map(([field, values]) => [field, [values].flat()]));

export const meets = (value: unknown, where: Condition | undefined): boolean =>
  !where || Object.entries(where).every(([field, values]) => values.includes(scalarOf(fieldValue(value, field))));

/** A `by` value. Long strings end in their hash, so that only equal strings fall into one group. */
export function groupValue(value: unknown): Scalar {
  if (typeof value !== "string" || value.length <= TEXT_LENGTH_MAX) return scalarOf(value);
  return value.slice(0, TEXT_LENGTH_MAX) + sha256(JSON.stringify(value)).slice(0, 40);
}

export const isHashed = (stored: Scalar): stored is string =>
  typeof stored === "string" && stored.length > TEXT_LENGTH_MAX;

export const mayBeCut = (stored: Scalar | undefined): boolean =>
  typeof stored === "string" && stored.length >= TEXT_LENGTH_MAX;

/** An `order` value. Long strings are cut to a prefix. */
export const orderValue = (value: unknown): Scalar =>
  typeof value === "string" ? value.slice(0, TEXT_LENGTH_MAX) : scalarOf(value);

export const isDescending = (orderField: string): boolean => orderField.startsWith("-");

export const orderPath = (orderField: string): string => (isDescending(orderField) ? orderField.slice(1) : orderField);

export const fieldsOfIndex = ({ by, order, sum = [], exclusion }: IndexContract): string[] => [
  ...by,
  ...order.map(orderPath),
  ...sum,
  ...Object.keys(exclusion?.where ?? {}),
];

/** The fields of all indexes and unique entries of a type. */
export const indexedFields = (type: Pick<ObjectContract, "indexes"> & UniqueDeclarations): string[] => [
  ...new Set([
    ...uniqueEntriesOf(type).flatMap(fieldsOfUnique),
    ...Object.values(type.indexes ?? {}).flatMap(fieldsOfIndex),
  ]),
];

/** Whether two values of an object differ in a field. An index ignores the order of an array's items. */
export function differsIn(field: string, before: unknown, after: unknown): boolean {
  const itemsIn = (value: unknown): Set<Scalar> => new Set([fieldValue(value, field)].flat().map(scalarOf));
  const [old, now] = [itemsIn(before), itemsIn(after)];
  return old.size !== now.size || [...old].some((item) => !now.has(item));
}

const RANKS: Readonly<Record<string, number>> = { object: 0, boolean: 1, number: 2, string: 3 };

/** Null, then booleans, numbers and strings; strings by UTF-16 code unit. */
export function compareScalars(left: Scalar, right: Scalar): number {
  // Comparisons that see one type each are compiled without calls.
  if (typeof left === "number" && typeof right === "number") return left === right ? 0 : left < right ? -1 : 1;
  if (left === right) return 0;
  if (left === null || right === null || typeof left !== typeof right)
    return (RANKS[typeof left] ?? 0) - (RANKS[typeof right] ?? 0);
  return left < right ? -1 : 1;
}

/** Compares as many columns as the shorter entry has, so a prefix equals every entry that begins with it. */
export function comparatorOf(descending: readonly boolean[]): CompareEntries {
  return (left, right) => {
    const columns = Math.min(left.length, right.length);
    for (let column = 0; column < columns; column++) {
      const order = compareScalars(left[column] ?? null, right[column] ?? null);
      if (order !== 0) return descending[column] ? -order : order;
    }
    return 0;
  };
}

export const indexComparator = ({ by, order }: IndexContract): CompareEntries =>
  comparatorOf([...by.map(() => false), ...order.map(isDescending)]);
