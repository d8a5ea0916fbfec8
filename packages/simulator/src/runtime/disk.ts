/**
 * The journal of one host. A written record survives a process crash and is synced within 50 ms; a synced record also
 * survives a power cut. A few checkpoints are stored too, if the core makes any, but only those covered by synced
 * records are kept.
 */
import { isReplacedFile } from "@redoubt/shared";
import type { Checkpoint, JournalBase, MemoryRows, RecordNumber } from "@redoubt/protocol";
import { canonical } from "../bank.ts";
import type { SeededRandom } from "../random.ts";
import { SnapshotStore } from "./snapshot-store.ts";

/** Written records are synced at the latest after this time (docs/internals/protocol.md §3, `written`). */
const WRITTEN_FOR_MS = 50;
/** Real files keep two; one more makes restarts from old ones likelier. */
const CHECKPOINTS_MAX = 3;

/** A checkpoint with the rows of the core's store at that moment. */
export interface SavedCheckpoint extends Checkpoint {
  readonly rows?: MemoryRows;
}

export class Disk {
  /** As they were appended. Includes those that a replica has dropped or rewritten, which only checkers may look at. */
  readonly records: unknown[] = [];
  readonly shelf = new SnapshotStore();
  /** A replica has dropped the records before this one. */
  #droppedBefore: RecordNumber = 0;
  readonly #rewritten = new Map<RecordNumber, unknown>();
  /** How many disks there were before this one. */
  generation = 0;
  readonly #damaged = new Set<RecordNumber>();
  /** The number of corrupt records that were restored. */
  repairs = 0;
  /** Oldest first. */
  #checkpoints: SavedCheckpoint[] = [];
  #pending: SavedCheckpoint | undefined;
  #synced = 0;
  /** The core allows the records before this one to be truncated. */
  #mayCutBefore: RecordNumber = 0;
  /** The records before this one have been truncated. */
  #firstKept: RecordNumber = 0;
  /** When each record after the synced ones was written. */
  #writtenAt: number[] = [];
  /** For an observer. */
  onWrite: ((record: unknown) => void) | undefined;

  write(record: unknown, now: number): void {
    this.onWrite?.(record);
    this.records.push(record);
    this.#writtenAt.push(now);
  }

  sync(): void {
    this.#synced = this.records.length;
    this.#writtenAt = [];
    this.#keepPending();
  }

  /** The number of records that would survive a power cut. */
  get syncedCount(): number {
    return this.#synced;
  }

