/**
 * Decides whether a request has exceeded its CPU budget. The kernel counts CPU time per process, so a request can be
 * charged only with what the others cannot have used: each at most its own budget, and at most all cores for as long as
 * it ran.
 *
 * There are no false positives while all requests keep to their budgets, and a request that runs alone is measured
 * exactly. Among concurrent requests, an overrun is detected but cannot be attributed without running each alone. A
 * request that hides in a stream of others is caught by its deadline. Pure: the caller reads the clock and the
 * process's usage.
 */

/** Tolerance for the kernel's rounding, and for the time between reading the clock and the process's usage. */
const ROUNDING_MS = 30;

interface Entry {
  readonly serial: number;
  readonly budgetMs: number;
  readonly startedAt: number;
  /** Set at the first check. Earlier usage is not charged to any request. */
  base: Base | undefined;
}

interface Base {
  readonly usedMs: number;
  /** The serial number of the last request that had started by then. */
  readonly serial: number;
  /** The total budget of the requests that were running then. */
  readonly olderThreadsMs: number;
  /** An upper bound on the usage of requests that started later and have finished. */
  endedMs: number;
}

export interface OverBudget {
  readonly execution: string;
  readonly usedMs: number;
  readonly budgetMs: number;
}

export class CpuAccount {
  readonly #entries = new Map<string, Entry>();
  readonly #cores: number;
  #serial = 0;

  /** `cores`: how many threads can run at once. */
  constructor(cores: number) {
    this.#cores = cores;
  }

  get isEmpty(): boolean {
    return this.#entries.size === 0;
  }

  begin(execution: string, budgetMs: number, atMs: number): void {
    this.#entries.set(execution, { serial: ++this.#serial, budgetMs, startedAt: atMs, base: undefined });
  }

  end(execution: string, atMs: number): void {
    const ended = this.#entries.get(execution);
    if (!ended) return;
    this.#entries.delete(execution);
    for (const { base } of this.#entries.values())
      if (base && base.serial < ended.serial) base.endedMs += this.#most(ended, atMs);
  }

  /**
   * `usedMs`: the process's total CPU time so far. If some request must be over budget, returns the oldest candidate.
   */
  sample(usedMs: number, atMs: number): OverBudget | undefined {
    const entries = [...this.#entries];
    const budgetsMs = entries.reduce((sum, [, { budgetMs }]) => sum + budgetMs, 0);
    for (const [execution, entry] of entries) {
      const { base, budgetMs } = entry;
      if (!base) {
        entry.base = { usedMs, serial: this.#serial, olderThreadsMs: budgetsMs - budgetMs, endedMs: 0 };
        continue;
      }
      const laterMs = entries.reduce(
        (sum, [, other]) => (other.serial > base.serial ? sum + this.#most(other, atMs) : sum),
        base.endedMs,
      );
      const certainMs = usedMs - base.usedMs - base.olderThreadsMs - laterMs;
      if (certainMs > budgetMs + ROUNDING_MS) return { execution, usedMs: certainMs, budgetMs };
    }
    return undefined;
  }

  #most({ budgetMs, startedAt }: Entry, atMs: number): number {
    return Math.min(budgetMs, this.#cores * (atMs - startedAt));
  }
}
