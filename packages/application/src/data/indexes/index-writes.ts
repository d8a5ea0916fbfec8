/**
 * Index maintenance: the writes to pages, counts and unique values that follow from a change's own writes. The execution
 * server adds them to the change when it commits; each tester derives them again from its own versions and compares.
 */
import { jsonEqual } from "../../acceptance/json-values.ts";
import { type ContractJson, type IndexContract, objectContractOf } from "../../contract/contract-json.ts";
import { countName, keyOfObject, treeName, uniqueName } from "../names.ts";
import { LimitExceeded, ObjectReader, type ReadObject } from "../object-reader.ts";
import { type Entry, entriesOf, fieldValue, indexComparator, orderPath, scalarOf } from "./index-entries.ts";
import { IndexTree, type PageStore } from "./index-tree.ts";
import { BY_COUNT, COMPACT, type PageLayout } from "./page-layout.ts";

/** Stored values; null: the object does not exist. */
export interface ObjectChange {
  readonly object: string;
  readonly before: unknown;
  readonly after: unknown;
}

/** Why a scope or the index writes cannot be computed. */
export interface DataFailure {
  readonly kind: "failed";
  readonly check: "limit" | "unique" | "index";
  readonly detail: string;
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

class DuplicateValue extends Error {}

export function failureOf(error: unknown): DataFailure {
  const check = error instanceof LimitExceeded ? "limit" : error instanceof DuplicateValue ? "unique" : "index";
  return { kind: "failed", check, detail: error instanceof Error ? error.message : "an index cannot be read" };
}

/** Never throws, whatever the objects hold. */
export function deriveIndexWrites(
  contract: ContractJson,
  changes: readonly ObjectChange[],
  read: ReadObject,
  layout: PageLayout = contract.compactIndexes ? COMPACT : BY_COUNT,
): IndexWrites {
  const reader = new ObjectReader(read);
  const store = new Overlay(reader, layout);
  try {
    const typed = changes.flatMap((change) => {
      const type = objectContractOf(contract, change.object);
      return type ? [{ type, change }] : [];
    });
    for (const { type, change } of typed)
      for (const [name, index] of Object.entries(type.indexes ?? {}))
        updateIndex(store, type.type, name, index, change);
    // All values are released before any is claimed, so that two objects can swap them.
    for (const step of [release, claim])
      for (const { type, change } of typed)
        for (const fields of type.unique ?? []) store.attempt(() => step(store, type.type, fields, change));
  } catch (error) {
    return failureOf(error);
  }
  return { kind: "derived", reads: [...reader.needed], missing: [...reader.missing], writes: store.writes() };
}

/** Thrown within a step when an object is missing. It is not an Error, because no stack is needed. */
const MISSING = Symbol("missing");

class Overlay implements PageStore {
  readonly layout: PageLayout;
  readonly #reader: ObjectReader;
  readonly #written = new Map<string, unknown>();
  readonly #counters = new Map<string, string>();

  constructor(reader: ObjectReader, layout: PageLayout) {
    this.layout = layout;
    this.#reader = reader;
  }

  get(object: string): unknown {
    const value = this.#written.has(object) ? this.#written.get(object) : this.#reader.get(object);
    if (value === undefined) throw MISSING;
    return value;
  }

  set(object: string, value: unknown): void {
    // A new version names its parent, so every object that is written is needed too.
    if (!this.#written.has(object)) this.#reader.get(object);
    this.#written.set(object, value);
  }

  /** The name is a hash, and the rows of a large change share a few groups. */
  counterOf(type: string, index: string, group: Entry): string {
    const key = JSON.stringify([type, index, group]);
    const name = this.#counters.get(key) ?? countName(type, index, group);
    this.#counters.set(key, name);
    return name;
  }

  /**
   * Runs one step. Once an object is missing, later steps only discover other missing ones, and their errors are
   * ignored.
   */
  attempt(step: () => void): void {
    try {
      step();
    } catch (error) {
      if (error instanceof LimitExceeded || this.#reader.missing.size === 0) throw error;
    }
  }

  writes(): { object: string; value: unknown }[] {
    return [...this.#written].map(([object, value]) => ({ object, value }));
  }
}

/** Most updates change no indexed field. */
function isUnaffected({ by, order }: IndexContract, { before, after }: ObjectChange): boolean {
  const isSame = (field: string): boolean => jsonEqual(fieldValue(before, field), fieldValue(after, field));
  return before !== null && after !== null && by.every(isSame) && order.map(orderPath).every(isSame);
}

function updateIndex(store: Overlay, type: string, name: string, index: IndexContract, change: ObjectChange): void {
  if (isUnaffected(index, change)) return;
  const key = keyOfObject(change.object);
  const byText = (value: unknown): Map<string, Entry> =>
    new Map(entriesOf(index, key, value).map((entry) => [JSON.stringify(entry), entry]));
  const [before, after] = [byText(change.before), byText(change.after)];
  const tree = new IndexTree(store, treeName(type, name), indexComparator(index), store.layout);
  const update = (entry: Entry, isPresent: boolean): void => {
    store.attempt(() => void tree.update(entry, isPresent));
    store.attempt(() => {
      const counter = store.counterOf(type, name, entry.slice(0, index.by.length));
      const count = Number(store.get(counter) ?? 0) + (isPresent ? 1 : -1);
      store.set(counter, count > 0 ? count : null);
    });
  };
  for (const [text, entry] of before) if (!after.has(text)) update(entry, false);
  for (const [text, entry] of after) if (!before.has(text)) update(entry, true);
}

/** The object that records who holds this object's unique value; undefined when a field is null or absent. */
function holderOf(type: string, fields: readonly string[], value: unknown): string | undefined {
  const values = fields.map((field) => scalarOf(fieldValue(value, field)));
  return values.includes(null) ? undefined : uniqueName(type, fields, values);
}

function release(store: Overlay, type: string, fields: readonly string[], { before, after }: ObjectChange): void {
  const holder = holderOf(type, fields, before);
  if (holder !== undefined && holder !== holderOf(type, fields, after)) store.set(holder, null);
}

function claim(store: Overlay, type: string, fields: readonly string[], { object, before, after }: ObjectChange): void {
  const holder = holderOf(type, fields, after);
  if (holder === undefined || holder === holderOf(type, fields, before)) return;
  if (store.get(holder) !== null)
    throw new DuplicateValue(`${object} has the same ${fields.join(" and ")} as another ${type}`);
  store.set(holder, keyOfObject(object));
}
