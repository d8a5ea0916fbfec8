/**
 * A Bloom filter over the objects' names, so that an object that does not exist seldom costs a read. It grows with their
 * number up to `bytes`, and a full filter only costs those reads. It is built from a log of hashes, whose keys begin with `prefix`.
 */
import { BloomFilter } from "./bloom-filter.ts";
import { PagedLog } from "./paged-log.ts";
import type { RowStore } from "./row-store.ts";

const HASH_BYTES = 4;
const WORDS_MIN = 1_024;
/** At one name to a word, about one in 500 absent names passes. */
const GROWTH = 4;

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
  #filter = new BloomFilter(0);
  readonly #wordsMax: number;
  readonly #log: PagedLog;
  readonly #entry = new Uint8Array(HASH_BYTES);
  readonly #view = new DataView(this.#entry.buffer);
  /** The number of names. */
  size = 0;

  constructor(rows: RowStore, prefix: string, bytes: number) {
    this.#wordsMax = Math.ceil(bytes / Int32Array.BYTES_PER_ELEMENT);
    this.#log = new PagedLog(rows, prefix, HASH_BYTES);
    this.load(0);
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
    if (this.size > this.#filter.wordCount && this.#filter.wordCount < this.#wordsMax) this.load(this.size);
  }

  #wordOf(hash: number): number {
    return (hash >>> 1) % this.#filter.wordCount;
  }

  #place(hash: number): void {
    this.#filter.add(this.#wordOf(hash), mix(hash));
    this.size += 1;
  }

  /** Builds the filter from the first `size` names of the log. */
  load(size: number): void {
    this.#filter = new BloomFilter(Math.min(this.#wordsMax, Math.max(WORDS_MIN, GROWTH * size)));
    this.size = 0;
    while (this.size < size) {
      const { buffer, byteOffset, length } = this.#log.from(this.size);
      const view = new DataView(buffer, byteOffset, length);
      for (let at = 0; at < length && this.size < size; at += HASH_BYTES) this.#place(view.getInt32(at));
    }
  }
}
