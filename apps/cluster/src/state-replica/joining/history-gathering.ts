/** Fetches a joined replica's history in the background (`gather-thread.ts`), and switches to the complete journal. */
import { statfsSync } from "node:fs";
import { setTimeout as pause } from "node:timers/promises";
import { Worker } from "node:worker_threads";
import { concernsGatherer, type MissingHistory, isSentForGatherer } from "@redoubt/protocol";
import type { AnyMessage, Component, ServerName } from "@redoubt/shared";
import { confidentialDigests, mergedContract } from "../../acceptance-test-server/acceptance-testing.ts";
import { tryOr } from "../../adapters/try-or.ts";
import { memoryBudgetOf } from "../../runtime/configuration/memory-budgets.ts";
import { type ComponentBasis, firstRegulator } from "../../server-base/component.ts";
import { readRetention, readScrubSettings } from "../replica-settings.ts";
import type { FromGatherer, GatherOrder, GatherResult, ToGatherer } from "./gather-thread.ts";
import { gatheringFolder, prepareFolder, removeFolder } from "./gathered-journal.ts";
import { handOver, type HandOverParts } from "./hand-over.ts";

/** One file, as the servers' programs are (bundle-servers.mjs). */
const PROGRAM = new URL("../../servers/gather-thread.cjs", import.meta.url);
const MEMORY_MEGABYTES = 1_024;
const POLL_MS = 1_000;
/** Replicas that join together are admitted within this time, and should get the CPU first. */
const HEAD_START_MS = 3_000;
const RETRY_MS = 10_000;
/** The thread leaves at most about this many records to the replica's own thread. */
const LAST_RECORDS_MAX = 1_000;
/** A replica fetches no history while its disk has less free space than this. @limit Administration */
const HISTORY_RESERVE_BYTES = 256 * 1024 * 1024;

export interface GatheringParts extends HandOverParts {
  readonly basis: ComponentBasis;
  readonly masters: () => readonly ServerName[];
}

const nameOf = (missing: MissingHistory | undefined): string => `${missing?.identity} ${missing?.through}`;

export class HistoryGathering {
  readonly #parts: GatheringParts;
  readonly #folder: string;
  readonly #closing = new AbortController();
  readonly #running: Promise<void>;
  #thread: Worker | undefined;
  #fetchedBytes = 0;
  /** How fast this process joined, for the estimates of later joins. */
  #join: Record<string, number> = {};
  #failures = 0;
  #hasWaited = false;

  constructor(parts: GatheringParts) {
    this.#parts = parts;
    this.#folder = gatheringFolder(parts.journalFolder);
    this.#running = this.#run();
  }

