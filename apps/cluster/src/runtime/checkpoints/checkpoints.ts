/**
 * Schedules, writes and restores a core's checkpoints, together with the state kept alongside the core.
 *
 * A checkpoint is taken when the journal has grown by 1/32 (or a fraction that the owner sets), after 500 to 100 000
 * records or 256 MiB, and at a clean stop. One is written at a time, while the core keeps running. Both replay after a
 * crash and the cost of checkpoints thus stay a fraction of the total. A failed checkpoint is harmless: the next start
 * replays more.
 *
 * A core with a store keeps its checkpoint there, and also takes one whenever enough rows have changed.
 */
import type { Checkpoint, CheckpointedCore } from "@redoubt/protocol";
import type { Journal } from "../../adapters/journal/index.ts";
import type { DiskStore } from "../../adapters/store/disk-store.ts";
import { commitCheckpoint, committedCheckpoint } from "./stored-checkpoints.ts";

export const CHECKPOINT_RECORDS = 100_000;
const CHECKPOINT_BYTES = 256 * 1024 * 1024;
/** With a store, a checkpoint writes only what has changed. */
const STORED_CHECKPOINT_BYTES = 32 * 1024 * 1024;
/** This many records replay in a fraction of a second, even in a cold process. */
const CHECKPOINT_RECORDS_FIRST = 500;
/** In a cold process, replaying a record costs ten times as much as writing its share of a checkpoint. */
const GROWTH_SHARE = 32;
/** A large checkpoint lengthens the interval, and so the replay after a crash, by at most this factor. */
const LARGE_FACTOR_MAX = 4;
/** If the core has no checkpoint to give, it is asked again after this many records. */
const AGAIN_RECORDS = 500;
/** At a stop, fewer records than this are replayed faster than a checkpoint file is written. */
const STOP_RECORDS_MIN = 256;
/** At this {@link DiskStore.load}, the links are paused until the running commit has ended. */
const PRESSURE_LOAD = 2;
/** At this load, rows are written even without a checkpoint. A crash before the next one then costs a rebuild. */
const SPILL_LOAD = 4;

/** State kept alongside a core and derived only from its records, such as an index. */
export interface Companion {
  /** Called for every record, on replay and on append. */
  recorded(record: unknown): void;
  /**
   * The input of {@link restore}, covering all records so far. It may be generated incrementally while more records
   * arrive, provided that replaying those records after a restore is harmless.
   */
  save(): Iterable<Uint8Array>;
  restore(parts: readonly Uint8Array[]): void;
}

/** Gets the bytes that a starting server has yet to read. */
export type OnReplayed = (leftBytes: number) => void;

/** What a store is rebuilt from if the journal's beginning is truncated. */
export interface StoreBase {
  /** Called at the start. Fills an empty store, and returns the core's checkpoint for those rows. */
  load(isStoreEmpty: boolean, onProgress?: OnReplayed): Promise<Checkpoint | undefined>;
  /** True while it waits for a commit. */
  readonly isDue: boolean;
  /** Called with the core's checkpoint after each commit, before the next one begins. */
  committed(checkpoint: Checkpoint): void;
}

export interface CheckpointOptions {
  /** Identifies the state and its format; checkpoints of other owners are ignored. */
  readonly owner: string;
  /** The usual interval in records; it is shorter while the journal is short. */
  readonly everyRecords?: number;
  /** The minimum interval in records, unless {@link CHECKPOINT_BYTES} is reached; default 500. */
  readonly fewestRecords?: number;
  /** A checkpoint is taken when the journal has grown by 1/growthShare; default 32. */
  readonly growthShare?: number;
  /** After a large checkpoint, the interval is at least its size divided by this, up to four times `everyRecords`. */
  readonly bytesPerRecord?: number;
  readonly companion?: Companion;
  /** Holds the rows of the core and its companion. */
  readonly store?: DiskStore;
  readonly storeBase?: StoreBase;
  /** When this count changes, the core has dropped data: the segment ends and a checkpoint is taken at once. */
  readonly erasures?: () => number;
  /** Called once that checkpoint has been written. */
  readonly onErased?: (erasures: number) => void;
  readonly onFailure?: (error: Error) => void;
  readonly onSaved?: (saved: { readonly through: number; readonly bytes: number; readonly ms: number }) => void;
}

export class Checkpoints {
  readonly #core: Pick<CheckpointedCore<never, never>, "checkpoint">;
  readonly #journal: Journal;
  readonly #options: CheckpointOptions;
  #last = 0;
  #lastBytes = 0;
  #erasures = 0;
  /** The record count, and the bytes appended in this run, at which the next checkpoint is due. */
  #dueAt = Number.POSITIVE_INFINITY;
  #dueAtBytes = Number.POSITIVE_INFINITY;
  #saving: Promise<void> | undefined;
  /** The store has rows but no checkpoint. */
  #hasSpilled = false;

  constructor(core: Pick<CheckpointedCore<never, never>, "checkpoint">, journal: Journal, options: CheckpointOptions) {
    this.#core = core;
    this.#journal = journal;
    this.#options = options;
  }

