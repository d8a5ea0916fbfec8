/** The different values of an index's first column. An entry holds only a digest of a long value, so a row is read for it. */
import type { DistinctContract, ObjectContract } from "../contract/contract-json.ts";
import { itemsOf } from "../contract/schema/schema-path.ts";
import { objectField } from "./compile-indexes.ts";
import { keySpan, sortKey } from "./indexes/collation.ts";
import { compareScalars, fieldValue, groupValue, isHashed, orderValue, type Scalar } from "./indexes/index-entries.ts";
import { asPage, ROOT } from "./indexes/index-tree.ts";
import { indexedRow, recordsOf } from "./indexes/stored-names.ts";
import { treeName } from "./names.ts";
import type { ObjectReader } from "./object-reader.ts";

/** Column values of an index, each with the key of one row that has it. */
type Holders = Map<Scalar, Scalar>;

/** The first `limit` values, ascending; undefined when objects are missing. */
export function runDistinct(
  reader: ObjectReader,
  type: ObjectContract,
  { index, limit }: DistinctContract,
): Scalar[] | undefined {
  if (limit === 0) return [];
  const field = type.indexes?.[index]?.by[0] ?? "";
  const schema = objectField(type.schema, field);
  const isArray = schema.ok && itemsOf(schema.value.schema) !== undefined;
  const holders = scanHolders(reader, treeName(type.type, index), limit, isArray);
  if (!holders) return undefined;
  const last = lastKey(holders, limit);
  const values = [...holders]
    .filter(([stored]) => compareScalars(prefixKey(stored), last) <= 0)
    .map(([stored, key]) => {
      if (!isHashed(stored)) return stored;
      const row = indexedRow(reader, { type: type.type, records: recordsOf(type, index) }, String(key));
      return row === undefined ? undefined : valueIn(row, field, stored);
    });
  if (values.includes(undefined)) return undefined;
  return (values as Scalar[])
    .map((value) => ({ value, key: sortKey("plain", value) }))
    .sort((left, right) => compareScalars(left.key, right.key))
    .slice(0, limit)
    .map(({ value }) => value);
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

/** An array that is null or absent has an entry, but no item. */
function scanHolders(reader: ObjectReader, tree: string, wanted: number, skipsNull: boolean): Holders | undefined {
  const holders: Holders = new Map();
  let missing = 0;
  let last: Scalar | undefined;
  const add = (stored: Scalar, key: Scalar): void => {
    if (!holders.has(stored) && !(skipsNull && stored === null)) holders.set(stored, key);
  };
  // Stored order is not the order of the values, so a later page can still hold one of the first.
  const isNeeded = (low: Scalar | undefined, high: Scalar | undefined): boolean => {
    if (holders.size + missing < wanted) return true;
    if (missing > 0 && last === undefined) return false;
    if (last === undefined) last = lastKey(holders, wanted);
    const [least] = keySpan("plain", low && orderValue(low), high && orderValue(high));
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
      if (low !== undefined && low === high && (!isHashed(low) || holders.has(low))) add(low, null);
      else visit(child, own - 1, low, high);
    }
  };
  visit(ROOT, undefined, undefined, undefined);
  return missing > 0 ? undefined : holders;
}
