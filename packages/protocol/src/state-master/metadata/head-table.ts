/**
 * A packed table of every object's newest verified version: about 200 bytes per object instead of 700, with numbers
 * stored as exact doubles. It holds only what is needed to validate the next version; the rest is in Postgres.
 */
import { DIGEST_BYTES, type Digest, putDigest } from "@redoubt/shared";
import { StateChecksum } from "../../state-checksum.ts";
import { grown, readDigest } from "./packed-digests.ts";
import type { ObjectHead } from "../types.ts";

const NUMBERS = 3;
const BYTES = 2 * DIGEST_BYTES;

/** All heads as a few arrays, for checkpoints. */
export interface PackedHeads {
  readonly objects: readonly string[];
  readonly numbers: Float64Array;
  readonly digests: Uint8Array;
}

export class HeadTable {
  readonly #rows = new Map<string, number>();
  #numbers = new Float64Array(NUMBERS * 64);
  #digests: Uint8Array = new Uint8Array(BYTES * 64);
  #checksum = new StateChecksum();

  get checksum(): Digest {
    return this.#checksum.digest;
  }

  get size(): number {
    return this.#rows.size;
  }

  get(object: string): ObjectHead | undefined {
    const row = this.#rows.get(object);
    return row === undefined ? undefined : this.#read(row);
  }

  /** The object's row number, which is unique and permanent. */
  rowOf(object: string): number | undefined {
    return this.#rows.get(object);
  }

  /** 0 for an object without a version. */
  numberOf(object: string): number {
    const row = this.#rows.get(object);
    return row === undefined ? 0 : (this.#numbers[row * NUMBERS] as number);
  }

  #read(row: number): ObjectHead {
    const at = row * NUMBERS;
    return {
      number: this.#numbers[at] as number,
      epoch: this.#numbers[at + 1] as number,
      slot: this.#numbers[at + 2] as number,
      c1: readDigest(this.#digests, row * BYTES),
      c2: readDigest(this.#digests, row * BYTES + DIGEST_BYTES),
    };
  }

  set(object: string, head: ObjectHead): void {
    this.#checksum.replace(this.get(object)?.c2, head.c2);
    let row = this.#rows.get(object);
    if (row === undefined) {
      row = this.#rows.size;
      this.#rows.set(object, row);
      if ((row + 1) * BYTES > this.#digests.length) this.#grow();
    }
    const at = row * NUMBERS;
    this.#numbers[at] = head.number;
    this.#numbers[at + 1] = head.epoch;
    this.#numbers[at + 2] = head.slot;
    putDigest(this.#digests, row * BYTES, head.c1);
    putDigest(this.#digests, row * BYTES + DIGEST_BYTES, head.c2);
  }

  #grow(): void {
    const numbers = new Float64Array(this.#numbers.length * 2);
    numbers.set(this.#numbers);
    this.#numbers = numbers;
    this.#digests = grown(this.#digests);
  }

  *entries(): IterableIterator<[string, ObjectHead]> {
    for (const [object, row] of this.#rows) yield [object, this.#read(row)];
  }

  [Symbol.iterator](): IterableIterator<[string, ObjectHead]> {
    return this.entries();
  }

  objects(): IterableIterator<string> {
    return this.#rows.keys();
  }

  pack(): PackedHeads {
    const { size } = this.#rows;
    return {
      objects: [...this.#rows.keys()],
      numbers: this.#numbers.slice(0, size * NUMBERS),
      digests: this.#digests.slice(0, size * BYTES),
    };
  }

  load({ objects, numbers, digests }: PackedHeads): void {
    this.#rows.clear();
    for (const [row, object] of objects.entries()) this.#rows.set(object, row);
    while (this.#numbers.length < numbers.length || this.#digests.length < digests.length) this.#grow();
    this.#numbers.set(numbers);
    this.#digests.set(digests);
    this.#checksum = new StateChecksum();
    for (const [, { c2 }] of this) this.#checksum.replace(undefined, c2);
  }
}
