/** Performs the core's work on snapshot files, and drops the journal's segments from before the horizon. */
import { fileOfSnapshot, isReplacedFile } from "@redoubt/shared";
import { join } from "node:path";
import { Worker } from "node:worker_threads";
import {
  BUILD_PASSES,
  type BuildPlan,
  type BuildResult,
  type Hasher,
  type JournalBase,
  manifestRangeOf,
  openManifest,
  type SnapshotEffect,
  type SnapshotInput,
  type StateReplica,
} from "@redoubt/protocol";
import type { Logger } from "pino";
import { DROPPED_SUFFIX, type Journal, JournalDamagedError, SnapshotFolder } from "../../adapters/journal/index.ts";
import { removeStore, SCRATCH_FOLDER, STORE_FOLDER } from "../../adapters/store/store-folder.ts";
import type { ReplayBase } from "../../runtime/driver.ts";
import type { SuppliedSnapshots } from "./supplied-snapshots.ts";
import type { BuildMessage, BuildOrder } from "./snapshot-thread.ts";

/** One file, as the servers' programs are (bundle-servers.mjs). */
const PROGRAM = new URL("../../servers/snapshot-thread.cjs", import.meta.url);
/** A ceiling. Only the lists of parts grow with the data, by about 1 % of its size. */
const MEMORY_MEGABYTES = 1_024;
/** A fetched snapshot is synced in steps of this size. One large sync would stall the journals on the same disk. */
const SYNC_BYTES = 16 * 1024 * 1024;
const DONE = new Uint8Array();

export interface HistoryParts {
  readonly journal: Journal;
  readonly hasher: Hasher;
  readonly log: Logger;
  readonly input: (input: SnapshotInput) => void;
  /** Reads wait for it, or a snapshot that is being loaded would pile up in memory. */
  readonly storeBacklog: () => Promise<void> | undefined;
  /** Absent where no snapshots are written for other replicas. */
  readonly supplied?: SuppliedSnapshots;
  /** The thread's program, if it is not beside this server's. */
  readonly program?: URL;
}

const reasonOf = (error: unknown): string => (error instanceof Error ? error.message : String(error));

export class ReplicaHistory {
  readonly #parts: HistoryParts;
  readonly #recordsAtStart: number;
  /** Work on files that has not ended. */
  readonly #working = new Set<Promise<unknown>>();
  #base: JournalBase | undefined;
  #thread: Worker | undefined;
  /** In bytes of the history and the previous snapshot, which the new one replaces. */
  #progress: { done: number; readonly total: number } | undefined;
  #unarchived = 0;
  #hasFailed = false;
  /** False from the failure to remove old history until the next success, such as at a restart. */
  hasDropped = true;
  #markSlot = 0;
  /** Of the last snapshot that was begun. */
  #snapshotSlot = 0;
  /** Of a snapshot that is coming from other replicas. */
  #fetched = { slot: 0, bytes: 0 };

  constructor(parts: HistoryParts) {
    this.#parts = parts;
    this.#recordsAtStart = parts.journal.records;
  }

  get #folder(): SnapshotFolder {
    return new SnapshotFolder(this.#parts.journal.directory);
  }

  get #scratch(): string {
    return join(this.#parts.journal.directory, STORE_FOLDER, SCRATCH_FOLDER);
  }

