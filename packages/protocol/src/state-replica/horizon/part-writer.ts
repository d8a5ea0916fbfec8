/** Cuts a snapshot's versions into parts, and collects what its manifest lists. */
import { ByteWriter } from "@redoubt/shared";
import type { Hasher } from "../../core.ts";
import { digestText } from "../../digests.ts";
import { type EncodedVersion, encodePart, fingerprintOfId, type SnapshotPart } from "../storage/snapshot-format.ts";

/** A part ends with the version that reaches this size. Part of the format: all replicas must cut alike. */
const PART_CHARACTERS = 32 * 1024;
const VERSION_CHARACTERS = 160;

export class PartWriter {
  readonly parts: SnapshotPart[] = [];
  end = 0;
  readonly #hasher: Hasher;
  #versions: EncodedVersion[] = [];
  #characters = 0;
  #fingerprints = new Uint32Array(16);
  #count = 0;
  #unwritten: Uint8Array[] = [];
  #written = 0;

  constructor(hasher: Hasher) {
    this.#hasher = hasher;
  }

  get fingerprints(): Uint32Array {
    return this.#fingerprints.subarray(0, this.#count);
  }

  /** `fingerprint` saves hashing the name again, if the previous snapshot has it. */
  add(version: EncodedVersion, fingerprint?: number): void {
    if (this.#count === this.#fingerprints.length) {
      const larger = new Uint32Array(2 * this.#count);
      larger.set(this.#fingerprints);
      this.#fingerprints = larger;
    }
    this.#fingerprints[this.#count++] =
      fingerprint ?? fingerprintOfId(digestText(this.#hasher, "object", version.object));
    this.#versions.push(version);
    this.#characters += VERSION_CHARACTERS + version.characters;
    if (this.#characters >= PART_CHARACTERS) this.endPart();
  }

  endPart(): void {
    if (this.#versions.length === 0) return;
    const bytes = encodePart(this.#versions);
    const digest = this.#hasher.sha256(bytes);
    this.parts.push({ offset: this.end, length: bytes.length, digest, count: this.#versions.length });
    this.#unwritten.push(bytes);
    this.end += bytes.length;
    this.#versions = [];
    this.#characters = 0;
  }

  /** The parts that were ended since the last result, once they have this size together. */
  takeUnwritten(bytesMin: number): { readonly offset: number; readonly bytes: Uint8Array } | undefined {
    const offset = this.#written;
    if (this.end - offset < bytesMin) return undefined;
    const writer = new ByteWriter(this.end - offset);
    for (const part of this.#unwritten) writer.raw(part);
    this.#unwritten = [];
    this.#written = this.end;
    return { offset, bytes: writer.finish() };
  }
}
