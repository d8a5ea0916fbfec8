/** The different values of an index's first column. An entry holds only a digest of a long value, so a row is read for it. */
import type { DistinctContract, ObjectContract, Scalar } from "../../model/contract/contract-json.ts";
import { treeName } from "../../model/names/names.ts";
import { itemsOf, objectField } from "../../model/schemas/schema-path.ts";
import { keySpan, sortKey } from "./collation.ts";
import { encodeCursor } from "./cursor.ts";
import { compareScalars, fieldValue, groupValue, isHashed, orderValue } from "./index-entries.ts";
import { asPage, ROOT } from "./index-tree.ts";
import { LimitExceeded, type ObjectReader } from "./object-reader.ts";
import { indexedRow, recordsOf } from "./stored-names.ts";

/** Column values of an index, each with the key of one row that has it. */
type Holders = Map<Scalar, Scalar>;

interface DistinctPage {
  readonly values: Scalar[];
  readonly next: string | null;
}

/**
 * The first `limit` values, ascending; undefined when objects are missing.
 * @param after the last value of the previous page, as the index stores it
 */
export function runDistinct(
  reader: ObjectReader,
  type: ObjectContract,
  { index, limit, whole }: DistinctContract,
  after?: Scalar,
): DistinctPage | undefined {
  if (limit === 0) return { values: [], next: null };
  const field = type.indexes?.[index]?.by[0] ?? "";
  const schema = objectField(type.schema, field);
  const skipsNull = schema.ok && itemsOf(schema.value.schema) !== undefined;
  // One more shows whether any remain.
  const wanted = limit + 1;
  const from = after === undefined ? undefined : prefixKey(after);
  const found = scanHolders(reader, treeName(type.type, index), { wanted, skipsNull, from });
  if (!found) return undefined;
  const last = lastKey(found.holders, wanted);
  const candidates = [
    ...found.ties,
    ...[...found.holders].filter(([each]) => compareScalars(prefixKey(each), last) <= 0),
  ];
  const values = candidates.map(([stored, key]) => {
    if (!isHashed(stored)) return stored;
    const row = indexedRow(reader, { type: type.type, records: recordsOf(type, index) }, String(key));
    return row === undefined ? undefined : valueIn(row, field, stored);
  });
  if (values.includes(undefined)) return undefined;
  const keyed = (values as Scalar[]).map((value) => ({ value, key: sortKey("plain", value) }));
  // If a long value of a cursor is gone, those that begin like it may repeat, but none is skipped.
  const start = keyed[candidates.findIndex(([stored]) => stored === after)]?.key ?? from;
  const rest = keyed
    .filter(({ key }) => start === undefined || compareScalars(key, start) > 0)
    .sort((left, right) => compareScalars(left.key, right.key));
  const page = rest.slice(0, limit).map(({ value }) => value);
  if (rest.length <= limit) return { values: page, next: null };
  if (whole) throw new LimitExceeded(`${field} of ${type.type} has more than ${limit} different values`);
  return { values: page, next: encodeCursor([groupValue(page.at(-1))]) };
}

const prefixKey = (stored: Scalar): Scalar => sortKey("plain", orderValue(stored));

/** The prefix of the last value that is wanted, as far as values are known. */
const lastKey = (holders: Holders, wanted: number): Scalar =>
  [...holders.keys()].map(prefixKey).sort(compareScalars).slice(0, wanted).at(-1) ?? null;

function valueIn(row: unknown, field: string, stored: string): string {
  const prefix = String(orderValue(stored));
  const value = [fieldValue(row, field)]
    .flat()
    .find((each) => typeof each === "string" && each.startsWith(prefix) && groupValue(each) === stored);
  if (value === undefined) throw new Error("an index entry does not match its object");
  return value as string;
}

interface Scan {
  readonly wanted: number;
  /** An array that is null or absent has an entry, but no item. */
  readonly skipsNull: boolean;
  /** The values that have this prefix are `ties`, and the wanted ones follow them. */
  readonly from: Scalar | undefined;
}

function scanHolders(reader: ObjectReader, tree: string, { wanted, skipsNull, from: start }: Scan) {
  const [holders, ties]: [Holders, Holders] = [new Map(), new Map()];
  let missing = 0;
  let last: Scalar | undefined;
  const add = (stored: Scalar, key: Scalar): void => {
    const side = start === undefined ? 1 : compareScalars(prefixKey(stored), start);
    const into = side > 0 ? holders : ties;
    if (side >= 0 && !into.has(stored) && !(skipsNull && stored === null)) into.set(stored, key);
  };
  // Stored order is not the order of the values, so a later page can still hold one of the first.
  const isNeeded = (low: Scalar | undefined, high: Scalar | undefined): boolean => {
    const [least, greatest] = keySpan("plain", low && orderValue(low), high && orderValue(high));
    if (start !== undefined && compareScalars(greatest, start) < 0) return false;
    if (holders.size + missing < wanted) return true;
    if (missing > 0 && last === undefined) return false;
    if (last === undefined) last = lastKey(holders, wanted);
    return compareScalars(least, last) <= 0;
  };
  const visit = (id: number, height: number | undefined, from: Scalar | undefined, to: Scalar | undefined): void => {
    const value = reader.get(tree + id);
    if (value === undefined) {
      missing++;
      return;
    }
    const { entries, children, height: own = 0 } = asPage(value, height);
    if (!children) for (const entry of entries) add(entry[0] ?? null, entry.at(-1) ?? null);
    const separators = [from, ...entries.map(([first = null]) => first), to];
    for (const [at, child] of children?.entries() ?? []) {
      const [low, high] = [separators[at], separators[at + 1]];
      if (!isNeeded(low, high)) continue;
      // No page is empty, so one between two equal values holds that value and no other. Only a leaf names a row that exists.
      if (low !== undefined && low === high && (!isHashed(low) || holders.has(low) || ties.has(low))) add(low, null);
      else visit(child, own - 1, low, high);
    }
  };
  visit(ROOT, undefined, undefined, undefined);
  return missing > 0 ? undefined : { holders, ties };
}
