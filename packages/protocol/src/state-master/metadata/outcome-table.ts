/**
 * The outcome of every request ID within the window (docs/internals/protocol.md §7), as a log in the store. Memory
 * holds only an index of about 8 bytes for each, so that a new ID is recognised without a read.
 *
 * IDs are grouped in generations. The oldest generation is dropped when all of it has expired or there are too many. The
 * content depends only on the applied commands, so all masters drop the same IDs.
 */
import { DIGEST_BYTES, LIMITS, putDigest, type RequestId, type RequestOutcome } from "@redoubt/shared";
import { isDigestAt, readDigest } from "./packed-digests.ts";
import { PagedLog } from "../../store/paged-log.ts";
import { TABLES, type TableSpace } from "./table-space.ts";

export type DecidedOutcome = Exclude<RequestOutcome, { readonly kind: "unknown" }>;

export interface OutcomeLimits {
  /** Ids admitted within this time share a generation. */
  readonly generationMs: number;
  /** Below 2^21, to fit the index. */
  readonly generationMax: number;
  readonly generationsMax: number;
}

export const OUTCOME_LIMITS: OutcomeLimits = {
  generationMs: LIMITS.idempotencyWindowMs / 2,
  generationMax: 1_000_000,
  generationsMax: 24,
};

/** Id, change digest, reply digest, admission (8 bytes), attempt (4 bytes; all ones: closed). */
const ADMITTED_AT = 3 * DIGEST_BYTES;
const ATTEMPT_AT = ADMITTED_AT + 8;
const ROW_BYTES = ATTEMPT_AT + 4;
const CLOSED = 0xffff_ffff;
/** IDs are SHA-256, so their first bytes serve as a hash. A second log holds these, to rebuild the index from. */
const HASH_BYTES = 4;
/** The low bits of an index entry are a position in the generation, counted from 1. The others are those of the hash. */
const POSITION = 2 ** 21 - 1;

export interface GenerationTimes {
  startedAt: number;
  newestAt: number;
}

interface Extent extends GenerationTimes {
  /** The number of its first outcome in the log. */
  first: number;
  count: number;
}

interface Generation extends Extent {
  /** Open addressing, at most half full. */
  index: Int32Array;
}

export interface PackedOutcomes {
  readonly added: number;
  readonly generations: readonly Extent[];
}

function place(index: Int32Array, hash: number, position: number): void {
  const mask = index.length - 1;
  let at = hash & mask;
  while (index[at] !== 0) at = (at + 1) & mask;
  index[at] = (hash & ~POSITION) | position;
}

const idOf = (row: Uint8Array): RequestId => readDigest(row, 0) as string as RequestId;

function decode(row: Uint8Array): DecidedOutcome {
  const view = new DataView(row.buffer, row.byteOffset, ROW_BYTES);
  const admittedAt = view.getFloat64(ADMITTED_AT);
  const attempt = view.getUint32(ATTEMPT_AT);
  if (attempt === CLOSED) return { kind: "closed", admittedAt };
  const change = { digest: readDigest(row, DIGEST_BYTES), requestId: idOf(row), attempt };
  return { kind: "verified", change, replyDigest: readDigest(row, 2 * DIGEST_BYTES), admittedAt };
}

const hashOf = (bytes: Uint8Array, at: number): number =>
  ((bytes[at] as number) << 24) |
  ((bytes[at + 1] as number) << 16) |
  ((bytes[at + 2] as number) << 8) |
  (bytes[at + 3] as number);

export class OutcomeTable {
  readonly #limits: OutcomeLimits;
  readonly #log: PagedLog;
  readonly #hashes: PagedLog;
  /** The row that is being written, or the ID that is being looked for. */
  readonly #row = new Uint8Array(ROW_BYTES);
  readonly #view = new DataView(this.#row.buffer);
  readonly #hash = this.#row.subarray(0, HASH_BYTES);
  #generations: Generation[] = [];
  /** The length of the log, including what has been dropped. */
  added = 0;

  constructor({ rows, prefix }: TableSpace, limits: OutcomeLimits = OUTCOME_LIMITS) {
    this.#limits = limits;
    this.#log = new PagedLog(rows, prefix + TABLES.outcomes, ROW_BYTES);
    this.#hashes = new PagedLog(rows, prefix + TABLES.outcomeHashes, HASH_BYTES);
  }

