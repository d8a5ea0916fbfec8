/** The index objects as maintenance sees them, with its own writes, and the update of one index for one object. */
import type { IndexContract } from "../../model/contract/contract-json.ts";
import { countName, keyOfObject, treeName } from "../../model/names/names.ts";
import { jsonEqual } from "../../model/values/json-values.ts";
import { withRow } from "./group-totals.ts";
import { type Entry, fieldValue, indexComparator, orderPath } from "./index-entries.ts";
import { IndexTree, type PageStore } from "./index-tree.ts";
import { entriesOf } from "./object-entries.ts";
import { LimitExceeded, type ObjectReader } from "./object-reader.ts";

/** Stored values; null: the object does not exist. */
export interface ObjectChange {
  readonly object: string;
  readonly before: unknown;
  readonly after: unknown;
}

/** Items of arrays that one request may add to or remove from the indexes that replicas keep. @limit Contracts and queries */
const LOCAL_ITEMS_MAX = 65_536;

/** Thrown within a step when an object is missing. It is not an Error, because no stack is needed. */
const MISSING = Symbol("missing");

export class IndexStore implements PageStore {
  readonly #reader: ObjectReader;
  readonly #written = new Map<string, unknown>();
  readonly #counters = new Map<string, string>();
  readonly #trees = new Map<string, IndexTree>();
  #localItems = 0;

  constructor(reader: ObjectReader) {
    this.#reader = reader;
  }

  get(object: string): unknown {
    const value = this.#written.has(object) ? this.#written.get(object) : this.#reader.get(object);
    if (value === undefined) throw MISSING;
    return value;
  }

  /** The value before any of these writes; undefined when it is missing. */
  before(object: string): unknown {
    return this.#reader.get(object);
  }

  set(object: string, value: unknown): void {
    // A new version names its parent, so every object that is written is needed too.
    if (!this.#written.has(object)) this.#reader.get(object);
    this.#written.set(object, value);
  }

  treeOf(name: string, index: IndexContract): IndexTree {
    const tree = this.#trees.get(name) ?? new IndexTree(this, name, indexComparator(index));
    this.#trees.set(name, tree);
    return tree;
  }

  /** The name is a hash, and the rows of a large change share a few groups. */
  counterOf(type: string, index: string, group: Entry): string {
    const key = JSON.stringify([type, index, group]);
    const name = this.#counters.get(key) ?? countName(type, index, group);
    this.#counters.set(key, name);
    return name;
  }

  /** A local index has no pages here that could count against the limits of a change. */
  countItems(items: number): void {
    this.#localItems += items;
    if (this.#localItems > LOCAL_ITEMS_MAX)
      throw new LimitExceeded(`the request changes more than ${LOCAL_ITEMS_MAX} items of indexed arrays`);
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

type Values = Omit<ObjectChange, "object">;

/** Most updates change no indexed field. */
export function isUnaffected({ by, order, sum }: IndexContract, { before, after }: Values): boolean {
  const isSame = (field: string): boolean => jsonEqual(fieldValue(before, field), fieldValue(after, field));
  if (before === null || after === null) return false;
  return by.every(isSame) && order.map(orderPath).every(isSame) && (sum?.every(isSame) ?? true);
}

/** Visits the entries that go, and then those that come. In an index with sums, one that is kept does both. */
export function changedEntries(
  index: IndexContract,
  key: string,
  change: Values,
  visit: (entry: Entry, isPresent: boolean, isKept: boolean) => void,
): void {
  const [before, after] = [entriesOf(index, key, change.before), entriesOf(index, key, change.after)];
  const visitAll = (entries: readonly Entry[], isPresent: boolean, others: readonly Entry[]): void => {
    if (entries.length === 0) return;
    const kept = others.length > 0 ? new Set(others.map((entry) => JSON.stringify(entry))) : undefined;
    for (const entry of entries) {
      const isKept = kept?.has(JSON.stringify(entry)) === true;
      if (!isKept || index.sum) visit(entry, isPresent, isKept);
    }
  };
  visitAll(before, false, after);
  visitAll(after, true, before);
}

/** The items of indexed arrays before and after a change. Any other field has one entry, which other limits bound. */
function itemsIndexedBy(index: IndexContract, change: ObjectChange): number {
  let items = 0;
  for (const field of index.by)
    for (const value of [fieldValue(change.before, field), fieldValue(change.after, field)])
      if (Array.isArray(value)) items += value.length;
  return items === 0 || isUnaffected(index, change) ? 0 : items;
}

export function updateIndex(
  store: IndexStore,
  type: string,
  name: string,
  index: IndexContract,
  change: ObjectChange,
): void {
  if (index.local) store.countItems(itemsIndexedBy(index, change));
  if (index.local || isUnaffected(index, change)) return;
  const tree = store.treeOf(treeName(type, name), index);
  changedEntries(index, keyOfObject(change.object), change, (entry, isPresent, isKept) => {
    if (!isKept) store.attempt(() => void tree.update(entry, isPresent));
    if (index.uncounted) return;
    store.attempt(() => {
      const counter = store.counterOf(type, name, entry.slice(0, index.by.length));
      const row = isPresent ? change.after : change.before;
      store.set(counter, withRow(index, store.get(counter), row, isPresent ? 1 : -1));
    });
  });
}
