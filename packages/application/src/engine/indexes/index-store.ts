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

/** Thrown within a step when an object is missing. It is not an Error, because no stack is needed. */
const MISSING = Symbol("missing");

export class IndexStore implements PageStore {
  readonly #reader: ObjectReader;
  readonly #written = new Map<string, unknown>();
  readonly #counters = new Map<string, string>();
  readonly #trees = new Map<string, IndexTree>();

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
function isUnaffected({ by, order, sum }: IndexContract, { before, after }: ObjectChange): boolean {
  const isSame = (field: string): boolean => jsonEqual(fieldValue(before, field), fieldValue(after, field));
  if (before === null || after === null) return false;
  return by.every(isSame) && order.map(orderPath).every(isSame) && (sum?.every(isSame) ?? true);
}

export function updateIndex(
  store: IndexStore,
  type: string,
  name: string,
  index: IndexContract,
  change: ObjectChange,
): void {
  if (isUnaffected(index, change)) return;
  const key = keyOfObject(change.object);
  const [before, after] = [entriesOf(index, key, change.before), entriesOf(index, key, change.after)];
  const tree = store.treeOf(treeName(type, name), index);
  const update = (entry: Entry, isPresent: boolean, isKept: boolean): void => {
    if (isKept && !index.sum) return;
    if (!isKept) store.attempt(() => void tree.update(entry, isPresent));
    if (index.uncounted) return;
    store.attempt(() => {
      const counter = store.counterOf(type, name, entry.slice(0, index.by.length));
      const row = isPresent ? change.after : change.before;
      store.set(counter, withRow(index, store.get(counter), row, isPresent ? 1 : -1));
    });
  };
  const updateAll = (entries: readonly Entry[], isPresent: boolean, others: readonly Entry[]): void => {
    if (entries.length === 0) return;
    const kept = new Set(others.map((entry) => JSON.stringify(entry)));
    for (const entry of entries) update(entry, isPresent, kept.size > 0 && kept.has(JSON.stringify(entry)));
  };
  updateAll(before, false, after);
  updateAll(after, true, before);
}
