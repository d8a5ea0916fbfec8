/**
 * A snapshot's manifest, packed for look-ups: 4 bytes for each object and about 54 for each part. Fingerprints are grouped
 * by their low bits, which each entry then uses for the number of its part.
 */
import { ByteReader, ByteWriter, readDigest } from "@redoubt/shared";
import type { SnapshotManifest, SnapshotPart } from "./snapshot-format.ts";

const PART_BYTES = 48;

export class PartIndex {
  /** The number of parts. */
  readonly size: number;
  readonly #parts: Uint8Array;
  readonly #mask: number;
  /** Where each group begins in {@link #entries}. */
  readonly #starts: Uint32Array;
  readonly #entries: Uint32Array;

  constructor({ parts, fingerprints }: SnapshotManifest) {
    const mask = 2 ** (32 - Math.clz32(parts.length)) - 1;
    const starts = new Uint32Array(mask + 2);
    const entries = new Uint32Array(fingerprints.length);
    const packed = new ByteWriter(PART_BYTES * parts.length);
    // A counting sort, which fills each group from its end.
    for (const fingerprint of fingerprints) (starts[fingerprint & mask] as number)++;
    for (let group = 1; group < starts.length; group++) (starts[group] as number) += starts[group - 1] as number;
    let next = 0;
    for (const [index, { offset, length, digest, count }] of parts.entries()) {
      packed.integer(offset).u32(length).digest(digest).u32(count);
      for (let left = count; left > 0; left--) {
        const fingerprint = fingerprints[next++] as number;
        entries[--(starts[fingerprint & mask] as number)] = (fingerprint & ~mask) | index;
      }
    }
    this.size = parts.length;
    this.#parts = packed.finish();
    this.#mask = mask;
    this.#starts = starts;
    this.#entries = entries;
  }

  /** The parts that hold a name with this fingerprint. */
  candidates(fingerprint: number): number[] {
    const mask = this.#mask;
    const group = fingerprint & mask;
    const found: number[] = [];
    for (const entry of this.#entries.subarray(this.#starts[group], this.#starts[group + 1]))
      if (((entry ^ fingerprint) & ~mask) === 0) found.push(entry & mask);
    return found;
  }

  at(index: number): SnapshotPart | undefined {
    if (index < 0 || index >= this.size) return undefined;
    const reader = new ByteReader(this.#parts.subarray(index * PART_BYTES));
    return { offset: reader.integer(), length: reader.u32(), digest: readDigest(reader), count: reader.u32() };
  }
}