  get #missing(): MissingHistory | undefined {
    return this.#parts.replica().core.missingHistory;
  }

  get #hasSpace(): boolean {
    const disk = tryOr(() => statfsSync(this.#parts.journalFolder), undefined);
    return !disk || disk.bavail * disk.bsize >= HISTORY_RESERVE_BYTES;
  }

  get #isTemporary(): boolean {
    return this.#parts.basis.server.isTemporary;
  }

  get #mayRun(): boolean {
    return !this.#closing.signal.aborted && !this.#isTemporary && this.#hasSpace;
  }

  /** For health reports. */
  counters(): Record<string, number> {
    const through = this.#missing?.through;
    if (through === undefined) return { ...this.#join, lacksHistoryThrough: 0 };
    const progress = !this.#isTemporary && { historyFetchedBytes: this.#fetchedBytes };
    return { ...this.#join, lacksHistoryThrough: through, ...progress };
  }

  received(component: Component, server: ServerName, message: AnyMessage, frame: Uint8Array | undefined): void {
    // A copy, because the frame may be a view of the link's buffer.
    if (this.#thread && frame && concernsGatherer(message))
      this.tell({ kind: "frame", component, server, frame: new Uint8Array(frame) });
  }

  tell(message: ToGatherer): void {
    this.#thread?.postMessage(message);
  }

  async #run(): Promise<void> {
    const { signal } = this.#closing;
    for (let mayHaveFolder = true; !signal.aborted;) {
      const missing = this.#missing;
      let pauseMs = POLL_MS;
      try {
        if (!missing && mayHaveFolder) removeFolder(this.#folder);
        mayHaveFolder = missing !== undefined;
        if (missing && !this.#hasSpace) throw new Error("the disk has too little free space");
        if (missing && this.#parts.replica().core.mayGather && this.#mayRun) pauseMs = await this.#advance(missing);
      } catch (error) {
        this.#parts.basis.server.log.warn(
          { error: (error as Error).message },
          "the history could not be fetched; retrying",
        );
        pauseMs = RETRY_MS;
      }
      // Only an empty replica can come to lack history.
      if (!mayHaveFolder && !this.#missing && this.#parts.replica().core.appliedThrough > 0) return;
      await pause(pauseMs, undefined, { signal, ref: false }).catch(() => undefined);
    }
  }

  /** Resolves with the pause before the next step. */
  async #advance(missing: MissingHistory): Promise<number> {
    if (!this.#hasWaited) {
      this.#hasWaited = true;
      const { transfer, memory } = this.#parts.replica().core;
      if (transfer.gatheredInMs) this.#join = { joinedObjects: memory.objects, joinedInMs: transfer.gatheredInMs };
      return HEAD_START_MS;
    }
    const order = await this.#orderFor(missing);
    const result = await this.#runThread(order);
    if (!result) return POLL_MS;
    if (result.kind === "failed") {
      // A damaged store is rebuilt at the next start. Whatever fails twice is in the gathered journal.
      if (!result.isSound && ++this.#failures >= 2) this.#startOver();
      throw new Error(result.reason);
    }
    this.#failures = 0;
    const { applications } = this.#parts.basis;
    // With other confidential fields, the replica would have to rebuild the store on its own thread.
    const isCurrent = order.confidential.digest === confidentialDigests(applications.all).current;
    const isClose = (result.appended ?? Number.POSITIVE_INFINITY) <= LAST_RECORDS_MAX;
    if (isClose && isCurrent && this.#mayRun) await this.#switch(missing);
    return 0;
  }

  #startOver(): void {
    this.#failures = 0;
    this.#fetchedBytes = 0;
    removeFolder(this.#folder);
  }

  async #orderFor(missing: MissingHistory): Promise<GatherOrder> {
    const { server, settings, applications } = this.#parts.basis;
    const { journal } = this.#parts.replica();
    const { extent } = journal;
    await journal.sync();
    prepareFolder(this.#folder, missing);
    const given = server.environment.settings;
    const { transferBytesPerSecond } = readScrubSettings(given);
    return {
      folder: this.#folder,
      missing,
      extent,
      configuration: {
        self: server.environment.server,
        masters: this.#parts.masters(),
        trafficRegulator: firstRegulator(settings),
        ...(transferBytesPerSecond !== undefined && { transferBytesPerSecond }),
      },
      retention: readRetention(given),
      memoryBytes: memoryBudgetOf(given, "replicaMemoryMiB"),
      confidential: {
        contract: mergedContract(applications.all),
        digest: confidentialDigests(applications.all).current,
        memoryBytes: memoryBudgetOf(given, "leakCheckMemoryMiB"),
      },
    };
  }

  /** Undefined if it was stopped, because its work is no longer wanted or has to wait. */
  #runThread(order: GatherOrder): Promise<GatherResult | undefined> {
    const resourceLimits = { maxOldGenerationSizeMb: MEMORY_MEGABYTES, maxYoungGenerationSizeMb: 16 };
    const thread = new Worker(PROGRAM, { env: {}, execArgv: [], resourceLimits, workerData: order });
    this.#thread = thread;
    let result: GatherResult | undefined;
    const watch = setInterval(() => {
      if (!this.#mayRun || nameOf(this.#missing) !== nameOf(order.missing)) void thread.terminate();
    }, POLL_MS);
    thread.on("message", (message: FromGatherer) => {
      if (message.kind === "progress") this.#fetchedBytes = message.bytes;
      else if (message.kind === "send") {
        if (isSentForGatherer(message.message)) this.#parts.basis.server.send(message.to, message.message);
      } else {
        result = message;
        void thread.terminate();
      }
    });
    thread.on("error", (error) => {
      result ??= { kind: "failed", reason: error instanceof Error ? error.message : String(error), isSound: false };
    });
    return new Promise((resolve) => {
      thread.on("exit", () => {
        clearInterval(watch);
        this.#thread = undefined;
        resolve(result);
      });
    });
  }

  async #switch(missing: MissingHistory): Promise<void> {
    const pausedMs = await handOver(this.#parts, missing, () => nameOf(this.#missing) === nameOf(missing));
    if (!this.#missing) this.#parts.basis.server.log.info({ pausedMs }, "this replica holds all history");
  }

  async close(): Promise<void> {
    this.#closing.abort();
    await this.#thread?.terminate();
    await this.#running;
  }
}
