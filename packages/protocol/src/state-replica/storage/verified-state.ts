/**
 * A replica's rows in its store (ADR 0009):
 *
 *   <generation>o<name>         the object's newest verified version, its C2 and its journal record
 *   <generation>n<page>         the hashes of all names, from which their filter is rebuilt
 *   <generation>r<request ID>   the records that may hold the outcome of a request whose ID begins like this
 *   <generation>x…              its local indexes (`indexes/local-indexes.ts`)
 *
 * A snapshot that will replace the state is loaded under a new generation, while the old one still serves.
 */
import {
  ByteReader,
  ByteWriter,
  type Digest,
  readDigest,
  readRequestId,
  type RequestId,
  type StoredVersion,
  ZERO_DIGEST,
} from "@redoubt/shared";
import type { Hasher, RecordNumber } from "../../core.ts";
import { storedC1 } from "../../digests.ts";
import { NameFilter } from "../../store/name-filter.ts";
import { type LazyRow, type RowStore, StoreDamagedError, uncheckedRow } from "../../store/row-store.ts";
import { StateChecksum } from "../../store/state-checksum.ts";
import { c1InputOf, type LoadedVersion, prefixOfC1 } from "./row-conversions.ts";

/** The caller confirms a candidate against its record, so a forced collision costs a read and nothing else. */
const REQUEST_DIGITS = 16;
const CANDIDATES_MAX = 1_000_000;
/** Estimated memory of a head, without its name and value. */
const HEAD_BYTES = 640;
const NONE: readonly RecordNumber[] = [];

export function storedFrom(hasher: Hasher, version: Omit<StoredVersion, "c1">): StoredVersion {
  const { object, number, epoch, parent, bytes, requestId } = version;
  return { object, number, epoch, parent, bytes, requestId, c1: storedC1(hasher, version, requestId) };
}

/** An object's newest verified version. */
export class Head implements LazyRow {
  readonly stored: StoredVersion;
  readonly c2: Digest;
  /** The record that wrote it; 0 if it came from a snapshot. */
  readonly record: RecordNumber;

  constructor(stored: StoredVersion, c2: Digest, record: RecordNumber) {
    this.stored = stored;
    this.c2 = c2;
    this.record = record;
  }

  get length(): number {
    return HEAD_BYTES + this.stored.object.length + this.stored.bytes.length;
  }

  encode(): Uint8Array {
    const { number, epoch, parent, bytes, requestId, c1 } = this.stored;
    const writer = new ByteWriter(176 + 3 * bytes.length).integer(number);
    const hasParent = parent.number !== 0 || parent.epoch !== 0 || parent.c1 !== ZERO_DIGEST;
    writer.u8(Number(hasParent));
    if (hasParent) writer.integer(parent.number).integer(parent.epoch).digest(parent.c1);
    writer.integer(epoch).integer(this.record).digest(requestId).text(bytes);
    return writer.digest(this.c2).u32(prefixOfC1(c1)).finish();
  }
}

function decodeHead(hasher: Hasher, object: string, row: Uint8Array): Head {
  const reader = new ByteReader(row);
  const number = reader.integer();
  const parent =
    reader.u8() === 1
      ? { number: reader.integer(), epoch: reader.integer(), c1: readDigest(reader) }
      : { number: 0, epoch: 0, c1: ZERO_DIGEST };
  const epoch = reader.integer();
  const record = reader.integer();
  const version = { object, number, epoch, parent, requestId: readRequestId(reader), bytes: reader.text() };
  const [c2, c1Prefix] = [readDigest(reader), reader.u32()];
  const stored = storedFrom(hasher, version);
  if (c1Prefix !== prefixOfC1(stored.c1)) throw new StoreDamagedError(`${object} does not match its C1`);
  return new Head(stored, c2, record);
}

function decodeRecords(row: Uint8Array): RecordNumber[] {
  const reader = new ByteReader(row);
  return reader.list(() => reader.integer(), CANDIDATES_MAX);
}

/** Rows that the driver may delete once the current state is in a checkpoint. */
export interface ObsoleteRows {
  readonly prefix: string;
  readonly isObsolete: (key: string, row: Uint8Array) => boolean;
}

export class VerifiedState {
  readonly generation: number;
  /** Begins the key of every object's row. */
  readonly objectPrefix: string;
  readonly indexPrefix: string;
  checksum = new StateChecksum();
  readonly #hasher: Hasher;
  readonly #rows: RowStore;
  readonly #names: NameFilter;
  readonly #requests: string;

  constructor(hasher: Hasher, rows: RowStore, generation: number, filterBytes: number) {
    this.#hasher = hasher;
    this.#rows = rows;
    this.generation = generation;
    this.#names = new NameFilter(rows, `${generation}n`, filterBytes);
    this.objectPrefix = `${generation}o`;
    this.indexPrefix = `${generation}x`;
    this.#requests = `${generation}r`;
  }

  /** The number of objects. */
  get size(): number {
    return this.#names.size;
  }

  /** Call on a new state whose rows hold this many objects. */
  load(size: number): void {
    this.#names.load(size);
  }

  /** False proves that the object has no version, without a read. */
  mayHave(object: string): boolean {
    return this.#names.mayHave(object);
  }

  headOf(object: string): Head | undefined {
    const row = this.#rows.get(this.objectPrefix + object);
    return row && decodeHead(this.#hasher, object, row);
  }

  /** For a reader that compares the C1 itself. */
  c1InputOf(object: string): Uint8Array | undefined {
    const row = uncheckedRow(this.#rows, this.objectPrefix + object);
    return row && c1InputOf(object, row);
  }

  /** `before` is undefined for a new object. */
  replace(before: Head | undefined, head: Head): void {
    if (!before) this.#names.add(head.stored.object);
    this.checksum.replace(before?.c2, head.c2);
    this.#rows.set(this.objectPrefix + head.stored.object, head);
  }

  /** Adds an object of a snapshot. */
  add({ object, row, c2At }: LoadedVersion): void {
    this.#names.add(object);
    this.checksum.toggleBytes(row, c2At);
    this.#rows.set(this.objectPrefix + object, row);
  }

  /** Newest first, and only those from `first` on. */
  recordsOf(requestId: RequestId, first: RecordNumber): readonly RecordNumber[] {
    const row = this.#rows.get(this.#requestKey(requestId));
    return row ? decodeRecords(row).filter((number) => number >= first) : NONE;
  }

  addRecord(requestId: RequestId, record: RecordNumber, first: RecordNumber): void {
    const records = [record, ...this.recordsOf(requestId, first)].sort((one, other) => other - one);
    // A row from a shared block would keep all of that block in memory until the next checkpoint.
    const encode = (): Uint8Array => {
      const writer = new ByteWriter(4 + 8 * records.length);
      return writer.list(records, (number) => writer.integer(number)).finish();
    };
    this.#rows.set(this.#requestKey(requestId), { length: 128 + 8 * records.length, encode });
  }

  #requestKey(requestId: RequestId): string {
    return this.#requests + requestId.slice(0, REQUEST_DIGITS);
  }

  /** Earlier generations, and the requests whose records all lie before `first`. */
  obsoleteRows(first: RecordNumber): ObsoleteRows[] {
    const earlier = Array.from({ length: this.generation }, (_, generation) =>
      ["n", "o", "r", "x"].map((table) => generation + table),
    );
    return [
      ...earlier.flat().map((prefix) => ({ prefix, isObsolete: () => true })),
      { prefix: this.#requests, isObsolete: (_key, row) => decodeRecords(row).every((number) => number < first) },
    ];
  }
}
