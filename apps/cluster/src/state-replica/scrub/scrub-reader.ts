/**
 * Reads a replica's journal for the scrub in the background. Each sweep has its own thread, which takes the core's
 * commands and reports its findings. No thread runs between sweeps.
 */
import { Worker } from "node:worker_threads";
import type { SweepEffect, SweepEvent, SweepOrder } from "@redoubt/protocol";
import type { Journal, JournalExtent } from "../../adapters/journal/index.ts";

/** One file, as the servers' programs are (bundle-servers.mjs). */
const PROGRAM = new URL("../../servers/scrub-thread.cjs", import.meta.url);
const MEMORY_MEGABYTES = 512;

export interface ThreadOrder {
  readonly order: Exclude<SweepOrder, { kind: "end" }>;
  /** The journal's current extent, at the beginning. */
  readonly extent?: JournalExtent;
}

export class ScrubReader {
  readonly #journal: Journal;
  readonly #onEvent: (sweep: number, news: SweepEvent) => void;
  readonly #program: URL;
  #thread: Worker | undefined;
  #sweep = 0;

  constructor(journal: Journal, onEvent: (sweep: number, news: SweepEvent) => void, program = PROGRAM) {
    this.#journal = journal;
    this.#onEvent = onEvent;
    this.#program = program;
  }

  order({ sweep, order }: SweepEffect): void {
    if (order.kind === "begin") this.#begin(sweep);
    if (sweep !== this.#sweep) return;
    if (order.kind === "end") {
      void this.close();
      return;
    }
    const message: ThreadOrder = order.kind === "begin" ? { order, extent: this.#journal.extent } : { order };
    this.#thread?.postMessage(message);
  }

  #begin(sweep: number): void {
    void this.close();
    this.#sweep = sweep;
    const resourceLimits = { maxOldGenerationSizeMb: MEMORY_MEGABYTES };
    const thread = new Worker(this.#program, { env: {}, execArgv: [], resourceLimits });
    this.#thread = thread;
    const failed = (reason: string): void => {
      if (this.#thread !== thread) return;
      this.#thread = undefined;
      this.#onEvent(sweep, { kind: "failed", reason });
    };
    thread.on("message", (news: SweepEvent) => {
      if (this.#thread === thread) this.#onEvent(sweep, news);
    });
    thread.on("error", (error) => failed(error instanceof Error ? error.message : String(error)));
    thread.on("exit", () => failed("the scrub thread exited"));
  }

  async close(): Promise<void> {
    const thread = this.#thread;
    this.#thread = undefined;
    await thread?.terminate();
  }
}
