/**
 * Index maintenance: the writes to pages, counts and unique values that follow from a change's own writes. The execution
 * server adds them to the change when it commits; each tester derives them again from its own versions and compares.
 */
import type { Conflict } from "@redoubt/shared";
import { ConflictError, withConflict } from "../../authoring/conflict-errors.ts";
import { type ContractJson, type ObjectContract, objectContractOf } from "../../model/contract/contract-json.ts";
import { uniqueEntriesOf, type UniqueEntry } from "../../model/contract/unique-entries.ts";
import { keyOfObject, recordsPrefix } from "../../model/names/names.ts";
import { IndexStore, type ObjectChange, updateIndex } from "../indexes/index-store.ts";
import { LimitExceeded, ObjectReader, type ReadObject } from "../indexes/object-reader.ts";
import { holderOf, type IndexRecord, recordsOf, storedEntry } from "../indexes/stored-names.ts";
import { deriveBatchWrites } from "./build-writes.ts";
import { moveRanges, rangeIndexesOf, type RangeMove } from "./ranges.ts";
import { takenValueMessage } from "./reports.ts";

/** Why a scope or the index writes cannot be computed. */
export interface DataFailure {
  readonly kind: "failed";
  readonly check: "limit" | "unique" | "invariant" | "index";
  readonly detail: string;
  /** Set for the checks `unique` and `invariant`. */
  readonly conflict?: Conflict;
}

export type IndexWrites =
  | DataFailure
  | {
      readonly kind: "derived";
      /** Index objects that the result depends on. */
      readonly reads: readonly string[];
      /** While any are missing, `writes` is invalid. */
      readonly missing: readonly string[];
      readonly writes: readonly { readonly object: string; readonly value: unknown }[];
    };

export function failureOf(error: unknown): DataFailure {
  if (error instanceof ConflictError && error.conflict) {
    const { conflict, message: detail } = error;
    return { kind: "failed", check: conflict.kind === "unique" ? "unique" : "invariant", detail, conflict };
  }
  const check = error instanceof LimitExceeded ? "limit" : "index";
  return { kind: "failed", check, detail: error instanceof Error ? error.message : "an index cannot be read" };
}

/** Never throws, whatever the objects hold. */
export function deriveIndexWrites(
  contract: ContractJson,
  changes: readonly ObjectChange[],
  read: ReadObject,
): IndexWrites {
  const reader = new ObjectReader(read);
  const store = new IndexStore(reader);
  try {
    const moves: UniqueMove[] = [];
    const ranges: RangeMove[] = [];
    for (const change of changes) {
      const type = objectContractOf(contract, change.object);
      if (type) updateObject(store, type, change, moves, ranges);
    }
    // All values are released before any is claimed, so that two objects can swap them.
    for (const { from } of moves) if (from !== undefined) store.set(from, null);
    for (const move of moves) store.attempt(() => claim(store, move));
    if (ranges.length > 0) moveRanges(store, ranges);
    if (contract.indexBuild !== undefined) deriveBatchWrites(store, contract, changes);
  } catch (error) {
    return failureOf(error);
  }
  return { kind: "derived", reads: [...reader.needed], missing: [...reader.missing], writes: store.writes() };
}

/** An object's unique value changes. `from` and `to` are the objects that name its holder. */
interface UniqueMove {
  readonly object: string;
  readonly type: string;
  readonly entry: UniqueEntry;
  readonly from: string | undefined;
  readonly to: string | undefined;
}

function updateObject(
  store: IndexStore,
  type: ObjectContract,
  change: ObjectChange,
  moves: UniqueMove[],
  ranges: RangeMove[],
): void {
  const { object, before, after } = change;
  const recordFor = (stored: string): IndexRecord | null | undefined => {
    const records = before === null ? undefined : recordsOf(type, stored);
    return records === undefined ? null : (store.before(records + keyOfObject(object)) as IndexRecord | null);
  };
  const changeIn = (stored: string): ObjectChange => {
    const record = recordFor(stored);
    return record ? { object, before: record.values, after } : change;
  };
  for (const [name, index] of Object.entries(type.indexes ?? {}))
    if (!index.exclusion) updateIndex(store, type.type, name, index, changeIn(name));
  for (const index of rangeIndexesOf(type)) ranges.push({ index, change: changeIn(index.stored) });
  for (const entry of uniqueEntriesOf(type)) {
    const stored = storedEntry(type, entry);
    const record = recordFor(stored);
    const [from, to] = [record ? record.holders[stored] : holderOf(type, entry, before), holderOf(type, entry, after)];
    if (from !== to) moves.push({ object, type: type.type, entry, from, to });
  }
  if (!type.recordedBuilds || before === null) return;
  for (const build of Object.keys(type.recordedBuilds)) {
    const record = recordsPrefix(type.type, build) + keyOfObject(object);
    if (store.before(record)) store.set(record, null);
  }
}

function claim(store: IndexStore, { object, type, entry, to }: UniqueMove): void {
  if (to === undefined) return;
  if (store.get(to) !== null) {
    const conflict = { kind: "unique", objectType: type, name: entry.name } as const;
    throw withConflict(new ConflictError(`${object} ${takenValueMessage(type, entry)}`), conflict);
  }
  store.set(to, keyOfObject(object));
}
