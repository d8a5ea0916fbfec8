/**
 * The idempotency keys of writes whose replies have left L2's memory, kept until their window ends. It stores fingerprints only:
 * enough to tell a retry from a reused key. The reply to a retry comes from the masters and replicas (docs/internals/protocol.md §7).
 *
 * Keys are grouped by age into hash tables, and a table is dropped as a whole. No key is dropped to make room; admission refuses
 * new keys instead. Only the newest table changes, so a checkpoint shares the others without copying them.
 */
import { numberInDigest, type RequestId } from "@redoubt/shared";
import type { Hasher } from "../../core.ts";
import { digestText } from "../../digests.ts";
import { nameOfKey } from "./verified-log.ts";

/** A key outlives its window by one step at most. */
const STEPS = 24;
/** Earliest and latest admission time (8 bytes each), and the number of keys (4 bytes). */
const HEADER_BYTES = 20;
/** 63 bits of the hash of client and key, and 32 bits of the request id. */
const SLOT_BYTES = 12;
const SLOTS_FIRST = 64;
const SLOTS_MAX = 2 ** 20;
const LOAD_MAX = 0.75;
/** A key that the regulator generated for a request without one. It is not worth keeping. */
const GENERATED_KEY = /^made-[0-9a-f]{64}$/;

/** `high` is odd, so that zero marks an empty slot. */
interface Fingerprint {
  readonly high: number;
  readonly low: number;
}

const tagOf = (requestId: RequestId): number => numberInDigest(requestId, 0, 8);

/** Open addressing with linear probing, in bytes that are also its checkpoint format. */
class KeyTable {
  readonly bytes: Uint8Array;
  readonly slots: number;
  readonly #view: DataView;

  constructor(bytes: Uint8Array) {
    this.bytes = bytes;
    this.slots = (bytes.length - HEADER_BYTES) / SLOT_BYTES;
    this.#view = new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
  }

  static empty(slots: number, startedAt: number): KeyTable {
    const table = new KeyTable(new Uint8Array(HEADER_BYTES + slots * SLOT_BYTES));
    table.#view.setFloat64(0, startedAt, true);
    return table;
  }

  get startedAt(): number {
    return this.#view.getFloat64(0, true);
  }

  get newestAt(): number {
    return this.#view.getFloat64(8, true);
  }

  get size(): number {
    return this.#view.getUint32(16, true);
  }

  get isFull(): boolean {
    return this.size >= this.slots * LOAD_MAX;
  }

  tagOf(key: Fingerprint): number | undefined {
    const at = this.#offsetOf(key);
    return this.#view.getUint32(at, true) === 0 ? undefined : this.#view.getUint32(at + 8, true);
  }

  /** The key is not in the table yet, and the table is not full. */
  add(key: Fingerprint, tag: number, admittedAt: number): void {
    const view = this.#view;
    const at = this.#offsetOf(key);
    view.setUint32(at, key.high, true);
    view.setUint32(at + 4, key.low, true);
    view.setUint32(at + 8, tag, true);
    view.setFloat64(8, Math.max(this.newestAt, admittedAt), true);
    view.setUint32(16, this.size + 1, true);
  }

  doubled(): KeyTable {
    const view = this.#view;
    const { newestAt } = this;
    const larger = KeyTable.empty(2 * this.slots, this.startedAt);
    for (let at = HEADER_BYTES; at < this.bytes.length; at += SLOT_BYTES) {
      const high = view.getUint32(at, true);
      if (high !== 0) larger.add({ high, low: view.getUint32(at + 4, true) }, view.getUint32(at + 8, true), newestAt);
    }
    return larger;
  }

  /** The key's slot, or the empty one where it belongs. */
  #offsetOf({ high, low }: Fingerprint): number {
    const mask = this.slots - 1;
    for (let slot = low & mask; ; slot = (slot + 1) & mask) {
      const at = HEADER_BYTES + slot * SLOT_BYTES;
      const found = this.#view.getUint32(at, true);
      if (found === 0 || (found === high && this.#view.getUint32(at + 4, true) === low)) return at;
    }
  }
}

export interface KeyedRequest {
  readonly clientId: string;
  readonly key: string;
  readonly requestId: RequestId;
}

export type KeyUse = "unused" | "same-request" | "other-request";

export class KeyIndex {
  readonly #hasher: Hasher;
  readonly #windowMs: number;
  /** Oldest first. */
  #tables: KeyTable[] = [];

  constructor(hasher: Hasher, windowMs: number) {
    this.#hasher = hasher;
    this.#windowMs = windowMs;
  }

  get size(): number {
    return this.#tables.reduce((sum, table) => sum + table.size, 0);
  }

  /** When the oldest keys will be dropped, in milliseconds since 1970. */
  get nextExpiry(): number {
    return (this.#tables[0]?.newestAt ?? 0) + this.#windowMs;
  }

  useOf(request: KeyedRequest): KeyUse {
    const tag = this.#tables.length === 0 ? undefined : this.#find(this.#fingerprintOf(request));
    if (tag === undefined) return "unused";
    return tag === tagOf(request.requestId) ? "same-request" : "other-request";
  }

  add(request: KeyedRequest, admittedAt: number): void {
    if (GENERATED_KEY.test(request.key)) return;
    // A standby regulator has no timers, so the admission times expire its keys.
    this.forgetBefore(admittedAt - this.#windowMs);
    const key = this.#fingerprintOf(request);
    if (this.#find(key) === undefined) this.#tableFor(admittedAt).add(key, tagOf(request.requestId), admittedAt);
  }

  forgetBefore(admittedAt: number): void {
    while ((this.#tables[0]?.newestAt ?? admittedAt) < admittedAt) this.#tables.shift();
  }

  /** One checkpoint part for each table. */
  save(): Uint8Array[] {
    return this.#tables.map(({ bytes }, index) => (index === this.#tables.length - 1 ? bytes.slice() : bytes));
  }

  /** Copies the parts: they may be views of a much larger buffer. */
  restore(parts: readonly Uint8Array[]): void {
    this.#tables = parts.map((part) => new KeyTable(new Uint8Array(part)));
  }

  #tableFor(admittedAt: number): KeyTable {
    const tables = this.#tables;
    const newest = tables.at(-1);
    const isCurrent = newest !== undefined && admittedAt < newest.startedAt + this.#windowMs / STEPS;
    if (isCurrent && !newest.isFull) return newest;
    if (isCurrent && newest.slots < SLOTS_MAX) tables[tables.length - 1] = newest.doubled();
    else tables.push(KeyTable.empty(SLOTS_FIRST, admittedAt));
    return tables.at(-1) as KeyTable;
  }

  #find(key: Fingerprint): number | undefined {
    for (const table of this.#tables) {
      const tag = table.tagOf(key);
      if (tag !== undefined) return tag;
    }
    return undefined;
  }

  #fingerprintOf({ clientId, key }: KeyedRequest): Fingerprint {
    const digest = digestText(this.#hasher, "key", nameOfKey(clientId, key));
    return { high: (numberInDigest(digest, 0, 8) | 1) >>> 0, low: numberInDigest(digest, 8, 8) };
  }
}
