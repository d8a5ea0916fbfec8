/**
 * The index writes that follow from a batch. Each object's record says what the build has indexed for it, so indexing it again
 * after a write replaces exactly that, and repeating a step changes nothing.
 */
import type { IndexConflict } from "@redoubt/shared";
import { type ContractJson, type ObjectContract, objectContractOf } from "../../model/contract/contract-json.ts";
import { keyOfObject, recordsPrefix, typeOfObject } from "../../model/names/names.ts";
import { jsonEqual } from "../../model/values/json-values.ts";
import { type IndexStore, type ObjectChange, updateIndex } from "../indexes/index-store.ts";
import { entriesOf } from "../indexes/object-entries.ts";
import { buildOf, type IndexRecord, uniqueEntryOf } from "../indexes/stored-names.ts";
import { type Batch, BATCH_OBJECT, type BatchRow, conflictsName, partsBeingBuilt } from "./build-batch.ts";
import { claimRange, movedRanges, objectOf, rangeIndexesOf, rangeTree } from "./ranges.ts";

/** Throws if the batch is malformed. */
export function deriveBatchWrites(store: IndexStore, contract: ContractJson, changes: readonly ObjectChange[]): void {
  const batch = changes.find(({ object }) => object === BATCH_OBJECT)?.after as Batch | undefined;
  const { indexBuild: build = 0 } = contract;
  for (const object of batch?.drop ?? []) if (store.before(object) !== null) store.set(object, null);
  if (!batch?.rows.length) return;
  const typeOf = ([object]: BatchRow): ObjectContract => objectContractOf(contract, object) as ObjectContract;
  const indexed = batch.rows.filter((row) => partsBeingBuilt(contract, typeOf(row)).length > 0);
  for (const row of indexed) indexRow(store, typeOf(row), build, row);
  const overlaps = indexed.flatMap((row) => claimRanges(store, typeOf(row), build, row));
  const wrong = Object.entries(batch.violations ?? {}).map(([object, invariant]) => ({
    object,
    holder: object,
    invariant,
  }));
  claimValues(store, contract, build, batch.rows, [...overlaps, ...wrong]);
}

function indexRow(store: IndexStore, type: ObjectContract, build: number, [object, next]: BatchRow): void {
  const key = keyOfObject(object);
  const name = recordsPrefix(type.type, build) + key;
  // Most objects have no record yet. Assuming so finds the pages to fetch one round earlier.
  const previous = (store.before(name) ?? null) as IndexRecord | null;
  if (jsonEqual(previous, next)) return;
  store.set(name, next);
  const change = { object, before: previous?.values ?? null, after: next?.values ?? null };
  for (const [stored, index] of Object.entries(type.indexes ?? {}))
    if (buildOf(stored) === build && !index.exclusion) updateIndex(store, type.type, stored, index, change);
  for (const index of rangesBeingBuilt(type, build))
    for (const entry of movedRanges(index, change).released)
      store.attempt(() => void rangeTree(store, index).update(entry, false));
  for (const [stored, holder] of Object.entries(previous?.holders ?? {}))
    if (next?.holders[stored] !== holder && store.before(holder) === key) store.set(holder, null);
}

type Violation = Pick<IndexConflict, "object" | "holder" | "invariant">;

const rangesBeingBuilt = (type: ObjectContract, build: number) =>
  rangeIndexesOf(type).filter(({ stored }) => buildOf(stored) === build);

/** A range that is taken stays out of the index, and is a conflict like a unique value. */
function claimRanges(store: IndexStore, type: ObjectContract, build: number, [object, record]: BatchRow): Violation[] {
  const violations: Violation[] = [];
  for (const index of rangesBeingBuilt(type, build))
    for (const entry of entriesOf(index, keyOfObject(object), record?.values ?? null))
      store.attempt(() => {
        const other = claimRange(rangeTree(store, index), index, entry);
        if (other) violations.push({ object, holder: objectOf(index, other), invariant: index.exclusion.name });
      });
  return violations;
}

/**
 * A value that is taken is no failure here, because its holder may have changed since it was indexed. It is a duplicate only
 * if both objects are in this batch. The conflict stays listed until its object is indexed without one.
 */
function claimValues(
  store: IndexStore,
  contract: ContractJson,
  build: number,
  rows: readonly BatchRow[],
  violations: readonly Violation[],
): void {
  const objects = new Set(rows.map(([object]) => object));
  const listed = (store.before(conflictsName(build)) ?? []) as readonly IndexConflict[];
  const conflicts = new Map(listed.filter(({ object }) => !objects.has(object)).map((each) => [each.object, each]));
  for (const each of violations)
    conflicts.set(each.object, { ...each, fields: [], isDuplicate: objects.has(each.holder) });
  for (const [object, record] of rows)
    for (const [stored, name] of Object.entries(record?.holders ?? {}))
      store.attempt(() => {
        const key = store.get(name);
        if (key === null) store.set(name, keyOfObject(object));
        if (key === null || key === keyOfObject(object)) return;
        const holder = `${typeOfObject(object)}/${key}`;
        const type = objectContractOf(contract, object) as ObjectContract;
        const fields = [...(uniqueEntryOf(type, { kind: "unique", stored })?.fields ?? [])];
        conflicts.set(object, { object, holder, fields, isDuplicate: objects.has(holder) });
      });
  if (!jsonEqual(listed, [...conflicts.values()])) store.set(conflictsName(build), [...conflicts.values()]);
}
