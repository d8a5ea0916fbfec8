/**
 * The outcome of every request ID since the retention horizon (docs/internals/protocol.md §7), as a log in the store. For
 * recent IDs, memory holds an index of about 8 bytes each, so that a new ID is recognised without a read.
 *
 * Recent IDs are grouped in generations. The oldest generation becomes *old* when all of it has expired or there are too
 * many. Which IDs are recent depends only on the applied commands, so it is the same on all masters.
 *
 * Each old ID gets a row that points into the log. Masters write those rows at their own pace, and one that was upgraded
 * lacks what its former release had dropped. So only a primary may consult old outcomes, before it proposes or answers.
 */
import {
  ByteReader,
  ByteWriter,
  DIGEST_BYTES,
  LIMITS,
  putDigest,
  type RequestId,
  type RequestOutcome,
} from "@redoubt/shared";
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
  /** Absent up to data format 18, which dropped old outcomes. */
  readonly old?: OldExtent;
}

/** Positions in the log. */
interface OldExtent {
  /** The log begins here. */
  first: number;
  /** The outcomes from `first` up to this one have their rows. */
  indexed: number;
  /** Earlier outcomes lie behind the retention horizon. */
  horizon: number;
  /** Earlier outcomes were dropped although the horizon had not passed them. */
  lost: number;
}

