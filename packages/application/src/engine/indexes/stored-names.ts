/**
 * Where a type's indexes and unique entries are stored. One that a deployment built has the number of that build in its name,
 * so that it can stand beside the one that it replaces (ADR 0046).
 *
 * A build indexes objects as upgraded, while they stay stored in an older schema. It leaves a record of the values that it
 * used, which index maintenance and queries take in place of the stored object until that is written again.
 */
import type { ObjectContract } from "../../model/contract/contract-json.ts";
import { fieldsOfUnique, uniqueEntriesOf, type UniqueEntry } from "../../model/contract/unique-entries.ts";
import { recordsPrefix, uniqueName } from "../../model/names/names.ts";
import { fieldsOfIndex, fieldValue, meets, scalarOf } from "./index-entries.ts";
import type { ObjectReader } from "./object-reader.ts";

export interface IndexRecord {
  /** The object, reduced to the fields of the build's indexes. */
  readonly values: unknown;
  /** By stored name of a unique entry: the object that names the holder of its value. The value may be confidential. */
  readonly holders: Readonly<Record<string, string>>;
}

/** An index or a unique entry. */
export interface IndexPart {
  readonly kind: "index" | "unique";
  readonly stored: string;
  readonly fields: readonly string[];
}

export const storedAs = (name: string, build: number): string => `${name}~${build}`;

export const declaredName = (stored: string): string => stored.split("~")[0] ?? stored;

/** 0 for one that the type has had from its start. */
export const buildOf = (stored: string): number => Number(stored.split("~")[1] ?? 0);

export const storedEntry = ({ uniqueNames }: ObjectContract, { id }: Pick<UniqueEntry, "id">): string =>
  uniqueNames && Object.hasOwn(uniqueNames, id) ? (uniqueNames[id] as string) : id;

/** Undefined for an index. */
export const uniqueEntryOf = (
  type: ObjectContract,
  { kind, stored }: Omit<IndexPart, "fields">,
): UniqueEntry | undefined =>
  kind === "unique" ? uniqueEntriesOf(type).find((entry) => storedEntry(type, entry) === stored) : undefined;

export const partsOf = (type: ObjectContract): IndexPart[] => [
  ...Object.entries(type.indexes ?? {}).map(
    ([stored, index]): IndexPart => ({ kind: "index", stored, fields: fieldsOfIndex(index) }),
  ),
  ...uniqueEntriesOf(type).map(
    (entry): IndexPart => ({ kind: "unique", stored: storedEntry(type, entry), fields: fieldsOfUnique(entry) }),
  ),
];

/** The object that records who holds this object's unique value; undefined when a field is null or absent, or `where` exempts it. */
export function holderOf(type: ObjectContract, entry: UniqueEntry, value: unknown): string | undefined {
  if (!meets(value, entry.where)) return undefined;
  const values = entry.fields.map((field) => scalarOf(fieldValue(value, field)));
  return values.includes(null) ? undefined : uniqueName(type.type, storedEntry(type, entry), values);
}

/** The prefix of the records that apply to an index or a unique entry, if any do. */
export const recordsOf = ({ type, recordedBuilds }: ObjectContract, stored: string): string | undefined =>
  recordedBuilds?.[buildOf(stored)] === undefined ? undefined : recordsPrefix(type, buildOf(stored));

export interface RowSource {
  readonly type: string;
  readonly records: string | undefined;
}

/** The values under which an object is in an index. Undefined when an object is missing. */
export function indexedRow(reader: ObjectReader, { type, records }: RowSource, key: string): unknown {
  const record = records === undefined ? null : (reader.get(records + key) as IndexRecord | null | undefined);
  return record === null ? reader.get(`${type}/${key}`) : record?.values;
}
