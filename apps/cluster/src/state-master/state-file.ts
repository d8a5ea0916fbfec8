/**
 * A master's checkpoint file, which holds a checkpoint and all of its rows. The journal is truncated only behind this
 * file, so the two can always rebuild the store. The file is also what a peer gets as a snapshot.
 */
import {
  type Checkpoint,
  hasAllBlocks,
  importRows,
  outlineOf,
  RowExport,
  type SnapshotParts,
  StoreDamagedError,
} from "@redoubt/protocol";
import type { Logger } from "pino";
import { CheckpointDamagedError, type Journal } from "../adapters/journal/index.ts";
import type { DiskStore } from "../adapters/store/disk-store.ts";
import type { OnReplayed, StoreBase } from "../runtime/checkpoints/checkpoints.ts";

/** Identifies a master's checkpoint state and the core's format. Increment the number when the format changes. */
export const CHECKPOINT_OWNER = "state-master 2";
/** Up to data format 15. The core converts such a checkpoint, and the first commit replaces its file. */
const FORMER_OWNER = "state-master 1";
/** The file is replaced when the journal behind it has reached this share of its size, and at least one segment. */
const JOURNAL_SHARE = 0.75;
const JOURNAL_BYTES_MIN = 8 * 1024 * 1024;
const RETRY_MS = 30_000;
/** A peer that needs a snapshot asks for it many times within this time. */
const FRESH_MS = 10_000;

export class StateFile implements StoreBase {
  readonly #journal: Journal;
  readonly #store: DiskStore;
  readonly #log: Logger;
  readonly #onWritten: (through: number) => void;
  readonly #swept = new Set<string>();
  #file = { through: 0, bytes: 0 };
  #isWanted = false;
  #writing: Promise<void> | undefined;
  #retryAt = 0;
  /** The file that was last written on request. */
  #fresh: { readonly until: number; readonly open: () => SnapshotParts | undefined } | undefined;
  #isClosed = false;

  constructor(journal: Journal, store: DiskStore, log: Logger, onWritten: (through: number) => void) {
    this.#journal = journal;
    this.#store = store;
    this.#log = log;
    this.#onWritten = onWritten;
  }

  async load(isStoreEmpty: boolean, onProgress?: OnReplayed): Promise<Checkpoint | undefined> {
    for await (const { through, bytes, parts } of this.#journal.checkpoints(CHECKPOINT_OWNER)) {
      try {
        const totalBytes = bytes + this.#journal.bytesFrom(through);
        const onRead = (readBytes: number): void => onProgress?.(totalBytes - readBytes);
        const checkpoint = isStoreEmpty ? { through, parts: await this.#import(parts, onRead) } : undefined;
        this.#file = { through, bytes };
        return checkpoint;
      } catch (error) {
        if (!(error instanceof CheckpointDamagedError)) throw error;
        this.#log.error({ through }, "the checkpoint file is damaged");
        await this.#store.clear();
      }
    }
    const former = isStoreEmpty ? await this.#journal.loadCheckpoint(FORMER_OWNER) : undefined;
    this.#isWanted = former !== undefined || this.#journal.statistics.firstRecord > 0;
    return former && { through: former.through, parts: former.parts.slice(1) };
  }

  async #import(parts: AsyncIterable<Uint8Array>, onRead: (bytes: number) => void): Promise<Uint8Array[]> {
    this.#log.warn("rebuilding the store from the checkpoint file");
    const checkpoint: Uint8Array[] = [];
    let readBytes = 0;
    for await (const part of parts) {
      onRead(readBytes);
      readBytes += part.length;
      if (hasAllBlocks(checkpoint)) importRows(this.#store, outlineOf(checkpoint).prefix, part);
      else checkpoint.push(part);
      if (this.#store.load >= 1) await this.#store.commit();
    }
    return checkpoint;
  }

  /** See `MasterStorage.snapshot`. */
  snapshot(): SnapshotParts | undefined {
    const parts = this.#fresh && performance.now() < this.#fresh.until ? this.#fresh.open() : undefined;
    this.#fresh = undefined;
    if (!parts) this.#isWanted = true;
    return parts;
  }

  get isDue(): boolean {
    return this.#isWanted && this.#mayWrite;
  }

  get #mayWrite(): boolean {
    return !this.#writing && !this.#isClosed && performance.now() >= this.#retryAt;
  }

  committed(checkpoint: Checkpoint): void {
    if (!this.#mayWrite) return;
    const { through, bytes } = this.#file;
    this.#sweep(outlineOf(checkpoint.parts).obsolete).catch((error) =>
      this.#failed(error, "old rows were not deleted"),
    );
    if (!this.#isWanted && this.#journal.bytesFrom(through) < Math.max(JOURNAL_BYTES_MIN, bytes * JOURNAL_SHARE))
      return;
    this.#writing = this.#write(checkpoint)
      .catch((error) => {
        this.#retryAt = performance.now() + RETRY_MS;
        this.#failed(error, "the checkpoint file could not be written");
      })
      .finally(() => {
        this.#writing = undefined;
      });
  }

  #failed(error: Error, message: string): void {
    if (error instanceof StoreDamagedError) this.#store.damaged(error.message);
    else if (!this.#isClosed) this.#log.warn({ error: error.message }, message);
  }

  async #write({ through, parts }: Checkpoint): Promise<void> {
    // A file that was begun before a peer asked may end before the entries that the peer has received since.
    const [startedAt, wasWanted] = [performance.now(), this.#isWanted];
    const outline = outlineOf(parts);
    const pages = this.#store.scan(outline.prefix)[Symbol.asyncIterator]();
    const first = await pages.next();
    const isClosed = () => this.#isClosed;
    async function* allParts() {
      const rows = new RowExport(outline);
      yield* parts;
      for (let page = first; !page.done; page = await pages.next()) {
        if (isClosed()) throw new Error("the server is stopping");
        yield* rows.add(page.value);
      }
      yield rows.end();
    }
    this.#fresh = undefined;
    const { bytes, open } = await this.#journal
      .saveCheckpoint(CHECKPOINT_OWNER, { through, parts: allParts() })
      .finally(() => pages.return?.());
    this.#file = { through, bytes };
    await this.#journal.removeCheckpoints(through - 1);
    if (wasWanted) {
      this.#isWanted = false;
      this.#fresh = { until: performance.now() + FRESH_MS, open };
    }
    this.#log.info({ through, bytes, ms: performance.now() - startedAt }, "checkpoint file");
    this.#onWritten(through);
  }

  async #sweep(obsolete: readonly string[]): Promise<void> {
    const prefixes = obsolete.filter((prefix) => !this.#swept.has(prefix));
    for (const prefix of prefixes) this.#swept.add(prefix);
    let deleted = 0;
    for (const prefix of prefixes) for await (const bytes of this.#store.sweep(prefix, () => true)) deleted += bytes;
    if (deleted > 0 && !this.#isClosed) await this.#store.erase();
  }

  /** Abandons a file that is being written. */
  async close(): Promise<void> {
    this.#isClosed = true;
    await this.#writing;
  }
}
