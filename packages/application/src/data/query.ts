/** Runs one query over an index: which keys are on the page, how many rows match, and where the next page begins. */
import { LIMITS } from "@redoubt/shared";
import type { IndexContract, ObjectContract } from "../contract/contract-json.ts";
import { encodeCursor } from "./cursor.ts";
import {
  comparatorOf,
  type Entry,
  groupValue,
  indexComparator,
  isDescending,
  orderValue,
  type Scalar,
} from "./index-entries.ts";
import { type EntryRange, scanGroups, scanRange } from "./index-scan.ts";
import { countName, treeName } from "./names.ts";
import { LimitExceeded, type ObjectReader } from "./object-reader.ts";

export interface Paging {
  readonly limit: number;
  readonly offset: number;
  readonly after: Entry | undefined;
}

export interface Query extends Paging {
  /** By field: the values it may have. */
  readonly where: ReadonlyMap<string, readonly unknown[]>;
  readonly order: readonly string[];
  /** Inclusive bounds of the first order field. */
  readonly min: unknown;
  readonly max: unknown;
  readonly count: boolean;
}

export interface QueryPage {
  readonly keys: readonly string[];
  readonly count: number | undefined;
  readonly next: string | null;
}

/** The first index that is grouped by exactly these fields and has this order, or any order if none is given. */
export function findIndex(
  type: ObjectContract,
  fields: readonly string[],
  order: readonly string[] | undefined,
): readonly [name: string, index: IndexContract] | undefined {
  return Object.entries(type.indexes ?? {}).find(
    ([, index]) =>
      index.by.length === fields.length &&
      fields.every((field) => index.by.includes(field)) &&
      (order === undefined || order.join() === index.order.join()),
  );
}

/** Undefined when index objects are missing. */
export function runQuery(reader: ObjectReader, type: ObjectContract, query: Query): QueryPage | undefined {
  const found = findIndex(type, [...query.where.keys()], query.order);
  if (!found) throw new Error(`${type.type} has no index for this query`);
  const [name, index] = found;
  const groups = groupsOf(index, query);
  const compare = comparatorOf(index.order.map(isDescending));
  const scan = (after: Entry | undefined, wanted: number): Entry[] | undefined =>
    scanGroups(
      (group, each) => scanRange(reader, treeName(type.type, name), rangeOf(index, group, query, after), each),
      groups,
      compare,
      wanted,
    );
  const end = query.offset + query.limit;
  const entries = scan(query.after, end + 1);
  let count: number | undefined;
  if (query.count) {
    const isBounded = query.min !== undefined || query.max !== undefined;
    count = isBounded ? scan(undefined, LIMITS.queryOffsetMax)?.length : sumOfCounts(reader, type.type, name, groups);
    if (count === undefined) return undefined;
  }
  if (!entries) return undefined;
  const page = entries.slice(query.offset, end);
  const last = entries.length > end ? page.at(-1) : undefined;
  return { keys: page.map((entry) => String(entry.at(-1))), count, next: last ? encodeCursor(last) : null };
}

function groupsOf(index: IndexContract, { where }: Query): Entry[] {
  let groups: Scalar[][] = [[]];
  for (const field of index.by) {
    const values = [...new Set((where.get(field) ?? []).map(groupValue))];
    if (groups.length * values.length > LIMITS.queryRowsMax)
      throw new LimitExceeded(`a query filters by more than ${LIMITS.queryRowsMax} values`);
    groups = groups.flatMap((group) => values.map((value) => [...group, value]));
  }
  return groups;
}

function rangeOf(index: IndexContract, group: Entry, { min, max }: Query, after: Entry | undefined): EntryRange {
  const compare = indexComparator(index);
  const bound = (value: unknown): Entry => (value === undefined ? group : [...group, orderValue(value)]);
  const [first, last] = isDescending(index.order[0] ?? "") ? [bound(max), bound(min)] : [bound(min), bound(max)];
  const cursor = after && [...group, ...after];
  return {
    isBefore: (entry) => compare(entry, first) < 0 || (cursor !== undefined && compare(entry, cursor) <= 0),
    isPast: (entry) => compare(entry, last) > 0,
  };
}

function sumOfCounts(reader: ObjectReader, type: string, index: string, groups: readonly Entry[]): number | undefined {
  const counts = groups.map((group) => reader.get(countName(type, index, group)));
  return counts.includes(undefined) ? undefined : counts.reduce<number>((sum, count) => sum + Number(count), 0);
}
