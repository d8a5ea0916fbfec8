/** Runs one query over an index: which keys are on the page, how many rows match, and where the next page begins. */
import { LIMITS } from "@redoubt/shared";
import type {
  CollationName,
  IndexContract,
  ObjectContract,
  QueryContract,
  Scalar,
} from "../../model/contract/contract-json.ts";
import { countName } from "../../model/names/names.ts";
import { encodeCursor, restoredCursor, shortened } from "./cursor.ts";
import { countIn, sumsOf } from "./group-totals.ts";
import { type Entry, groupValue, isDescending, scalarOf } from "./index-entries.ts";
import { LimitExceeded, type ObjectReader } from "./object-reader.ts";
import { type Position, positionOf, type SortedRange, SortedScan } from "./sorted-scan.ts";
import { recordsOf } from "./stored-names.ts";

export interface Paging {
  readonly limit: number;
  readonly offset: number;
  readonly after: Entry | undefined;
}

export interface Query extends Paging {
  /** By field: the values it may have. */
  readonly where: ReadonlyMap<string, readonly unknown[]>;
  readonly order: readonly string[];
  readonly collations: readonly CollationName[];
  /** Bounds of the first order field. */
  readonly min: unknown;
  readonly max: unknown;
  readonly exclusive?: QueryContract["exclusive"];
  readonly count: boolean;
  readonly sum?: readonly string[] | undefined;
}

/** The rows that match a query. Both methods return undefined when objects are missing. */
interface Rows {
  page(): Pick<QueryPage, "keys" | "next"> | undefined;
  count(most: number): number | undefined;
}

export interface QueryPage {
  readonly keys: readonly string[];
  readonly count: number | undefined;
  readonly sums?: Readonly<Record<string, number>>;
  readonly next: string | null;
}

/** Whether its author has asked for a part of the rows, or for a total that shows how many there are. */
export const isPaged = ({ limit, offset, after, count, sum }: QueryContract): boolean =>
  count === true || (limit ?? offset ?? after ?? sum) !== undefined;

/** Such a count is not stored, so it reads the index. */
const countsRange = ({ count, min, max }: Partial<Pick<Query, "count" | "min" | "max">>): boolean =>
  count === true && (min !== undefined || max !== undefined);

/** The first index that is grouped by exactly these fields, has this order, or any if none is given, and keeps these sums. */
export function findIndex(
  type: ObjectContract,
  fields: readonly string[],
  order: readonly string[] | undefined,
  sum: readonly string[] = [],
): readonly [name: string, index: IndexContract] | undefined {
  return Object.entries(type.indexes ?? {}).find(
    ([, index]) =>
      !index.exclusion &&
      index.by.length === fields.length &&
      fields.every((field) => index.by.includes(field)) &&
      sum.every((field) => index.sum?.includes(field)) &&
      (order === undefined || order.join() === index.order.join()),
  );
}

/** Undefined when index objects are missing. */
export function runQuery(reader: ObjectReader, type: ObjectContract, query: Query): QueryPage | undefined {
  const found = findIndex(type, [...query.where.keys()], query.order, query.sum);
  if (!found) throw new Error(`${type.type} has no index for this query`);
  const [name, index] = found;
  const groups = groupsOf(index, query);
  const { collations } = query;
  const source = { type: type.type, records: recordsOf(type, name), name, index, collations, groups };
  const rows = sortedRows(reader, source, query);
  const page = rows.page();
  if (countsRange(query)) {
    const count = rows.count(LIMITS.queryOffsetMax + 1);
    if (count !== undefined && count > LIMITS.queryOffsetMax)
      throw new LimitExceeded(`a count within bounds covers more than ${LIMITS.queryOffsetMax} ${type.type} objects`);
    return page && count !== undefined ? { ...page, count } : undefined;
  }
  const totals = query.count || query.sum ? groups.map((group) => reader.get(countName(type.type, name, group))) : [];
  if (!page || totals.includes(undefined)) return undefined;
  const count = query.count ? totals.reduce<number>((sum, each) => sum + countIn(each), 0) : undefined;
  return query.sum ? { ...page, count, sums: sumsOf(index, query.sum, totals) } : { ...page, count };
}

function sortedRows(reader: ObjectReader, source: Omit<SortedRange, "first" | "last" | "after">, query: Query): Rows {
  const { collations, index } = source;
  const bound = (value: unknown): Position => (value === undefined ? [] : positionOf(collations, [scalarOf(value)]));
  // A bound excludes null, and false is the least value besides it.
  const [min, max] = [bound(query.min ?? (query.max === undefined ? undefined : false)), bound(query.max)];
  const isReversed = isDescending(index.order[0] ?? "");
  const [first, last] = isReversed ? [max, min] : [min, max];
  const excludes = (end: "min" | "max"): boolean => query[end] !== undefined && query.exclusive?.[end] === true;
  const [excludesFirst, excludesLast] = [excludes(isReversed ? "max" : "min"), excludes(isReversed ? "min" : "max")];
  const scanAfter = (after: Position | undefined): SortedScan =>
    new SortedScan(reader, { ...source, first, last, excludesFirst, excludesLast, after });
  return {
    count: (most) => scanAfter(undefined).take(most, most)?.length,
    page() {
      const after = query.after && restoredCursor(reader, source, query.after);
      if (query.after && !after) return undefined;
      const scan = scanAfter(after && positionOf(collations, after));
      const end = query.offset + query.limit;
      const rows = scan.take(end + 1, query.offset);
      if (!rows) return undefined;
      const page = rows.slice(query.offset, end);
      const keys = page.map(({ values }) => String(values.at(-1)));
      const lastRow = rows.length > end ? page.at(-1) : undefined;
      if (!lastRow) return { keys, next: null };
      const values = scan.valuesOf(lastRow);
      return values && { keys, next: encodeCursor(shortened(values)) };
    },
  };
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
