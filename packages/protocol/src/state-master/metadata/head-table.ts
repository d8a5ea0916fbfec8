/**
 * Every object's newest verified version, as one row of about 70 bytes. It holds only what is needed to validate the
 * next version; the rest is in Postgres.
 */
import { assert, ByteReader, ByteWriter, DIGEST_BYTES, type Digest } from "@redoubt/shared";
import { NameFilter } from "../../store/name-filter.ts";
import { type LazyRow, MemoryRows, type RowStore, uncheckedRow } from "../../store/row-store.ts";
import { StateChecksum } from "../../store/state-checksum.ts";
import type { ObjectHead } from "../types.ts";
import { TABLES, type TableSpace } from "./table-space.ts";
import { readVarint, writeVarint } from "./varint.ts";

/** The memory of a decoded head, and of a cache entry besides its head and name. */
const HEAD_BYTES = 224;
const ENTRY_BYTES = 64;

export interface PackedHeads {
  readonly size: number;
  readonly checksum: Digest;
}

class HeadRow implements LazyRow {
  readonly length = HEAD_BYTES;
  readonly #head: ObjectHead;

  constructor(head: ObjectHead) {
    this.#head = head;
  }

  encode(): Uint8Array {
    const { number, epoch, slot, c1, c2 } = this.#head;
    const writer = new ByteWriter(88).digest(c2).digest(c1);
    writeVarint(writer, number);
    writeVarint(writer, epoch);
    writeVarint(writer, slot);
    return writer.finish();
  }
}

/** The offset of the C2 in a head's row. */
export const C2_AT = 0;

function decode(row: Uint8Array): ObjectHead {
  const reader = new ByteReader(row);
  const c2 = reader.digest() as Digest;
  const c1 = reader.digest() as Digest;
  return { number: readVarint(reader), epoch: readVarint(reader), c1, c2, slot: readVarint(reader) };
}

export class HeadTable {
  readonly #rows: RowStore;
  readonly prefix: string;
  readonly #cacheBytes: number;
  /** The cache's two halves. When the newer one is full, it replaces the older. Null: the object has no version. */
  #newer = new Map<string, ObjectHead | null>();
  #older = new Map<string, ObjectHead | null>();
  #newerBytes = 0;
  readonly #names: NameFilter;
  #checksum = new StateChecksum();

  constructor({ rows, prefix, cacheBytes }: TableSpace) {
    this.#rows = rows;
    this.prefix = prefix + TABLES.heads;
    this.#cacheBytes = cacheBytes / 2;
    this.#names = new NameFilter(rows, prefix + TABLES.nameHashes, cacheBytes / 2);
  }

  get size(): number {
    return this.#names.size;
  }

  get(object: string): ObjectHead | undefined {
    let head = this.#newer.get(object);
    if (head !== undefined) return head ?? undefined;
    if (!this.#names.mayHave(object)) return undefined;
    head = this.#older.get(object);
    if (head === undefined) {
      const row = this.#rows.get(this.prefix + object);
      head = row ? decode(row) : null;
    }
    if (this.#newerBytes >= this.#cacheBytes / 2) {
      this.#older = this.#newer;
      this.#newer = new Map();
      this.#newerBytes = 0;
    }
    this.#newer.set(object, head);
    this.#newerBytes += HEAD_BYTES + ENTRY_BYTES + object.length;
    return head ?? undefined;
  }

  /** For a scan, which must not displace the cache. A corrupt C1 is harmless there, because no value matches it. */
  uncheckedC1(object: string, number: number): Digest | undefined {
    const row = uncheckedRow(this.#rows, this.prefix + object);
    if (!row) return undefined;
    const reader = new ByteReader(row);
    reader.skip(DIGEST_BYTES);
    const c1 = reader.digest() as Digest;
    return readVarint(reader) === number ? c1 : undefined;
  }

  /** 0 for an object without a version. */
  numberOf(object: string): number {
    return this.get(object)?.number ?? 0;
  }

  set(object: string, head: ObjectHead): void {
    const before = this.get(object);
    if (!before) this.#names.add(object);
    this.#checksum.replace(before?.c2, head.c2);
    // Most new objects are not written again soon, so they do not displace others.
    if (this.#newer.has(object)) this.#newer.set(object, head);
    this.#rows.set(this.prefix + object, new HeadRow(head));
  }

  *[Symbol.iterator](): IterableIterator<[string, ObjectHead]> {
    const store = this.#rows;
    assert(store instanceof MemoryRows, "only rows in memory can be listed");
    for (const key of store.rows.keys())
      if (key.startsWith(this.prefix)) yield [key.slice(this.prefix.length), decode(store.get(key) as Uint8Array)];
  }

  pack(): PackedHeads {
    return { size: this.size, checksum: this.#checksum.digest };
  }

  /** Call on a new table whose space holds the rows. */
  load({ size, checksum }: PackedHeads): void {
    this.#names.load(size);
    this.#checksum = new StateChecksum(checksum);
  }
}
