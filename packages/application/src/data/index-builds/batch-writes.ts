/**
 * The index writes that follow from a batch. Each object's record says what the build has indexed for it, so indexing it again
 * after a write replaces exactly that, and repeating a step changes nothing.
 */
import type { IndexConflict } from "@redoubt/shared";
import { jsonEqual } from "../../acceptance/json-values.ts";
import { type ContractJson, type ObjectContract, objectContractOf } from "../../contract/contract-json.ts";
import { type IndexStore, type ObjectChange, updateIndex } from "../indexes/index-store.ts";
import { buildOf, declaredName, type IndexRecord } from "../indexes/stored-names.ts";
import { keyOfObject, recordsPrefix, typeOfObject } from "../names.ts";
import { BATCH_OBJECT, type Batch, type BatchRow, conflictsName } from "./batch.ts";

/** Throws if the batch is malformed. */
export function deriveBatchWrites(store: IndexStore, contract: ContractJson, changes: readonly ObjectChange[]): void {
  const batch = changes.find(({ object }) => object === BATCH_OBJECT)?.after as Batch | undefined;
  const { indexBuild: build = 0 } = contract;
  for (const object of batch?.drop ?? []) if (store.before(object) !== null) store.set(object, null);
  if (!batch?.rows.length) return;
  for (const row of batch.rows) indexRow(store, objectContractOf(contract, row[0]) as ObjectContract, build, row);
  claimValues(store, build, batch.rows);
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
    if (buildOf(stored) === build) updateIndex(store, type.type, stored, index, change);
  for (const [stored, holder] of Object.entries(previous?.holders ?? {}))
    if (next?.holders[stored] !== holder && store.before(holder) === key) store.set(holder, null);
}

/**
 * A value that is taken is no failure here, because its holder may have changed since it was indexed. It is a duplicate only
 * if both objects are in this batch. The conflict stays listed until its object is indexed without one.
 */
function claimValues(store: IndexStore, build: number, rows: readonly BatchRow[]): void {
  const objects = new Set(rows.map(([object]) => object));
  const listed = (store.before(conflictsName(build)) ?? []) as readonly IndexConflict[];
  const conflicts = new Map(listed.filter(({ object }) => !objects.has(object)).map((each) => [each.object, each]));
  for (const [object, record] of rows)
    for (const [stored, name] of Object.entries(record?.holders ?? {}))
      store.attempt(() => {
        const key = store.get(name);
        if (key === null) store.set(name, keyOfObject(object));
        if (key === null || key === keyOfObject(object)) return;
        const holder = `${typeOfObject(object)}/${key}`;
        const fields = declaredName(stored).split("+");
        conflicts.set(object, { object, holder, fields, isDuplicate: objects.has(holder) });
      });
  if (!jsonEqual(listed, [...conflicts.values()])) store.set(conflictsName(build), [...conflicts.values()]);
}
