/** Restarts slow requests down for a short time, which is no reason to alert anybody if they were planned. Pure. */
import type { OperationFigures } from "@redoubt/shared";

/** The regulator takes half a minute to confirm a slowdown, so planned work still counts for this long after its end. */
const AFTER_WORK_MS = 60_000;
const TOLERATED_MS = 120_000;

type Operation = Pick<OperationFigures, "operation" | "slow">;

export class ExpectedSlowdowns {
  #plannedUntilMs = Number.NEGATIVE_INFINITY;
  /** When each operation that is slow now is to be reported. */
  #dueMs: ReadonlyMap<string, number> = new Map();

  /** Returns the slow operations to report. A slowdown that began during planned work is included once it has lasted. */
  observe(operations: readonly Operation[], isPlanned: boolean, nowMs: number): Operation[] {
    if (isPlanned) this.#plannedUntilMs = nowMs + AFTER_WORK_MS;
    const delayMs = nowMs < this.#plannedUntilMs ? TOLERATED_MS : 0;
    const dueMsOf = ({ operation }: Operation): number => this.#dueMs.get(operation) ?? nowMs + delayMs;
    const slow = operations.filter((each) => each.slow);
    this.#dueMs = new Map(slow.map((each) => [each.operation, dueMsOf(each)]));
    return slow.filter((each) => dueMsOf(each) <= nowMs);
  }
}
