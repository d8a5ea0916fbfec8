/** The versions that replicas sent for a test. Only data that matches its C1 checksum is used. */
import { type ChangeRecord, type StoredVersion, type VersionReference, ZERO_DIGEST } from "@redoubt/shared";
import type { Hasher } from "../core.ts";
import { hasRightC1 } from "../well-formed.ts";

const keyOf = ({ object, number, epoch, c1 }: VersionReference): string => `${number}:${epoch}:${c1}:${object}`;

/** Versions whose bytes match their C1. */
export class ProvenVersions {
  readonly #versions = new Map<string, StoredVersion>();
  readonly #hasher: Hasher;

  constructor(hasher: Hasher) {
    this.#hasher = hasher;
  }

  /** Keeps the `versions` that are in `wanted` and match their C1. */
  add(versions: readonly StoredVersion[], wanted: readonly VersionReference[]): void {
    const keys = new Set(wanted.map(keyOf));
    for (const version of versions) {
      const key = keyOf(version);
      if (keys.has(key) && !this.#versions.has(key) && hasRightC1(this.#hasher, version))
        this.#versions.set(key, version);
    }
  }

  /** Null: the reference names "absent"; undefined: not here. */
  bytesOf(reference: VersionReference): string | null | undefined {
    if (reference.number === 0) return reference.c1 === ZERO_DIGEST ? null : undefined;
    return this.#versions.get(keyOf(reference))?.bytes;
  }
}

/** Versions a change starts from: those it read and the parents of those it wrote. */
export const startingVersions = (record: ChangeRecord): VersionReference[] =>
  [...record.reads, ...record.writes.map(({ object, parent }) => ({ object, ...parent }))].filter(
    (reference) => reference.number > 0,
  );
