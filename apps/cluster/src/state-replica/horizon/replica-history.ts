/** Performs the core's work on snapshot files, and drops the journal's segments from before the horizon. */
import { Worker } from "node:worker_threads";
import {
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
import type { ReplayBase } from "../../runtime/driver.ts";
import type { BuildOrder } from "./snapshot-thread.ts";

/** One file, as the servers' programs are (bundle-servers.mjs). */
const PROGRAM = new URL("../../servers/snapshot-thread.cjs", import.meta.url);
/** Writing a snapshot takes about 400 bytes for each object. */
const MEMORY_MEGABYTES = 4_096;
const DONE = new Uint8Array();

export interface HistoryParts {
  readonly journal: Journal;
  readonly hasher: Hasher;
  readonly log: Logger;
  readonly input: (input: SnapshotInput) => void;
}

const reasonOf = (error: unknown): string => (error instanceof Error ? error.message : String(error));

export class ReplicaHistory {
  readonly #parts: HistoryParts;
  readonly #folder: SnapshotFolder;
  readonly #recordsAtStart: number;
  #base: JournalBase | undefined;
  #thread: Worker | undefined;
  #unarchived = 0;
  #hasFailed = false;
  #markSlot = 0;

  constructor(parts: HistoryParts) {
    this.#parts = parts;
    this.#recordsAtStart = parts.journal.records;
    this.#folder = new SnapshotFolder(parts.journal.extent.directory);
  }

  /** Throws JournalDamagedError if records are missing that no snapshot replaces. */
  async open(): Promise<ReplayBase | undefined> {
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
    const manifest = await this.#folder.read(horizon.slot, offset, length);
    yield { kind: "based", base, manifest };
    const parts = hasCheckpoint ? [] : (openManifest(this.#parts.hasher, horizon, manifest)?.parts ?? []);
    for (const [index, part] of parts.entries())
      yield { kind: "basePart", index, bytes: await this.#folder.read(horizon.slot, part.offset, part.length) };
  }

  perform(effect: Exclude<SnapshotEffect, { readonly kind: "snapshotLoaded" }>): void {
    if (effect.kind === "buildSnapshot") this.#build(effect.plan);
    else if (effect.kind === "dropHistory")
      this.#drop(effect.base).catch((error) => this.#failed(error, "old history could not be removed"));
    else
      void this.#useFile(effect)
        .catch((error) => this.#failed(error, "a snapshot could not be written"))
        .then((bytes) => this.#parts.input({ kind: "snapshotDone", token: effect.token, bytes }));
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
    if (effect.kind === "readSnapshot") return this.#folder.read(effect.slot, effect.offset, effect.length);
    if (effect.kind === "writeSnapshot") await this.#folder.write(effect.slot, effect.offset, effect.bytes);
    else {
      await this.#parts.journal.sync();
      await this.#folder.commit(effect.base);
      this.#base = effect.base;
    }
    return DONE;
  }

  async #drop({ from, through, horizon }: JournalBase): Promise<void> {
    await this.#parts.journal.cutBefore(from, horizon.archives && DROPPED_SUFFIX);
    await this.#parts.journal.removeCheckpoints(through);
    await this.#folder.removeSnapshotsBefore(horizon.slot);
    if (!horizon.archives) await this.#folder.removeDropped();
    this.#unarchived = (await this.#folder.dropped()).length;
    this.#hasFailed = false;
    this.#parts.log.info({ slot: horizon.slot, firstRecord: from }, "the journal continues from a snapshot");
  }

  #build(plan: BuildPlan): void {
    const workerData: BuildOrder = { plan, extent: this.#parts.journal.extent };
    const resourceLimits = { maxOldGenerationSizeMb: MEMORY_MEGABYTES, maxYoungGenerationSizeMb: 8 };
    const thread = new Worker(PROGRAM, { env: {}, execArgv: [], resourceLimits, workerData });
    this.#thread = thread;
    let result: BuildResult = { kind: "failed", reason: "the snapshot thread exited" };
    thread.on("message", (message: BuildResult) => {
      result = message;
    });
    thread.on("error", (error) => {
      result = { kind: "failed", reason: reasonOf(error) };
    });
    thread.on("exit", () => {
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
    // The node agent removes them, so they are counted again for the next report.
    if (this.#unarchived > 0)
      void this.#folder.dropped().then(
        ({ length }) => {
          this.#unarchived = length;
        },
        () => undefined,
      );
    return {
      horizonSlot: base?.horizon.slot ?? 0,
      historyBytes: journal.bytesFrom(base?.from ?? 0),
      markSlot: newestMark?.slot ?? base?.horizon.slot ?? 0,
      bytesSinceMark: journal.bytesFrom(newestMark?.through ?? base?.through ?? 0),
      snapshotBytes: base?.horizon.bytes ?? 0,
      snapshotFailed: this.#hasFailed ? 1 : 0,
      unarchivedSegments: this.#unarchived,
    };
  }

  async close(): Promise<void> {
    const thread = this.#thread;
    this.#thread = undefined;
    await thread?.terminate();
  }
}
