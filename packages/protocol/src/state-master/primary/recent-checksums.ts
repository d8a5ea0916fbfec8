/** A packed table of the C2 of recently verified versions. An object is identified by its row in the head table. */
import { DIGEST_BYTES, type Digest, putDigest } from "@redoubt/shared";
import { RecentIndex } from "../../recent-index.ts";
import { grown, readDigest } from "../metadata/packed-digests.ts";

/** Odd, so that the same version of adjacent rows falls in different buckets. */
const SPREAD = 40_503;

export class RecentChecksums {
  readonly #countMax: number;
  readonly #index = new RecentIndex();
  /** By position modulo the count. */
  readonly #rows: number[] = [];
  #checksums: Uint8Array = new Uint8Array(64 * DIGEST_BYTES);

  constructor(countMax: number) {
    this.#countMax = countMax;
  }

  add(row: number, version: number, c2: Digest): void {
    if (this.#index.size === this.#countMax) this.#index.forgetOldest();
    const at = this.#index.add(row * SPREAD + version) % this.#countMax;
    if (at * DIGEST_BYTES === this.#checksums.length) this.#checksums = grown(this.#checksums);
    this.#rows[at] = row;
    putDigest(this.#checksums, at * DIGEST_BYTES, c2);
  }

  get(row: number, version: number): Digest | undefined {
    return this.#index.find(row * SPREAD + version, (position) => {
      const at = position % this.#countMax;
      return this.#rows[at] === row ? readDigest(this.#checksums, at * DIGEST_BYTES) : undefined;
    });
  }
}
