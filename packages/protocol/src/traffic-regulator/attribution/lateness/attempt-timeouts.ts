/**
 * Adaptive timeouts for attempts, per version and operation. A timeout is never below the operation's deadline, and
 * rises above it as far as recent requests have needed. The estimate is that of TCP's retransmission timer (RFC 6298):
 * the smoothed latency plus four times its deviation. Nothing is computed while all requests are fast.
 */

/** A timeout never exceeds this multiple of the operation's own, or the ceiling below if that is larger. */
const LIMIT_FACTOR_MAX = 10;
const LIMIT_CEILING_MIN_MS = 20_000;
/** Attempts faster than this share of the deadline are ignored unless the operation is already slow. */
const QUICK_SHARE = 0.25;
const OPERATIONS_MAX = 1_024;

interface AdaptiveTimeout {
  smoothedMs: number;
  deviationMs: number;
}

export const ceilingOf = (deadlineMs: number): number => Math.max(LIMIT_CEILING_MIN_MS, LIMIT_FACTOR_MAX * deadlineMs);

export class AttemptTimeouts {
  /** Holds only operations that are slower than expected. */
  readonly #attemptTimeouts = new Map<string, AdaptiveTimeout>();

  /** Records the duration of an attempt. */
  took(version: string, operation: string, deadlineMs: number, tookMs: number): void {
    if (this.#attemptTimeouts.size === 0 && tookMs < QUICK_SHARE * deadlineMs) return;
    const name = `${version} ${operation}`;
    const adaptiveTimeout = this.#attemptTimeouts.get(name);
    if (!adaptiveTimeout) {
      if (tookMs < QUICK_SHARE * deadlineMs || this.#attemptTimeouts.size >= OPERATIONS_MAX) return;
      this.#attemptTimeouts.set(name, { smoothedMs: tookMs, deviationMs: tookMs / 2 });
      return;
    }
    adaptiveTimeout.deviationMs =
      0.75 * adaptiveTimeout.deviationMs + 0.25 * Math.abs(adaptiveTimeout.smoothedMs - tookMs);
    adaptiveTimeout.smoothedMs = 0.875 * adaptiveTimeout.smoothedMs + 0.125 * tookMs;
    if (estimate(adaptiveTimeout) < QUICK_SHARE * deadlineMs) this.#attemptTimeouts.delete(name);
  }

  limitMs(version: string, operation: string, deadlineMs: number): number {
    if (this.#attemptTimeouts.size === 0) return deadlineMs;
    const adaptiveTimeout = this.#attemptTimeouts.get(`${version} ${operation}`);
    return adaptiveTimeout
      ? Math.min(ceilingOf(deadlineMs), Math.max(deadlineMs, estimate(adaptiveTimeout)))
      : deadlineMs;
  }
}

const estimate = ({ smoothedMs, deviationMs }: AdaptiveTimeout): number => smoothedMs + 4 * deviationMs;
