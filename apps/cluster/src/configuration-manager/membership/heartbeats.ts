/**
 * Counts a node's heartbeats per interval for the strip on the nodes page. It covers only what this manager has
 * observed.
 */
import { trimOldest } from "@redoubt/shared";

const INTERVAL_MS = 10_000;
const INTERVALS_MAX = 60;
const EARLY_MS = 10;

export interface HeartbeatInterval {
  readonly at: string;
  readonly fraction: number | null;
  readonly received: number;
  readonly expected: number;
}

export class Heartbeats {
  readonly #periodMs: number;
  readonly #startedAt: number;
  /** Interval number → beats. */
  readonly #received = new Map<number, number>();
  #lastPeriod: number | undefined;

  constructor(periodMs: number, startedAt: number) {
    this.#periodMs = periodMs;
    this.#startedAt = startedAt;
  }

  /** At most one heartbeat counts per period. They are sent at the start of a period, or slightly before. */
  beat(at: number): void {
    const period = Math.floor((at + EARLY_MS) / this.#periodMs);
    if (period === this.#lastPeriod) return;
    this.#lastPeriod = period;
    const interval = Math.floor((period * this.#periodMs) / INTERVAL_MS);
    this.#received.set(interval, (this.#received.get(interval) ?? 0) + 1);
    trimOldest(this.#received, INTERVALS_MAX);
  }

  /** Oldest first, excluding the current interval. */
  history(now: number): HeartbeatInterval[] {
    const current = Math.floor(now / INTERVAL_MS);
    const expected = INTERVAL_MS / this.#periodMs;
    return Array.from({ length: INTERVALS_MAX }, (_, index) => {
      const interval = current - INTERVALS_MAX + index;
      const at = new Date(interval * INTERVAL_MS).toISOString();
      const received = this.#received.get(interval) ?? 0;
      const watched = interval * INTERVAL_MS >= this.#startedAt;
      return { at, received, expected, fraction: watched ? Math.min(1, received / expected) : null };
    });
  }
}