  /** Drops the generations whose requests were all admitted before this time. */
  forget(admittedBefore: number): void {
    while (this.#generations[0] !== undefined && this.#generations[0].newestAt < admittedBefore) this.#dropOldest();
  }

  /** Drops all but the `count` outcomes that were recorded last. */
  keepNewest(count: number): void {
    while (this.size > count) this.#dropOldest(this.size - count);
  }

  #dropOldest(countMax = Number.POSITIVE_INFINITY): void {
    const oldest = this.#generations[0] as Generation;
    const count = Math.min(countMax, oldest.count);
    for (const log of [this.#log, this.#hashes]) log.drop(oldest.first, oldest.first + count);
    oldest.first += count;
    oldest.count -= count;
    if (oldest.count === 0) this.#generations.shift();
    else oldest.index = this.#indexOf(oldest);
  }

  #indexOf({ first, count }: Extent): Int32Array {
    const index = new Int32Array(2 ** Math.ceil(Math.log2(Math.max(128, 2 * count))));
    for (let placed = 0; placed < count; ) {
      const hashes = this.#hashes.from(first + placed);
      for (let at = 0; at < hashes.length && placed < count; at += HASH_BYTES)
        place(index, hashOf(hashes, at), ++placed);
    }
    return index;
  }

  get size(): number {
    return this.#generations.reduce((count, generation) => count + generation.count, 0);
  }

  has(requestId: RequestId): boolean {
    return this.#find(requestId) !== undefined;
  }

  get(requestId: RequestId): DecidedOutcome | undefined {
    const row = this.#find(requestId);
    return row && decode(row);
  }

  #find(requestId: RequestId): Uint8Array | undefined {
    if (!putDigest(this.#row, 0, requestId)) return undefined;
    const hash = hashOf(this.#row, 0);
    for (let generation = this.#generations.length - 1; generation >= 0; generation--) {
      const { index, first } = this.#generations[generation] as Generation;
      const mask = index.length - 1;
      for (let at = hash & mask; index[at] !== 0; at = (at + 1) & mask) {
        const entry = index[at] as number;
        if (((entry ^ hash) & ~POSITION) !== 0) continue;
        const row = this.#log.from(first + (entry & POSITION) - 1);
        if (isDigestAt(row, 0, this.#row, 0)) return row;
      }
    }
    return undefined;
  }

  /** The ID must not have an outcome yet. */
  set(requestId: RequestId, outcome: DecidedOutcome): void {
    const { generationMs, generationMax, generationsMax } = this.#limits;
    const admittedAt = outcome.admittedAt ?? 0;
    let newest = this.#generations.at(-1);
    // IDs closed before anything was verified have no known age, so they take that of the next outcome.
    if (newest?.newestAt === 0) newest.startedAt = admittedAt;
    if (!newest || newest.count >= generationMax || admittedAt > newest.startedAt + generationMs) {
      newest = this.#begin({ startedAt: admittedAt, newestAt: admittedAt });
      if (this.#generations.length > generationsMax) this.#dropOldest();
    }
    newest.newestAt = Math.max(newest.newestAt, admittedAt);
    putDigest(this.#row, 0, requestId);
    if (outcome.kind === "verified") {
      putDigest(this.#row, DIGEST_BYTES, outcome.change.digest);
      putDigest(this.#row, 2 * DIGEST_BYTES, outcome.replyDigest);
    } else this.#row.fill(0, DIGEST_BYTES);
    this.#view.setFloat64(ADMITTED_AT, admittedAt);
    this.#view.setUint32(ATTEMPT_AT, outcome.kind === "verified" ? outcome.change.attempt : CLOSED);
    this.#append(newest);
  }

  #begin({ startedAt, newestAt }: GenerationTimes): Generation {
    const generation = { startedAt, newestAt, first: this.added, count: 0, index: new Int32Array(1) };
    this.#generations.push(generation);
    return generation;
  }

  #append(newest: Generation): void {
    this.#log.append(this.added, this.#row);
    this.#hashes.append(this.added, this.#hash);
    this.added += 1;
    newest.count += 1;
    if (2 * newest.count > newest.index.length) newest.index = this.#indexOf(newest);
    else place(newest.index, hashOf(this.#row, 0), newest.count);
  }

  /** Appends a generation whose rows are encoded already. */
  addGeneration(times: GenerationTimes, rows: Uint8Array): void {
    const generation = this.#begin(times);
    for (let at = 0; at < rows.length; at += ROW_BYTES) {
      this.#row.set(rows.subarray(at, at + ROW_BYTES));
      this.#append(generation);
    }
  }

  *keys(): IterableIterator<RequestId> {
    for (const [requestId] of this) yield requestId;
  }

  *[Symbol.iterator](): IterableIterator<[RequestId, DecidedOutcome]> {
    for (let number = this.added - this.size; number < this.added; number++) {
      const row = this.#log.from(number);
      yield [idOf(row), decode(row)];
    }
  }

  pack(): PackedOutcomes {
    return { added: this.added, generations: this.#generations.map(({ index: _, ...extent }) => extent) };
  }

  /** Call on a new table whose space holds the rows. */
  load({ added, generations }: PackedOutcomes): void {
    this.added = added;
    this.#generations = generations.map((extent) => ({ ...extent, index: this.#indexOf(extent) }));
  }
}
