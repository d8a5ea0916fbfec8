/** Warnings about results that come close to a limit: logged, and sent with the next health report. */
import { type GivenOutput, type LimitWarning, limitWarningOf } from "@redoubt/shared";

/** One warning per limit within this time. */
const REPEAT_MS = 10_000;

export class LimitWarnings {
  readonly #onWarning: (warning: LimitWarning) => void;
  readonly #warnedAt = new Map<LimitWarning["limit"], number>();
  readonly #waiting = new Map<LimitWarning["limit"], LimitWarning>();

  constructor(onWarning: (warning: LimitWarning) => void) {
    this.#onWarning = onWarning;
  }

  check(operation: string, output: GivenOutput, objectsRead: number): void {
    const warning = limitWarningOf(operation, output, objectsRead);
    if (!warning) return;
    const now = performance.now();
    if (now - (this.#warnedAt.get(warning.limit) ?? -REPEAT_MS) < REPEAT_MS) return;
    this.#warnedAt.set(warning.limit, now);
    this.#waiting.set(warning.limit, warning);
    this.#onWarning(warning);
  }

  /** The warnings since the last call. */
  take(): readonly LimitWarning[] {
    const taken = [...this.#waiting.values()];
    this.#waiting.clear();
    return taken;
  }
}
