/** One local index: its pages as of the verified state, and as of one read point. */
import { fromUtf8, type RecentlyUsed, utf8 } from "@redoubt/shared";
import type { IndexedRow, IndexPages, LocalIndexPort } from "../../application-port.ts";
import type { LazyRow, RowStore } from "../../store/row-store.ts";

/** It stays an object until a checkpoint, however often it changes before. */
export class PageRow implements LazyRow {
  readonly value: unknown;
  readonly length: number;

  constructor(value: unknown, length: number) {
    this.value = value;
    this.length = length;
  }

  encode(): Uint8Array {
    return utf8(JSON.stringify(this.value));
  }
}

/** Undefined if records must be loaded first. */
export type BytesOf = (object: string) => string | null | undefined;

/** A state that differs from the verified one in no other objects than `changed`. */
export interface OtherState {
  readonly changed: () => Iterable<string>;
  readonly bytesOf: BytesOf;
}

export interface KeptParts {
  readonly rows: RowStore;
  /** By key in the store. */
  readonly cache: RecentlyUsed<string, PageRow>;
  readonly verifiedBytesOf: (object: string) => string | null;
  readonly countColdRead: () => void;
}

/** The pages that differ from the verified ones if `rows` had these values. */
class Overlay implements IndexPages {
  readonly rows = new Map<string, IndexedRow>();
  /** Identifies the state that it was last brought to. */
  changed: OtherState["changed"] | undefined;
  readonly #pages = new Map<string, unknown>();
  readonly #base: IndexPages;

  constructor(base: IndexPages) {
    this.#base = base;
  }

  get(page: string): unknown {
    const value = this.#pages.get(page);
    return value === undefined ? this.#base.get(page) : value;
  }

  set(page: string, value: unknown): void {
    this.#pages.set(page, value);
  }
}

const ABSENT: IndexedRow = { object: null, record: null };

const isSame = (one: IndexedRow, other: IndexedRow): boolean =>
  one.object === other.object && one.record === other.record;

/** Follows the changes of an index that is being audited. */
export interface IndexWatcher {
  rowChanged(key: string, before: IndexedRow, after: IndexedRow): void;
  /** Called before the page is stored. */
  pageChanging(page: string, value: unknown): void;
}

/** Its methods throw if a page is damaged. */
export class KeptIndex implements IndexPages {
  readonly definition: string;
  readonly port: LocalIndexPort;
  /** Begins the keys of its rows. */
  readonly prefix: string;
  /** The key of the last object that its build has indexed; null once it is complete. */
  after: string | null;
  watcher: IndexWatcher | undefined;
  /** It answers no query until an audit has found it intact. */
  isDoubted = false;
  readonly #parts: KeptParts;
  #overlay: Overlay | undefined;

  constructor(parts: KeptParts, port: LocalIndexPort, saved: Pick<KeptIndex, "definition" | "prefix" | "after">) {
    this.#parts = parts;
    this.port = port;
    this.definition = saved.definition;
    this.prefix = saved.prefix;
    this.after = saved.after;
  }

  get(page: string): unknown {
    const key = this.prefix + page;
    const cached = this.#parts.cache.get(key);
    if (cached) return cached.value;
    this.#parts.countColdRead();
    const value = this.stored(page);
    if (value === null && this.port.mustExist(page)) throw new Error(`page ${page} is missing`);
    this.#cache(key, value);
    return value;
  }

  /** Past the cache. */
  stored(page: string): unknown {
    const row = this.#parts.rows.get(this.prefix + page);
    return row ? JSON.parse(fromUtf8(row)) : null;
  }

  /** An audit reads the stored pages, so nothing else may outlast it. */
  doubt(): void {
    this.isDoubted = true;
    this.#overlay = undefined;
    this.#parts.cache.trim(0);
  }

  set(page: string, value: unknown): void {
    this.watcher?.pageChanging(page, value);
    const key = this.prefix + page;
    const row = this.#cache(key, value);
    if (value === null) this.#parts.rows.delete(key);
    else this.#parts.rows.set(key, row);
    this.#overlay = undefined;
  }

  #cache(key: string, value: unknown): PageRow {
    const row = new PageRow(value, this.port.heapBytesOf(value));
    this.#parts.cache.set(key, row, 2 * key.length + row.length);
    return row;
  }

  /** The key of the row that this object is, or is the record of. */
  keyOf(object: string): string | undefined {
    const { objects, records } = this.port;
    if (object.startsWith(objects)) return object.slice(objects.length);
    return records !== undefined && object.startsWith(records) ? object.slice(records.length) : undefined;
  }

  /** Call when the verified state has the new version. */
  verified(object: string, before: string | null, after: string): void {
    const key = this.keyOf(object);
    if (key === undefined) return;
    const rowWith = (bytes: string | null) =>
      this.#rowOf(key, (each) => (each === object ? bytes : this.#parts.verifiedBytesOf(each))) as IndexedRow;
    const [old, now] = [rowWith(before), rowWith(after)];
    this.watcher?.rowChanged(key, old, now);
    this.port.update(this, key, old, now);
  }

  /** Indexes a verified object, unless it is indexed already. */
  add(key: string, bytesOf: KeptParts["verifiedBytesOf"]): void {
    this.port.update(this, key, ABSENT, this.rowOf(key, bytesOf));
  }

  rowOf(key: string, bytesOf: KeptParts["verifiedBytesOf"]): IndexedRow {
    return this.#rowOf(key, bytesOf) as IndexedRow;
  }

  #rowOf(key: string, bytesOf: BytesOf): IndexedRow | undefined {
    const { objects, records } = this.port;
    const object = bytesOf(objects + key);
    const record = records === undefined ? null : bytesOf(records + key);
    return object === undefined || record === undefined ? undefined : { object, record };
  }

  /** The overlay is kept for the next state, which usually differs from this one by a few rows. */
  at(state: OtherState): IndexPages | undefined {
    if (this.#overlay?.changed === state.changed) return this.#overlay;
    const keys = new Set(this.#overlay?.rows.keys());
    for (const object of state.changed()) {
      const key = this.keyOf(object);
      if (key !== undefined) keys.add(key);
    }
    const changes: [key: string, verified: IndexedRow, wanted: IndexedRow][] = [];
    for (const key of keys) {
      const wanted = this.#rowOf(key, state.bytesOf);
      if (wanted) changes.push([key, this.#rowOf(key, this.#parts.verifiedBytesOf) as IndexedRow, wanted]);
    }
    if (changes.length < keys.size) return undefined;
    const differs = changes.some(([, verified, wanted]) => !isSame(verified, wanted));
    const overlay = (differs && this.#overlay) || new Overlay(this);
    for (const [key, verified, wanted] of changes) {
      const indexed = overlay.rows.get(key) ?? verified;
      if (!isSame(indexed, wanted)) this.port.update(overlay, key, indexed, wanted);
      if (isSame(verified, wanted)) overlay.rows.delete(key);
      else overlay.rows.set(key, wanted);
    }
    overlay.changed = state.changed;
    this.#overlay = overlay;
    return overlay;
  }
}