  /** Throws JournalDamagedError if records are missing that no snapshot replaces. */
  async open(): Promise<ReplayBase | undefined> {
    this.#removeScratch();
    const base = (await this.#folder.readBase()) as JournalBase | undefined;
    const { firstRecord, records } = this.#parts.journal.statistics;
    if (firstRecord > (base?.from ?? 0))
      throw new JournalDamagedError("the first segment", 0, "the beginning of the journal is missing");
    if (base && records < base.through)
      throw new JournalDamagedError("the last segment", 0, "the journal ends before its snapshot");
    this.#base = base;
    return (
      base && {
        from: base.from,
        through: base.through,
        bytes: base.horizon.bytes,
        inputs: (skip) => this.#startInputs(base, skip),
      }
    );
  }

  async *#startInputs(base: JournalBase, hasCheckpoint: boolean): AsyncGenerator<SnapshotInput> {
    const { horizon } = base;
    const { offset, length } = manifestRangeOf(horizon);
    const manifest = await this.#folder.read(fileOfSnapshot(horizon), offset, length);
    yield { kind: "based", base, manifest };
    const parts = hasCheckpoint ? [] : (openManifest(this.#parts.hasher, horizon, manifest)?.parts ?? []);
    for (const [index, part] of parts.entries())
      yield {
        kind: "basePart",
        index,
        bytes: await this.#folder.read(fileOfSnapshot(horizon), part.offset, part.length),
      };
  }

  perform(effect: Exclude<SnapshotEffect, { readonly kind: "snapshotLoaded" }>): void {
    if (effect.kind === "buildSnapshot") {
      this.#build(effect.plan);
      return;
    }
    const work: Promise<unknown> = this.#perform(effect).finally(() => this.#working.delete(work));
    this.#working.add(work);
  }

  async #perform(
    effect: Exclude<SnapshotEffect, { readonly kind: "snapshotLoaded" | "buildSnapshot" }>,
  ): Promise<void> {
    const { supplied, input, log } = this.#parts;
    const warn = (message: string) => (error: unknown) => void log.warn({ error: reasonOf(error) }, message);
    if (effect.kind === "dropHistory")
      await this.#drop(effect.base).catch((error) => this.#failed(error, "old history could not be removed"));
    else if (effect.kind === "dropSnapshot")
      await this.#remove(effect.slot).catch(warn("a snapshot could not be removed"));
    else if (effect.kind === "writeView") {
      const startedAt = performance.now();
      const snapshot = await supplied
        ?.write(effect.plan)
        .catch(warn("a snapshot for a new replica could not be written"));
      if (snapshot)
        log.info({ ...snapshot, ms: Math.round(performance.now() - startedAt) }, "wrote a snapshot for a new replica");
      input({ kind: "viewWritten", slot: effect.plan.slot, snapshot });
    } else {
      const bytes = await this.#useFile(effect).catch((error) =>
        this.#failed(error, "a snapshot could not be written"),
      );
      input({ kind: "snapshotDone", token: effect.token, bytes });
    }
  }

