/**
 * A failure detector for peers that send regular heartbeats. Its verdict is a pure function of the length of the
 * silence. Nothing here acts on it, and no safety rule depends on it.
 *
 * Silence is measured on the observer's own clock, which stops while the observer is paused: a process that was frozen
 * or starved for ten seconds has received nothing, which is no evidence about its peers.
 */

export type Liveness = "up" | "suspect" | "down";

/** Periods that may be missed before a peer is suspected, and before it counts as down. */
export const SUSPECT_AFTER_PERIODS = 3;
export const DOWN_AFTER_PERIODS = 6;

export function livenessAfter(silentMs: number, periodMs: number): Liveness {
  if (silentMs < SUSPECT_AFTER_PERIODS * periodMs) return "up";
  return silentMs < DOWN_AFTER_PERIODS * periodMs ? "suspect" : "down";
}

/** A gap of more than this many intervals between beats means that the observer itself was paused. */
const LATE_INTERVALS = 2;

export class ObserverClock {
  readonly #intervalMs: number;
  #lastBeatMs: number | undefined;
  #pausedMs = 0;

  /** @param intervalMs how often `beat` is called when all is well */
  constructor(intervalMs: number) {
    this.#intervalMs = intervalMs;
  }

  /** To be called at every interval with the monotonic time; returns the time on this clock. */
  beat(nowMs: number): number {
    const last = this.#lastBeatMs ?? nowMs;
    const elapsed = nowMs - last;
    if (elapsed > LATE_INTERVALS * this.#intervalMs) this.#pausedMs += elapsed - this.#intervalMs;
    this.#lastBeatMs = nowMs;
    return nowMs - this.#pausedMs;
  }

  /** The time on this clock between two beats. */
  at(nowMs: number): number {
    const last = this.#lastBeatMs ?? nowMs;
    return Math.min(nowMs, last + LATE_INTERVALS * this.#intervalMs) - this.#pausedMs;
  }
}
