/** Counts the verified batches by size, the settlements with survivors and the horizons, so that a run can prove that it had them. */
import { type Decision, readSummary, type Slot } from "@redoubt/shared";

const SIZES = [
  [16, "16+"],
  [8, "8-15"],
  [4, "4-7"],
  [2, "2-3"],
] as const;

export class BatchWatch {
  #through: Slot = 0;
  readonly #count: (kind: string) => void;

  constructor(count: (kind: string) => void) {
    this.#count = count;
  }

  /** Each slot counts once, although every master applies it. */
  note(slot: Slot, decisions: readonly Decision[]): void {
    if (slot <= this.#through) return;
    this.#through = slot;
    for (const decision of decisions) {
      if (decision.kind === "settled" && decision.survivors.length > 0) this.#count("settlementsWithSurvivors");
      if (decision.kind === "horizon") this.#count("horizons");
      if (decision.kind !== "verified" || !decision.summary) continue;
      const { length } = readSummary(decision.summary).manifest;
      this.#count(`batches:${SIZES.find(([least]) => length >= least)?.[1] ?? "1"}`);
    }
  }
}