  /** Returns the newest valid checkpoint if it reaches beyond `after`, and restores the companion from it. */
  async load(after = -1, onProgress?: OnReplayed): Promise<Checkpoint | undefined> {
    const { owner, companion, store, storeBase } = this.#options;
    const found = await (store
      ? committedCheckpoint(store, this.#journal, owner)
      : this.#journal.loadCheckpoint(owner));
    const [head, ...parts] = found?.parts ?? [];
    if (found === undefined || head === undefined || found.through <= after) {
      await store?.clear();
      const rebuilt = await storeBase?.load(true, onProgress);
      this.#hasSpilled = rebuilt !== undefined;
      return rebuilt;
    }
    await storeBase?.load(false);
    const coreParts = Buffer.from(head).readUInt32LE(0);
    companion?.restore(parts.slice(coreParts));
    this.#last = found.through;
    return { through: found.through, parts: parts.slice(0, coreParts) };
  }

  /** Call between the steps of a replay. If the core gives a checkpoint then, an interrupted rebuild resumes from it. */
  async replayed(): Promise<void> {
    const { store } = this.#options;
    if (!store || store.load < 1) return;
    const checkpoint = this.#core.checkpoint();
    if (checkpoint) await this.#save(checkpoint);
    else if (this.#hasSpilled || store.load >= SPILL_LOAD) await this.#spill(store);
  }

  #spill(store: DiskStore): Promise<void> {
    this.#hasSpilled = true;
    return store.commit().catch((error: Error) => this.#options.onFailure?.(error));
  }

  /** The running commit, if rows are changing faster than the store writes them. */
  get backlog(): Promise<void> | undefined {
    return (this.#options.store?.load ?? 0) >= PRESSURE_LOAD ? this.#saving : undefined;
  }

  /** Call once the core has started. */
  begin(): void {
    this.#dueAt = this.#dueAfter(this.#last);
    this.#dueAtBytes = this.#everyBytes;
  }

  /** To be called between steps. */
  makeIfDue(): void {
    const { store, onErased } = this.#options;
    if (this.#saving !== undefined || this.#dueAt === Number.POSITIVE_INFINITY || store?.isWritable === false) return;
    const { records, appendedBytes } = this.#journal;
    const erasures = this.#options.erasures?.() ?? 0;
    const hasErased = erasures !== this.#erasures;
    const isStoreDue = store !== undefined && (store.load >= 1 || this.#hasSpilled || this.#options.storeBase?.isDue);
    if (!hasErased && !isStoreDue && records < this.#dueAt && appendedBytes < this.#dueAtBytes) return;
    if (hasErased && !store) this.#journal.endSegment();
    this.#dueAtBytes = appendedBytes + this.#everyBytes;
    const made = this.#make(hasErased ? () => onErased?.(erasures) : undefined);
    if (made || !store) this.#erasures = erasures;
    this.#dueAt = made ? this.#dueAfter(records) : records + AGAIN_RECORDS;
    const saving =
      made ?? (store && store.load >= (this.#hasSpilled ? 1 : SPILL_LOAD) ? this.#spill(store) : undefined);
    this.#saving = saving?.finally(() => {
      this.#saving = undefined;
    });
  }

  get #everyBytes(): number {
    return this.#options.store ? STORED_CHECKPOINT_BYTES : CHECKPOINT_BYTES;
  }

  #dueAfter(records: number): number {
    const { everyRecords = CHECKPOINT_RECORDS, growthShare = GROWTH_SHARE } = this.#options;
    const { fewestRecords = CHECKPOINT_RECORDS_FIRST } = this.#options;
    const forSize = this.#lastBytes / (this.#options.bytesPerRecord ?? Number.POSITIVE_INFINITY);
    const usual = Math.min(everyRecords, Math.max(fewestRecords, records / growthShare));
    return records + Math.floor(Math.max(usual, Math.min(forSize, LARGE_FACTOR_MAX * everyRecords)));
  }

  /** Takes the final checkpoint at a clean stop. Call between steps. */
  async end(): Promise<void> {
    await this.#saving;
    const fewest = this.#options.store ? 1 : STOP_RECORDS_MIN;
    if (this.#dueAt === Number.POSITIVE_INFINITY || this.#journal.records - this.#last < fewest) return;
    await this.#make();
  }

  #make(onWritten?: () => void): Promise<void> | undefined {
    const checkpoint = this.#core.checkpoint();
    // The companion has seen every record, so it is consistent only with a checkpoint that covers them all.
    return checkpoint?.through === this.#journal.records ? this.#save(checkpoint, onWritten) : undefined;
  }

  #save(checkpoint: Checkpoint, onWritten?: () => void): Promise<void> {
    const { owner, companion, store, onFailure, onSaved } = this.#options;
    const startedAt = performance.now();
    const { through } = checkpoint;
    const source = partsOf(checkpoint, companion?.save() ?? []);
    let bytes = 0;
    const parts = (function* () {
      for (const part of source) {
        bytes += part.length;
        yield part;
      }
    })();
    this.#hasSpilled = false;
    const saving = store
      ? commitCheckpoint(store, this.#journal, owner, { through, parts: [...parts] })
      : this.#journal.saveCheckpoint(owner, { through, parts });
    return saving.then(
      () => {
        this.#last = through;
        this.#lastBytes = bytes;
        if (this.#dueAt !== Number.POSITIVE_INFINITY) this.#dueAt = this.#dueAfter(through);
        this.#options.storeBase?.committed(checkpoint);
        onWritten?.();
        onSaved?.({ through, bytes, ms: performance.now() - startedAt });
      },
      (error: Error) => onFailure?.(error),
    );
  }
}

/** Saves a checkpoint that was created elsewhere, for the next start. */
export const keepCheckpoint = (journal: Journal, owner: string, checkpoint: Checkpoint): Promise<unknown> =>
  journal.saveCheckpoint(owner, { through: checkpoint.through, parts: partsOf(checkpoint, []) });

/** The layout: the number of the core's parts, those parts, and then the companion's. */
function* partsOf(checkpoint: Checkpoint, companion: Iterable<Uint8Array>): Generator<Uint8Array> {
  const head = Buffer.alloc(4);
  head.writeUInt32LE(checkpoint.parts.length, 0);
  yield head;
  yield* checkpoint.parts;
  yield* companion;
}
