/**
 * Truncates a journal up to the point where both conditions hold: its core no longer needs the records (the
 * core reports this once it is durable), and the older of the two retained checkpoints covers them. Both checkpoints
 * must be from the current run, so that the one a restart falls back to is known.
 */
import type { Logger } from "pino";
import type { Journal } from "../../adapters/journal/index.ts";

export class JournalCutter {
  readonly #journal: Pick<Journal, "cutBefore">;
  readonly #log: Logger;
  #allowed = 0;
  #older = 0;
  #newer = 0;

  constructor(journal: Pick<Journal, "cutBefore">, log: Logger) {
    this.#journal = journal;
    this.#log = log;
  }

  /** Records before this number are no longer needed for votes. */
  allow(before: number): void {
    this.#allowed = Math.max(this.#allowed, before);
    this.#cut();
  }

  /** A checkpoint through this record is durable. */
  saved(through: number): void {
    this.#older = this.#newer;
    this.#newer = through;
    this.#cut();
  }

  /** The only checkpoint file now reaches this record. The store is its second copy. */
  replaced(through: number): void {
    this.#newer = through;
    this.saved(through);
  }

  #cut(): void {
    const before = Math.min(this.#allowed, this.#older);
    if (before === 0) return;
    this.#journal.cutBefore(before).catch((error: unknown) => {
      this.#log.warn({ error: error instanceof Error ? error.message : error }, "the journal could not be truncated");
    });
  }
}
