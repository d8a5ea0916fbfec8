/** What a caller, a class or an operation has used recently. */
import type { LoadFigures } from "@redoubt/shared";

/** The time constant of the reported rates. */
export const USAGE_MS = 60_000;
/** Being held back ends after this long without a delayed request. */
const HELD_BACK_GAP_MS = 5_000;

/** Measures how long something has kept happening. */
export class Streak {
  #since = 0;
  #lastAt = Number.NEGATIVE_INFINITY;

  note(now: number): void {
    if (!this.isOn(now)) this.#since = now;
    this.#lastAt = now;
  }

  isOn(now: number): boolean {
    return now - this.#lastAt <= HELD_BACK_GAP_MS;
  }

  seconds(now: number): number {
    return this.isOn(now) ? Math.max(1, Math.round((this.#lastAt - this.#since) / 1_000)) : 0;
  }
}

export class Usage {
  readonly name: string;
  readonly heldBack = new Streak();
  cost = 0;
  requests = 0;
  refused = 0;
  waiting = 0;

  constructor(name: string) {
    this.name = name;
  }

  decay(factor: number): void {
    this.cost *= factor;
    this.requests *= factor;
    this.refused *= factor;
  }

  figures(seconds: number, now: number): LoadFigures {
    return {
      name: this.name,
      costPerSecond: this.cost / seconds,
      requestsPerSecond: this.requests / seconds,
      refusedPerSecond: this.refused / seconds,
      waiting: this.waiting,
      heldBackSeconds: this.heldBack.seconds(now),
    };
  }
}