/** Half an ID, which nobody can make two requests share. */
const KEY_DIGITS = 32;
/** Old outcomes that are tidied for each new one, so that tidying keeps up with any load. */
const TIDIED_PER_OUTCOME = 3;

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
  readonly #space: TableSpace;
  #generations: Generation[] = [];
  /** Old generations, until all of their outcomes have rows. */
  #unindexed: Generation[] = [];
  #old: OldExtent = { first: 0, indexed: 0, horizon: 0, lost: 0 };
  /** The length of the log, including what has been dropped. */
  added = 0;

  constructor(space: TableSpace, limits: OutcomeLimits = OUTCOME_LIMITS) {
    const { rows, prefix } = space;
    this.#space = space;
    this.#limits = limits;
    this.#log = new PagedLog(rows, prefix + TABLES.outcomes, ROW_BYTES);
    this.#hashes = new PagedLog(rows, prefix + TABLES.outcomeHashes, HASH_BYTES);
  }

  /** Makes the generations old whose requests were all admitted before this time. */
  age(admittedBefore: number): void {
    while (this.#generations[0] !== undefined && this.#generations[0].newestAt < admittedBefore) this.#ageOldest();
  }

  #ageOldest(): void {
    this.#unindexed.push(this.#generations.shift() as Generation);
  }

  /** Drops all but the `count` outcomes that were recorded last. */
  keepNewest(count: number): void {
    const horizon = Math.max(this.#old.horizon, this.added - count);
    this.#old.horizon = horizon;
    this.#generations = this.#generations.filter((each) => each.first + each.count > horizon);
    const [oldest] = this.#generations;
    if (oldest && oldest.first < horizon) {
      oldest.count -= horizon - oldest.first;
      oldest.first = horizon;
      oldest.index = this.#indexOf(oldest);
    }
    this.tidy(0);
  }

  /** Deletes the rows of up to `countMax` outcomes behind the horizon, or else writes those of old ones. */
  tidy(countMax: number): void {
    const old = this.#old;
    const { first } = old;
    const recent = this.#firstRecent;
    if (first >= old.horizon && old.indexed === recent) return;
    const { rows } = this.#space;
    let left = countMax;
    for (; left > 0 && old.first < Math.min(old.horizon, old.indexed); left--, old.first++) {
      const key = this.#keyOf(idOf(this.#log.from(old.first)));
      // An ID can have a later outcome too.
      if (this.#numberAt(key) === old.first) rows.delete(key);
    }
    if (old.first === old.indexed) old.first = old.indexed = Math.max(old.indexed, old.horizon);
    for (; left > 0 && old.indexed < recent; left--, old.indexed++)
      rows.set(this.#keyOf(idOf(this.#log.from(old.indexed))), new ByteWriter(8).integer(old.indexed).finish().slice());
    for (const log of [this.#log, this.#hashes]) log.drop(first, old.first);
    this.#unindexed = this.#unindexed.filter((each) => each.first + each.count > Math.max(old.indexed, old.horizon));
  }

  #keyOf(requestId: RequestId): string {
    return this.#space.prefix + TABLES.oldOutcomes + requestId.slice(0, KEY_DIGITS);
  }

  #numberAt(key: string): number | undefined {
    const row = this.#space.rows.get(key);
    return row && new ByteReader(row).integer();
  }

  get #firstRecent(): number {
    return this.#generations[0]?.first ?? this.added;
  }

  /** False while some requests since the horizon are known only to the replicas that hold all history. */
  get isComplete(): boolean {
    return this.#old.lost <= this.#old.horizon;
  }

  #indexOf({ first, count }: Extent): Int32Array {
    const index = new Int32Array(2 ** Math.ceil(Math.log2(Math.max(128, 2 * count))));
    for (let placed = 0; placed < count;) {
      const hashes = this.#hashes.from(first + placed);
      for (let at = 0; at < hashes.length && placed < count; at += HASH_BYTES)
        place(index, hashOf(hashes, at), ++placed);
    }
    return index;
  }

  /** The number of recent outcomes. */
  get size(): number {
    return this.added - this.#firstRecent;
  }

  /** The number of outcomes in the store. */
  get stored(): number {
    return this.added - this.#old.first;
  }

  has(requestId: RequestId): boolean {
    return this.#find(requestId, this.#generations) !== undefined;
  }

  get(requestId: RequestId): DecidedOutcome | undefined {
    const row = this.#find(requestId, this.#generations);
    return row && decode(row);
  }

  /** Costs a read once any outcome is old. The effect of a command must not depend on it. */
  getOld(requestId: RequestId): DecidedOutcome | undefined {
    const { first, indexed, horizon } = this.#old;
    const row = this.#unindexed.length > 0 ? this.#find(requestId, this.#unindexed) : undefined;
    if (row || indexed <= Math.max(first, horizon)) return row && decode(row);
    const number = this.#numberAt(this.#keyOf(requestId)) ?? -1;
    return number >= horizon ? decode(this.#log.from(number)) : undefined;
  }

  #find(requestId: RequestId, generations: readonly Generation[]): Uint8Array | undefined {
    if (!putDigest(this.#row, 0, requestId)) return undefined;
    const hash = hashOf(this.#row, 0);
    for (let generation = generations.length - 1; generation >= 0; generation--) {
      const { index, first } = generations[generation] as Generation;
      const mask = index.length - 1;
      for (let at = hash & mask; index[at] !== 0; at = (at + 1) & mask) {
        const entry = index[at] as number;
        const number = first + (entry & POSITION) - 1;
        if (((entry ^ hash) & ~POSITION) !== 0 || number < this.#old.horizon) continue;
        const row = this.#log.from(number);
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
      if (this.#generations.length > generationsMax) this.#ageOldest();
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
    this.tidy(TIDIED_PER_OUTCOME);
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
    const generations = this.#generations.map(({ index: _, ...extent }) => extent);
    return { added: this.added, generations, old: { ...this.#old } };
  }

  /** Call on a new table whose space holds the rows. */
  load({ added, generations, old }: PackedOutcomes): void {
    const withIndex = (extent: Extent): Generation => ({ ...extent, index: this.#indexOf(extent) });
    this.added = added;
    this.#generations = generations.map(withIndex);
    const recent = this.#firstRecent;
    this.#old = { first: recent, indexed: recent, horizon: 0, lost: recent, ...old };
    const { generationMax } = this.#limits;
    for (let first = this.#old.indexed; first < recent; first += generationMax)
      this.#unindexed.push(
        withIndex({ startedAt: 0, newestAt: 0, first, count: Math.min(generationMax, recent - first) }),
      );
  }
}
