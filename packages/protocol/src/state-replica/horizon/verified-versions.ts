/**
 * What the snapshot builder knows about each version: its C2, and whether a later one has replaced it. Versions are
 * counted in the order of verification. All of it lies in scratch rows, which hold neither values nor names:
 *
 *   o<object ID>   the object's newest version so far: its number, its position and its C2
 *   b<n>           the nth verified batch: its record, and the C2 of each write
 *   s<n>           the nth page of a bitmap of the positions that are superseded
 *
 * Most objects occur only once, and need no row of their own. A filter of fixed size tells them apart. The fuller it is,
 * the more of them get a row anyway.
 */
import {
  assert,
  ByteReader,
  ByteWriter,
  type Digest,
  readDigest,
  type VersionReference,
  ZERO_DIGEST,
} from "@redoubt/shared";
import type { Hasher, RecordNumber } from "../../core.ts";
import { digestText, extendC2, passDigest } from "../../digests.ts";
import type { RowStore } from "../../store/row-store.ts";
import { decodeVersion, type EncodedVersion } from "../storage/snapshot-format.ts";

const PAGE_BITS = 2_048;
const EMPTY_PAGE = new Uint8Array(PAGE_BITS / 8);

export interface BuildScratch {
  /** Empty at first. */
  readonly rows: RowStore;
  readonly filterBytes: number;
}

const hasBit = (bits: Uint8Array, bit: number): boolean => ((bits[bit >>> 3] as number) & (1 << (bit & 7))) !== 0;

function setBit(bits: Uint8Array, bit: number): void {
  bits[bit >>> 3] = (bits[bit >>> 3] as number) | (1 << (bit & 7));
}

/** A copy, because a view would keep the writer's whole block in memory. */
const rowOf = (writer: ByteWriter): Uint8Array => writer.finish().slice();

export class VerifiedVersions {
  readonly #hasher: Hasher;
  readonly #rows: RowStore;
  /** Two bits for each hash of a name: it occurs, and it occurs again. */
  readonly #filter: Uint8Array;
  #positions = 0;
  #batches = 0;

  constructor(hasher: Hasher, { rows, filterBytes }: BuildScratch) {
    this.#hasher = hasher;
    this.#rows = rows;
    this.#filter = new Uint8Array(filterBytes);
  }

  #bitOf(object: string): number {
    let hash = 0x811c_9dc5;
    for (let at = 0; at < object.length; at++) hash = Math.imul(hash ^ object.charCodeAt(at), 0x0100_0193);
    return 2 * (((hash ^ (hash >>> 15)) >>> 0) % (4 * this.#filter.length));
  }

  /** Call first, for every write in the journal. */
  expect(object: string): void {
    const bit = this.#bitOf(object);
    setBit(this.#filter, hasBit(this.#filter, bit) ? bit + 1 : bit);
  }

  /** Call second, for every part of the previous snapshot. */
  begin(versions: readonly EncodedVersion[]): void {
    for (const version of versions) {
      const bit = this.#bitOf(version.object);
      if (hasBit(this.#filter, bit)) {
        const { object, number, c2 } = decodeVersion(version);
        setBit(this.#filter, bit + 1);
        this.#keep(this.#keyOf(object), number, c2);
      }
      this.#positions++;
    }
  }

  /** Call third, for every verified batch. False if a version number is out of sequence. */
  extend(batch: Digest, record: RecordNumber, writes: readonly VersionReference[]): boolean {
    const verdict = passDigest(this.#hasher, batch);
    const row = new ByteWriter(12 + 32 * writes.length).integer(record).u32(writes.length);
    for (const { object, number, c1 } of writes) {
      const key = hasBit(this.#filter, this.#bitOf(object) + 1) ? this.#keyOf(object) : undefined;
      const parent = key === undefined ? undefined : this.#supersede(key);
      if (number !== (parent?.number ?? 0) + 1) return false;
      const c2 = extendC2(this.#hasher, parent?.c2 ?? ZERO_DIGEST, c1, verdict);
      if (key !== undefined) this.#keep(key, number, c2);
      row.digest(c2);
      this.#positions++;
    }
    this.#rows.set(`b${this.#batches++}`, rowOf(row));
    return true;
  }

  #keyOf(object: string): string {
    return `o${digestText(this.#hasher, "object", object)}`;
  }

  #keep(key: string, number: number, c2: Digest): void {
    this.#rows.set(key, rowOf(new ByteWriter(48).integer(number).integer(this.#positions).digest(c2)));
  }

  #supersede(key: string): { readonly number: number; readonly c2: Digest } | undefined {
    const row = this.#rows.get(key);
    if (!row) return undefined;
    const reader = new ByteReader(row);
    const [number, position, c2] = [reader.integer(), reader.integer(), readDigest(reader)];
    const pageKey = `s${Math.floor(position / PAGE_BITS)}`;
    const page = new Uint8Array(this.#rows.get(pageKey) ?? EMPTY_PAGE);
    setBit(page, position % PAGE_BITS);
    this.#rows.set(pageKey, page);
    return { number, c2 };
  }

  /** Whether each version is its object's newest: first those of the previous snapshot, then those of {@link batches}. */
  *newest(): Generator<boolean, never> {
    for (let index = 0; ; index++) {
      const page = this.#rows.get(`s${index}`) ?? EMPTY_PAGE;
      for (let bit = 0; bit < PAGE_BITS; bit++) yield !hasBit(page, bit);
    }
  }

  *batches(): Generator<{ readonly record: RecordNumber; readonly checksums: readonly Digest[] }> {
    for (let index = 0; index < this.#batches; index++) {
      const row = this.#rows.get(`b${index}`);
      assert(row !== undefined, "a scratch row is missing");
      const reader = new ByteReader(row);
      yield { record: reader.integer(), checksums: reader.list(() => readDigest(reader), row.length) };
    }
  }
}
