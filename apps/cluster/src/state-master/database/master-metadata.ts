/**
 * Writes a state master's metadata to its own Postgres. Rows are derived from applied slots, in slot order, and are the
 * same on every master (docs/internals/protocol.md §8). While Postgres is down, slots wait in a bounded queue and the core keeps
 * voting.
 *
 * Rows can be missing because the queue overflowed, the core was restored from a snapshot, or the database is new or
 * was restored from a backup. They are copied from other masters before anything newer is written, so a database is
 * always complete up to its applied slot. That slot is reported to the core.
 */
import { setTimeout as pause } from "node:timers/promises";
import type { AppliedBatch, MasterStore, ObjectClusterRow } from "@redoubt/database";
import { type ApplyEffect, slotWeight } from "@redoubt/protocol";
import type { Logger } from "pino";
import { withTimeout } from "../../runtime/async/promises.ts";
import { inStep } from "../../runtime/in-step.ts";
import { DatabaseCopy } from "./database-copy.ts";
import { batchOf } from "./master-rows.ts";
import type { RowFetcher } from "./row-fetcher.ts";

const SLOTS_PER_BATCH_MAX = 1024;
/** The most weight per transaction, unless one slot has more: converting them blocks this process. */
const BATCH_WEIGHT_MAX = 5_000;
/** Writes wait briefly to batch this many slots, because a transaction costs the same for one as for many. */
const BATCH_SLOTS = 64;
const BATCH_DELAY_MS = 500;
/** Under load they wait longer, so that an object which changes often has its head written once for many versions. */
const BUSY_WEIGHT = 200;
const BUSY_BATCH_DELAY_MS = 1_500;
/** The longest that a query waits for queued rows. It must still be answered within the manager's timeout. */
const FLUSH_TIMEOUT_MS = 750;
const RETRY_MS = 500;
/** About 50 MB. Beyond it, the oldest slots are dropped and later fetched from a peer. */
const QUEUE_WEIGHT_MAX = 50_000;
const POLL_MS = 1_000;

export interface MasterMetadataParts {
  readonly store: () => MasterStore | undefined;
  readonly log: Logger;
  readonly onFailure: () => void;
  /** Reports the slot through which rows are in the database; undefined while it is down. */
  readonly onApplied: (slot: number | undefined) => void;
  /** The core emits no rows up to this slot; they are in this database or a peer's. */
  readonly rowsAfter: () => number;
  /** False while missing rows are to stay missing. */
  readonly mayCopy: () => boolean;
  readonly fetcher: Pick<RowFetcher, "fetch">;
}

export class MasterMetadata {
  readonly #parts: MasterMetadataParts;
  readonly #source: DatabaseCopy;
  /** A peer may have compacted a version that a later slot replaced, so its object has no head here until that slot. */
  #allHeadsAt = 0;
  #queue: ApplyEffect[] = [];
  #weight = 0;
  #busy = false;
  #closed = false;
  /** A read-only database answers reads between the writes that it refuses. */
  #isFailing = false;
  #hurry = new AbortController();
  /** The flushes in progress, and the slot that each waits for. */
  readonly #flushes = new Map<() => void, number>();
  /** The last slot known to be in Postgres; undefined until queried. */
  #appliedSlot: number | undefined;
  readonly #clusters = new Map<number, ObjectClusterRow>();
  #copied = { rows: 0, bytes: 0, ms: 0 };
  readonly #endWatch: () => void;

  constructor(parts: MasterMetadataParts) {
    this.#parts = parts;
    this.#source = new DatabaseCopy(parts.fetcher);
    this.#endWatch = inStep(() => this.#poll(), POLL_MS);
  }

  /** Slots waiting for Postgres. */
  get backlog(): number {
    return this.#queue.length;
  }

  /** True while work is pending that is more urgent than compaction. */
  get isBehind(): boolean {
    return this.#queue.length > SLOTS_PER_BATCH_MAX || this.appliedSlot < this.#parts.rowsAfter();
  }

  /** False from a failure or restart of the database until the work that failed has succeeded. */
  get isConnected(): boolean {
    return this.#appliedSlot !== undefined && !this.#isFailing;
  }

  get appliedSlot(): number {
    return this.#appliedSlot ?? 0;
  }

