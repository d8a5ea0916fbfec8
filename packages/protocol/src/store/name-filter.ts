/**
 * A Bloom filter of fixed size over the objects' names, so that an object that does not exist seldom costs a read. A full
 * filter only costs those reads. It is rebuilt from a log of hashes, whose keys begin with `prefix`.
 */
import { BloomFilter } from "./bloom-filter.ts";
import { PagedLog } from "./paged-log.ts";
import type { RowStore } from "./row-store.ts";

const HASH_BYTES = 4;

/** MurmurHash3's finalizer. */
export function mix(value: number): number {
  const first = Math.imul(value ^ (value >>> 16), 0x85eb_ca6b);
  const second = Math.imul(first ^ (first >>> 13), 0xc2b2_ae35);
  return second ^ (second >>> 16);
}

/** FNV-1a. Hashes are stored, so this must never change. */
export function hashOf(name: string): number {
  let hash = 0x811c_9dc5;
  for (let at = 0; at < name.length; at++) hash = Math.imul(hash ^ name.charCodeAt(at), 0x0100_0193);
  return mix(hash);
}

export class NameFilter {
  readonly #filter: BloomFilter;
  readonly #log: PagedLog;
  readonly #entry = new Uint8Array(HASH_BYTES);
  readonly #view = new DataView(this.#entry.buffer);
  /** The number of names. */
  size = 0;

  constructor(rows: RowStore, prefix: string, bytes: number) {
    this.#filter = new BloomFilter(Math.ceil(bytes / Int32Array.BYTES_PER_ELEMENT));
    this.#log = new PagedLog(rows, prefix, HASH_BYTES);
  }

  mayHave(name: string): boolean {
    const hash = hashOf(name);
    return this.#filter.mayHave(this.#wordOf(hash), mix(hash));
  }

  add(name: string): void {
    const hash = hashOf(name);
    this.#view.setInt32(0, hash);
    this.#log.append(this.size, this.#entry);
    this.#place(hash);
  }

  #wordOf(hash: number): number {
    return (hash >>> 1) % this.#filter.wordCount;
  }

  #place(hash: number): void {
    this.#filter.add(this.#wordOf(hash), mix(hash));
    this.size += 1;
  }

  load(size: number): void {
    while (this.size < size) {
      const { buffer, byteOffset, length } = this.#log.from(this.size);
      const view = new DataView(buffer, byteOffset, length);
      for (let at = 0; at < length && this.size < size; at += HASH_BYTES) this.#place(view.getInt32(at));
    }
  }
}
