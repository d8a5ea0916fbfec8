/** Truncates a regulator's journal behind its checkpoints, and removes from the disk what its core has erased. */
import type { TrafficRegulator } from "@redoubt/protocol";
import type { Logger } from "pino";
import type { Journal } from "../adapters/journal/index.ts";
import { JournalCutter } from "../runtime/checkpoints/journal-cutter.ts";

const RETRY_MS = 5_000;

export class LogUpkeep {
  /** The regulator's confirmation: its files hold no reply that the erasures up to this number removed. */
  lastErasure = 0;
  readonly #core: Pick<TrafficRegulator, "erasures" | "lastErasure">;
  readonly #journal: Journal;
  readonly #log: Logger;
  readonly #cutter: JournalCutter;
  #retries = 0;
  /** Set between a checkpoint that follows an erasure and its report to {@link saved}. */
  #erased: number | undefined;

  constructor(core: Pick<TrafficRegulator, "erasures" | "lastErasure">, journal: Journal, log: Logger) {
    this.#core = core;
    this.#journal = journal;
    this.#log = log;
    this.#cutter = new JournalCutter(journal, log);
    // Checkpoints hold the whole state, so records before the older one are never read again.
    this.#cutter.allow(Number.MAX_SAFE_INTEGER);
  }

  /** A change asks for a checkpoint. A start asks for one too, because the last process may not have finished. */
  get erasures(): number {
    return this.#core.erasures + this.#core.lastErasure + this.#retries;
  }

  /** Call when a checkpoint has been written that was taken at this count of {@link erasures}. */
  erased(erasures: number): void {
    this.#erased = erasures === this.erasures ? this.#core.lastErasure : undefined;
  }

  saved(through: number): void {
    this.#cutter.saved(through);
    const number = this.#erased;
    this.#erased = undefined;
    if (number === undefined) return;
    this.#purge(through, number).catch((error: Error) => {
      this.#log.warn({ error: error.message }, "erased requests could not be removed from the journal");
      setTimeout(() => this.#retries++, RETRY_MS).unref();
    });
  }

  /** The new checkpoint is the only one until the next is due. */
  async #purge(through: number, number: number): Promise<void> {
    await this.#journal.removeCheckpoints(through - 1);
    await this.#journal.closeBefore(through);
    await this.#journal.cutBefore(through);
    this.lastErasure = Math.max(this.lastErasure, number);
  }
}