  /** A database that has not reached this slot would give partial answers. */
  get completeAt(): number {
    return Math.max(this.#parts.rowsAfter(), this.#allHeadsAt);
  }

  /** Rows copied from other masters' databases since startup. */
  get copied(): { readonly rows: number; readonly bytes: number; readonly ms: number } {
    return this.#copied;
  }

  apply(effect: ApplyEffect): void {
    this.#queue.push(effect);
    this.#weight += slotWeight(effect);
    let dropped = 0;
    while (this.#weight > QUEUE_WEIGHT_MAX && dropped < this.#queue.length - 1) {
      this.#weight -= slotWeight(this.#queue[dropped++] as ApplyEffect);
    }
    if (dropped > 0) this.#queue.splice(0, dropped);
    this.#poll();
  }

  /** Writes the next batch without waiting for more. */
  hurry(): void {
    this.#hurry.abort();
  }

  /** Writes the queued slots now. Gives up if the database is down, far behind or slow. */
  async flush(): Promise<void> {
    const slot = this.#queue.at(-1)?.slot ?? 0;
    if (slot <= this.appliedSlot || !this.isConnected || this.isBehind) return;
    let done = (): void => undefined;
    const written = new Promise<void>((resolve) => {
      done = resolve;
    });
    this.#flushes.set(done, slot);
    this.hurry();
    await withTimeout(written, FLUSH_TIMEOUT_MS, undefined);
    this.#flushes.delete(done);
  }

  /** Call when the database went down or was replaced, so that its applied slot is queried again. */
  databaseChanged(): void {
    this.#appliedSlot = undefined;
    this.#parts.onApplied(undefined);
  }

  close(): void {
    this.#closed = true;
    this.#endWatch();
  }

  #poll(): void {
    const isWork = this.#queue.length > 0 || this.appliedSlot < this.#parts.rowsAfter();
    const isNew = this.#appliedSlot === undefined && this.#parts.store() !== undefined;
    if ((isWork || isNew) && !this.#busy && !this.#closed) void this.#work();
  }

  async #work(): Promise<void> {
    this.#busy = true;
    let isMore = true;
    while (isMore && !this.#closed) {
      try {
        const store = this.#parts.store();
        if (!store) throw new Error("Postgres is not available yet");
        await this.#begin(store);
        isMore = await this.#step(store);
        this.#isFailing = false;
      } catch (error) {
        if (this.#closed) break;
        this.#isFailing = true;
        // Query the applied slot again when the database returns: it may have been restored from a backup.
        this.#appliedSlot = undefined;
        this.#parts.onApplied(undefined);
        const reason = error instanceof Error ? error.message : error;
        this.#parts.log.warn(
          { error: reason, backlog: this.#queue.length },
          "metadata is queued until Postgres is available",
        );
        this.#parts.onFailure();
        await pause(RETRY_MS, undefined, { ref: false });
      }
    }
    this.#busy = false;
  }

  /** Reads the state of a newly connected database. */
  async #begin(store: MasterStore): Promise<void> {
    if (this.#appliedSlot !== undefined) return;
    this.#clusters.clear();
    for (const row of await store.clusters()) this.#clusters.set(row.cluster, row);
    this.#notify(Number(await store.appliedSlot()));
  }

  #notify(applied: number): void {
    this.#appliedSlot = applied;
    this.#parts.onApplied(applied);
    for (const [done, slot] of this.#flushes) if (slot <= applied) done();
  }

  /** One transaction; false when nothing is left to do. */
  async #step(store: MasterStore): Promise<boolean> {
    const applied = this.#appliedSlot;
    if (applied === undefined) return true;
    this.#dropThrough(applied);
    // Rows before the queue, or rows that the core will never emit, must be copied from a peer.
    const missing = this.#queue[0]?.previous ?? this.#parts.rowsAfter();
    if (applied < missing) {
      // A copy can take hours, and the queue would only keep what the peers have by then.
      const rowsAfter = this.#parts.rowsAfter();
      this.#dropThrough(rowsAfter);
      return this.#parts.mayCopy() && this.#copy(store, applied, Math.max(missing, rowsAfter));
    }
    if (this.#queue.length === 0) return false;
    const isAwaited = [...this.#flushes.values()].some((slot) => slot > applied);
    if (!isAwaited && this.#queue.length < BATCH_SLOTS && this.#weight < BATCH_WEIGHT_MAX) {
      await this.#delay(BATCH_DELAY_MS);
      if (this.#weight >= BUSY_WEIGHT && this.#weight < BATCH_WEIGHT_MAX / 2) await this.#delay(BUSY_BATCH_DELAY_MS);
    }
    if (this.#hurry.signal.aborted) this.#hurry = new AbortController();
    // The queue may have overflowed during the delay.
    if ((this.#queue[0]?.previous ?? applied) > applied) return true;
    await this.#write(store, applied, batchOf(this.#nextBatch(), this.#clusters));
    this.#dropThrough(this.appliedSlot);
    return this.#queue.length > 0;
  }

  #delay(ms: number): Promise<void> {
    return pause(ms, undefined, { ref: false, signal: this.#hurry.signal }).catch(() => undefined);
  }

  #nextBatch(): ApplyEffect[] {
    let weight = 0;
    const end = this.#queue.findIndex((slot, index) => {
      weight += slotWeight(slot);
      // A snapshot leaves a gap after the rows that were already queued.
      return index > 0 && (weight > BATCH_WEIGHT_MAX || slot.previous !== this.#queue[index - 1]?.slot);
    });
    return this.#queue.slice(0, Math.min(end < 0 ? this.#queue.length : end, SLOTS_PER_BATCH_MAX));
  }

  #dropThrough(slot: number): void {
    let count = 0;
    while (this.#queue[count] !== undefined && (this.#queue[count] as ApplyEffect).slot <= slot) {
      this.#weight -= slotWeight(this.#queue[count++] as ApplyEffect);
    }
    if (count > 0) this.#queue.splice(0, count);
  }

  /** @param after the slot that the batch follows. The database may have been replaced since it was read. */
  async #write(store: MasterStore, after: number, batch: AppliedBatch): Promise<void> {
    const applied = await store.applySlots({ ...batch, afterSlot: BigInt(after) });
    for (const row of batch.clusters) this.#clusters.set(row.cluster, row);
    this.#notify(Number(applied));
  }

  async #copy(store: MasterStore, after: number, through: number): Promise<boolean> {
    const startedAt = performance.now();
    const next = await this.#source.next(after, through, this.#clusters);
    if (this.#closed) return false;
    if (!next) {
      this.#parts.log.warn({ after, through }, "the database is missing rows that no other master has supplied yet");
      await pause(RETRY_MS, undefined, { ref: false });
      return true;
    }
    if (next.batch.base) this.#allHeadsAt = Math.max(through, this.#queue.at(-1)?.slot ?? 0);
    await this.#write(store, after, next.batch);
    const { rows, bytes, ms } = this.#copied;
    this.#copied = {
      rows: rows + next.batch.slots.length,
      bytes: bytes + next.bytes,
      ms: ms + performance.now() - startedAt,
    };
    if (this.appliedSlot >= through)
      this.#parts.log.info(this.#copied, "the missing rows were copied from other masters");
    return true;
  }
}
