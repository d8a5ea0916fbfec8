/**
 * Finds, within a text, the candidates for any of a stored set of strings. The table holds the hash of each string, with
 * its ID, and the hashes of its prefixes of 6, 24, 96, … letters, with a count. A search follows each position only as long as
 * the filter knows the prefix, and reads the store only when it knows a whole string. Clients choose many of the
 * strings, so the hashes have a secret seed.
 */
import { CONFIDENTIAL_LENGTH_MIN } from "@redoubt/application/internal";
import { ByteReader, ByteWriter } from "@redoubt/shared";
import { BUCKET_BITS, type FilteredTable } from "./filtered-table.ts";

const PREFIX_GROWTH = 4;
const LENGTHS = 1_024;

export type Seeds = readonly [number, number];

function mix(hash: number, code: number): number {
  const product = Math.imul(hash ^ code, 0x9e37_79b1);
  return product ^ (product >>> 15);
}

function extend(start: number, text: string, from: number, to: number): number {
  let hash = start | 0;
  for (let at = from; at < to; at++) hash = mix(hash, text.charCodeAt(at));
  return hash;
}

const bucketOf = (hash: number): number => hash >>> (32 - BUCKET_BITS);
/** The lowest bit keeps counts and IDs apart. */
const prefixTag = (hash: number): number => mix(hash, 0) & ~1;
const wholeTag = (hash: number): number => mix(~hash, 0) | 1;

export class TextSearch {
  readonly #table: FilteredTable;
  /** 1 for each length, modulo {@link LENGTHS}, that a string has ever had. */
  readonly #lengths = new Uint8Array(LENGTHS);
  /** One for the bucket and one for the tag. */
  #seeds: Seeds;

  constructor(table: FilteredTable, seeds: Seeds) {
    this.#table = table;
    this.#seeds = seeds;
  }

  /** The IDs of the strings that may equal this one. */
  candidates(text: string): readonly number[] {
    const [bucket, hash] = this.#hashOf(text, text.length);
    return this.#table.mayHave(bucket, wholeTag(hash)) ? this.#table.numbers(bucket, wholeTag(hash)) : [];
  }

  add(text: string, id: number): void {
    this.#lengths[text.length % LENGTHS] = 1;
    this.#update(text, 1, (ids) => [...ids, id]);
  }

  remove(text: string, id: number): void {
    this.#update(text, -1, (ids) => ids.filter((each) => each !== id));
  }

  #update(text: string, change: 1 | -1, changeIds: (ids: readonly number[]) => readonly number[]): void {
    for (let length = CONFIDENTIAL_LENGTH_MIN; length <= text.length; length *= PREFIX_GROWTH) {
      const [bucket, hash] = this.#hashOf(text, length);
      this.#table.update(bucket, prefixTag(hash), ([count = 0]) => (count + change > 0 ? [count + change] : []));
    }
    const [bucket, hash] = this.#hashOf(text, text.length);
    this.#table.update(bucket, wholeTag(hash), changeIds);
  }

  #hashOf(text: string, length: number): [bucket: number, hash: number] {
    return [bucketOf(extend(this.#seeds[0], text, 0, length)), extend(this.#seeds[1], text, 0, length)];
  }

  /** The first result of `confirm`, which is called for every substring that is in the set, and for few others. */
  find<Found>(text: string, confirm: (candidate: string) => Found | undefined): Found | undefined {
    const seed = this.#seeds[0] | 0;
    for (let at = 0; at + CONFIDENTIAL_LENGTH_MIN <= text.length; at++) {
      const hash = extend(seed, text, at, at + CONFIDENTIAL_LENGTH_MIN);
      const found = this.#table.isEmpty(bucketOf(hash)) ? undefined : this.#follow(text, at, hash, confirm);
      if (found !== undefined) return found;
    }
    return undefined;
  }

  #follow<Found>(
    text: string,
    at: number,
    hash: number,
    confirm: (candidate: string) => Found | undefined,
  ): Found | undefined {
    const table = this.#table;
    let forBucket = hash;
    let forTag = extend(this.#seeds[1], text, at, at + CONFIDENTIAL_LENGTH_MIN);
    for (let length = CONFIDENTIAL_LENGTH_MIN, prefix = length; ; length++) {
      if (length === prefix) {
        if (!table.mayHave(bucketOf(forBucket), prefixTag(forTag))) return undefined;
        prefix *= PREFIX_GROWTH;
      }
      const isCandidate = this.#lengths[length % LENGTHS] === 1 && table.mayHave(bucketOf(forBucket), wholeTag(forTag));
      const found = isCandidate ? confirm(text.slice(at, at + length)) : undefined;
      if (found !== undefined || at + length === text.length) return found;
      const code = text.charCodeAt(at + length);
      forBucket = mix(forBucket, code);
      forTag = mix(forTag, code);
    }
  }

  save(): Uint8Array {
    return new ByteWriter()
      .u32(this.#seeds[0])
      .u32(this.#seeds[1])
      .bytes(this.#lengths)
      .bytes(this.#table.save())
      .finish();
  }

  restore(saved: Uint8Array): void {
    const reader = new ByteReader(saved);
    this.#seeds = [reader.u32(), reader.u32()];
    this.#lengths.set(reader.bytes());
    this.#table.restore(reader.bytes());
  }
}