  /** A power cut drops a random part of the unsynced tail. Returns the number of records lost. */
  tear(now: number, random: SeededRandom): number {
    const safe = this.#synced + this.#writtenAt.filter((at) => now - at >= WRITTEN_FOR_MS).length;
    const kept = safe + random.below(this.records.length - safe + 1);
    const lost = this.records.length - kept;
    this.records.length = kept;
    for (const number of this.#damaged) if (number >= kept) this.#damaged.delete(number);
    this.#pending = undefined;
    this.shelf.tear();
    this.sync();
    return lost;
  }

  /** Replaces the disk's contents with these records. */
  copy(records: readonly unknown[]): void {
    this.wipe();
    this.records.push(...records);
    this.sync();
  }

  /** Replaces the disk with an empty one. */
  wipe(): void {
    this.generation += 1;
    this.records.length = 0;
    this.#damaged.clear();
    this.#rewritten.clear();
    this.#checkpoints = [];
    this.#pending = undefined;
    this.#mayCutBefore = 0;
    this.#firstKept = 0;
    this.#droppedBefore = 0;
    this.shelf.wipe();
    this.sync();
  }

  /** Allows earlier records to be truncated once every retained checkpoint covers them. */
  allowCut(before: RecordNumber): void {
    this.#mayCutBefore = Math.max(this.#mayCutBefore, before);
    this.#cut();
  }

  #cut(): void {
    const before = Math.min(this.#mayCutBefore, this.#checkpoints[0]?.through ?? 0);
    if (before <= this.#firstKept) return;
    this.records.fill(undefined, this.#firstKept, before);
    this.#firstKept = before;
  }

  /** From now on the journal starts from this snapshot. Checkpoints from before its mark are of no use. */
  commitSnapshot(base: JournalBase): void {
    this.sync();
    this.shelf.commit(base);
    this.#checkpoints = this.#checkpoints.filter(({ through }) => through > base.through);
    for (const number of this.#damaged) if (!this.#isNeeded(number)) this.#damaged.delete(number);
  }

  #isNeeded(number: RecordNumber): boolean {
    const { base } = this.shelf;
    return !base || number >= base.through || base.pending.includes(number);
  }

  dropHistory({ from, horizon }: JournalBase): void {
    this.#droppedBefore = from;
    this.shelf.remove((file) => isReplacedFile(file, horizon));
  }

  /** The journal has been truncated, so it cannot be replayed without a checkpoint. */
  get isCut(): boolean {
    return this.#firstKept > 0;
  }

  /** Undefined: damaged, dropped, or beyond the end. */
  read(number: RecordNumber): unknown {
    return this.#damaged.has(number) || number < this.#droppedBefore ? undefined : this.current(number);
  }

  /** What the record holds, or held before it was damaged. */
  current(number: RecordNumber): unknown {
    return this.#rewritten.get(number) ?? this.records[number];
  }

  get firstRecord(): RecordNumber {
    return this.#droppedBefore;
  }

  /** Null is for a corrupt record, which stays so. */
  rewrite(records: ReadonlyMap<RecordNumber, unknown>): void {
    for (const [number, record] of records) if (record) this.#rewritten.set(number, record);
  }

  isDamaged(number: RecordNumber): boolean {
    return this.#damaged.has(number);
  }

  /** A starting process would have to read a corrupt record, whichever checkpoint it uses. */
  get isUnreadable(): boolean {
    return this.#damaged.size > 0 && this.readableCheckpoints.length === 0;
  }

  /** Checkpoints with no corrupt record after them, oldest first. */
  get readableCheckpoints(): readonly SavedCheckpoint[] {
    const last = Math.max(-1, ...this.#damaged);
    return this.#checkpoints.filter(({ through }) => through > last);
  }

  get hasDamage(): boolean {
    return this.#damaged.size > 0 || this.shelf.hasDamage;
  }

  /** From now on the record's checksum is wrong. If the snapshot has replaced the record, it is hit instead. */
  damage(number: RecordNumber): void {
    if (!this.#isNeeded(number)) this.shelf.damage(number / (this.shelf.base?.through ?? 1));
    else if (number < this.records.length) this.#damaged.add(number);
  }

  /** Rewrites a record in place; returns false if it differs from the original and is no replacement. */
  repair(number: RecordNumber, record: unknown, isReplacement = false): boolean {
    if (number >= this.records.length) return false;
    if (!isReplacement && canonical(record) !== canonical(this.records[number])) return false;
    this.#rewritten.set(number, record);
    if (this.#damaged.delete(number)) this.repairs += 1;
    return true;
  }

  /** Kept once every record below its `through` is synced; until then a newer checkpoint replaces it. */
  saveCheckpoint(checkpoint: SavedCheckpoint): void {
    this.#pending = checkpoint;
    this.#keepPending();
  }

  #keepPending(): void {
    if (!this.#pending || this.#pending.through > this.#synced) return;
    if (this.#pending.through > (this.shelf.base?.through ?? -1))
      this.#checkpoints = [...this.#checkpoints, this.#pending].slice(-CHECKPOINTS_MAX);
    this.#pending = undefined;
    this.#cut();
  }

  /** What was not saved in time is lost with the process. */
  forgetPending(): void {
    this.#pending = undefined;
  }

  dropCheckpointsBeyond(number: RecordNumber): void {
    this.#checkpoints = this.#checkpoints.filter(({ through }) => through <= number);
  }

  /** Oldest first. */
  get checkpoints(): readonly SavedCheckpoint[] {
    return this.#checkpoints;
  }
}
