/** What a caller, a class or an operation has used recently. */
import { LOAD_WINDOW_SECONDS, type LoadFigures } from "@redoubt/shared";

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

const [COST, REQUESTS, REFUSED, COUNTS] = [0, 1, 2, 3];
/** The window, and the present second. */
const SECONDS = LOAD_WINDOW_SECONDS + 1;

export class Usage {
  readonly name: string;
  readonly heldBack = new Streak();
  waiting = 0;
  /** When a request last ended or was refused. */
  usedAt = Number.NEGATIVE_INFINITY;
  /** A ring with the counts of each second, up to that of `usedAt`. */
  readonly #counts: number[] = new Array(SECONDS * COUNTS).fill(0);

  constructor(name: string) {
    this.name = name;
  }

  ended(cost: number, now: number): void {
    this.#add(COST, cost, now);
    this.#add(REQUESTS, 1, now);
  }

  refused(now: number): void {
    this.#add(REFUSED, 1, now);
  }

  #add(count: number, amount: number, now: number): void {
    const present = secondOf(now);
    for (let second = Math.max(secondOf(this.usedAt), present - SECONDS) + 1; second <= present; second++)
      this.#counts.fill(0, placeOf(second), placeOf(second) + COUNTS);
    this.usedAt = now;
    (this.#counts[placeOf(present) + count] as number) += amount;
  }

  #rate(count: number, now: number): number {
    const present = secondOf(now);
    const last = Math.min(present - 1, secondOf(this.usedAt));
    let sum = 0;
    for (let second = present - LOAD_WINDOW_SECONDS; second <= last; second++)
      sum += this.#counts[placeOf(second) + count] as number;
    return sum / LOAD_WINDOW_SECONDS;
  }

  figures(now: number): LoadFigures {
    return {
      name: this.name,
      costPerSecond: this.#rate(COST, now),
      requestsPerSecond: this.#rate(REQUESTS, now),
      refusedPerSecond: this.#rate(REFUSED, now),
      waiting: this.waiting,
      heldBackSeconds: this.heldBack.seconds(now),
    };
  }
}

const secondOf = (now: number): number => Math.floor(now / 1_000);
const placeOf = (second: number): number => (((second % SECONDS) + SECONDS) % SECONDS) * COUNTS;