  /** Resolves when the work on files that has begun so far has ended. */
  async whenIdle(): Promise<void> {
    await Promise.all(this.#working);
  }

  async #remove(slot: number): Promise<void> {
    const { supplied } = this.#parts;
    if (supplied?.folderOf(slot)) await supplied.drop(slot);
    else if (slot !== this.#base?.horizon.slot) await this.#folder.remove(slot);
  }

  /** Call after every step. A segment ends at each mark, so that a horizon there drops every older record. */
  stepped({ newestMark }: StateReplica): void {
    if (!newestMark || newestMark.slot === this.#markSlot) return;
    this.#markSlot = newestMark.slot;
    if (newestMark.through > this.#recordsAtStart) this.#parts.journal.endSegment();
  }

  #failed(error: unknown, message: string): undefined {
    this.#hasFailed = true;
    this.#parts.log.warn({ error: reasonOf(error) }, message);
  }

  async #useFile(effect: Extract<SnapshotEffect, { readonly token: number }>): Promise<Uint8Array | undefined> {
    if (effect.kind === "readSnapshot") {
      const { slot, offset, length } = effect;
      await this.#parts.storeBacklog();
      return (this.#parts.supplied?.folderOf(slot) ?? this.#folder).read(slot, offset, length);
    }
    if (effect.kind === "writeSnapshot") {
      const { slot, offset, bytes } = effect;
      await this.#folder.write(slot, offset, bytes);
      if ((offset % SYNC_BYTES) + bytes.length >= SYNC_BYTES) await this.#folder.sync(slot);
      this.#fetched = { slot, bytes: bytes.length + (slot === this.#fetched.slot ? this.#fetched.bytes : 0) };
    } else {
      await this.#parts.journal.sync();
      await this.#folder.commit(effect.base);
      this.#base = effect.base;
      this.#fetched = { slot: 0, bytes: 0 };
    }
    return DONE;
  }

  async #drop({ from, horizon }: JournalBase): Promise<void> {
    this.hasDropped = false;
    await this.#parts.journal.cutBefore(from, horizon.archives && DROPPED_SUFFIX);
    await this.#folder.removeSnapshots((file) => isReplacedFile(file, horizon));
    if (!horizon.archives) await this.#folder.removeDropped();
    this.#unarchived = (await this.#folder.dropped()).length;
    this.#hasFailed = false;
    this.hasDropped = true;
    this.#parts.log.info({ slot: horizon.slot, firstRecord: from }, "the journal continues from a snapshot");
  }

  #removeScratch(): void {
    try {
      removeStore(this.#scratch);
    } catch (error) {
      this.#parts.log.warn({ error: reasonOf(error) }, "a snapshot's scratch files could not be removed");
    }
  }

  #build(plan: BuildPlan): void {
    const { journal } = this.#parts;
    const bytesBetween = (first: number, next: number): number => journal.bytesFrom(first) - journal.bytesFrom(next);
    const progress = {
      done: 0,
      total: (plan.snapshot?.bytes ?? 0) + bytesBetween(this.#base?.from ?? 0, plan.through),
    };
    this.#progress = progress;
    this.#snapshotSlot = plan.slot;
    const workerData: BuildOrder = { plan, extent: journal.extent, scratch: this.#scratch };
    const resourceLimits = { maxOldGenerationSizeMb: MEMORY_MEGABYTES, maxYoungGenerationSizeMb: 8 };
    const thread = new Worker(this.#parts.program ?? PROGRAM, { env: {}, execArgv: [], resourceLimits, workerData });
    this.#thread = thread;
    let result: BuildResult = { kind: "failed", reason: "the snapshot thread exited" };
    thread.on("message", (message: BuildMessage) => {
      if (message.kind === "snapshotRead") progress.done += message.bytes / BUILD_PASSES.snapshot;
      else if (message.kind === "recordsRead")
        progress.done += bytesBetween(message.first, message.next) / BUILD_PASSES.journal;
      else result = message;
    });
    thread.on("error", (error) => {
      result = { kind: "failed", reason: reasonOf(error) };
    });
    thread.on("exit", () => {
      this.#progress = undefined;
      this.#removeScratch();
      if (this.#thread !== thread) return;
      this.#thread = undefined;
      if (result.kind !== "built")
        this.#failed(result.kind === "failed" ? result.reason : "corrupt data", "a snapshot could not be written");
      this.#parts.input({ kind: "snapshotBuilt", result });
    });
  }

  /** For health reports. The manager measures history by them. */
  counters({ newestMark }: StateReplica): Record<string, number> {
    const { journal } = this.#parts;
    const base = this.#base;
    const { done = 0, total = 0 } = this.#progress ?? {};
    // The node agent removes them, so they are counted again for the next report.
    if (this.#unarchived > 0)
      void this.#folder.dropped().then(
        ({ length }) => {
          this.#unarchived = length;
        },
        () => undefined,
      );
    return {
      horizonSlot: base && !base.horizon.isJoin ? base.horizon.slot : 0,
      historyBytes: journal.bytesFrom(base?.from ?? 0),
      markSlot: newestMark?.slot ?? base?.horizon.slot ?? 0,
      bytesSinceMark: journal.bytesFrom(newestMark?.through ?? base?.through ?? 0),
      snapshotBytes: base?.horizon.bytes ?? 0,
      snapshotFetchedBytes: this.#fetched.bytes,
      snapshotSlot: this.#snapshotSlot,
      snapshotDoneBytes: Math.min(total, Math.round(done)),
      snapshotTotalBytes: total,
      snapshotFailed: this.#hasFailed ? 1 : 0,
      unarchivedSegments: this.#unarchived,
    };
  }

  async close(): Promise<void> {
    const thread = this.#thread;
    this.#thread = undefined;
    await thread?.terminate();
    await this.#parts.supplied?.close();
    await this.whenIdle();
  }
}
