/**
 * Collects sandbox violations from the workers for the manager. Identical violations are counted together, and a report
 * has a bounded size. The first violation is sent at once instead of with the next health report.
 */
import { ATTEMPTS_PER_REPORT_MAX, type AttemptReport } from "@redoubt/shared";
import type { WorkerAttempt } from "../workers/index.ts";

/** The minimum interval between reports that are sent early because of a violation. */
const EXPEDITE_MS = 200;
const COUNT_MAX = 1_000_000;

export class AttemptReports {
  readonly #expedite: () => void;
  #waiting = new Map<string, AttemptReport>();
  #timer: NodeJS.Timeout | undefined;

  /** @param hasten makes the next report come now */
  constructor(expedite: () => void) {
    this.#expedite = expedite;
  }

  note(attempt: WorkerAttempt): void {
    const { act, target, witness, operation, requestId } = attempt;
    const key = [act, target, witness, operation, requestId].join("\n");
    const count = (this.#waiting.get(key)?.count ?? 0) + 1;
    if (count > COUNT_MAX || (count === 1 && this.#waiting.size >= ATTEMPTS_PER_REPORT_MAX)) return;
    this.#waiting.set(key, { ...attempt, at: Date.now(), count });
    this.#timer ??= setTimeout(() => {
      this.#timer = undefined;
      if (this.#waiting.size > 0) this.#expedite();
    }, EXPEDITE_MS);
  }

  /** The violations since the last call. */
  take(): readonly AttemptReport[] {
    const taken = [...this.#waiting.values()];
    this.#waiting = new Map();
    return taken;
  }

  close(): void {
    clearTimeout(this.#timer);
  }
}
