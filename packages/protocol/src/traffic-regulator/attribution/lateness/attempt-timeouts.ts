/**
 * How long attempts take, per version and operation, and the limit that follows: never below the operation's own deadline,
 * above it as far as requests have lately needed it. The estimate is that of retransmission timers (RFC 6298): a smoothed
 * time and four times its deviation. While everything is quick nothing is computed.
 */

/** Whatever requests take, no limit grows beyond so many times the operation's own, or this. */
const LIMIT_FACTOR_MAX = 10;
const LIMIT_CEILING_MIN_MS = 20_000;
/** Part of the deadline below which an attempt is no news to an operation that is not slow. */
const QUICK_SHARE = 0.25;
const PACES_MAX = 1_024;

interface Pace {
  smoothedMs: number;
  deviationMs: number;
}

export const ceilingOf = (deadlineMs: number): number => Math.max(LIMIT_CEILING_MIN_MS, LIMIT_FACTOR_MAX * deadlineMs);

export class Paces {
  /** Only of operations that are slower than they should be. */
  readonly #paces = new Map<string, Pace>();

  /** An attempt took so long. */
  took(version: string, operation: string, deadlineMs: number, tookMs: number): void {
    if (this.#paces.size === 0 && tookMs < QUICK_SHARE * deadlineMs) return;
    const name = `${version} ${operation}`;
    const pace = this.#paces.get(name);
    if (!pace) {
      if (tookMs < QUICK_SHARE * deadlineMs || this.#paces.size >= PACES_MAX) return;
      this.#paces.set(name, { smoothedMs: tookMs, deviationMs: tookMs / 2 });
      return;
    }
    pace.deviationMs = 0.75 * pace.deviationMs + 0.25 * Math.abs(pace.smoothedMs - tookMs);
    pace.smoothedMs = 0.875 * pace.smoothedMs + 0.125 * tookMs;
    if (estimate(pace) < QUICK_SHARE * deadlineMs) this.#paces.delete(name);
  }

  limitMs(version: string, operation: string, deadlineMs: number): number {
    if (this.#paces.size === 0) return deadlineMs;
    const pace = this.#paces.get(`${version} ${operation}`);
    return pace ? Math.min(ceilingOf(deadlineMs), Math.max(deadlineMs, estimate(pace))) : deadlineMs;
  }
}

const estimate = ({ smoothedMs, deviationMs }: Pace): number => smoothedMs + 4 * deviationMs;
