/** The retry policy: exponential backoff with jitter. The functions are pure, so tests need no clock. */
import { readRetryAfter } from "@redoubt/shared";

/**
 * Statuses that can be retried with the same key: request timeout, rate limit, bad gateway, not ready, outcome unknown.
 */
const RETRIED: ReadonlySet<number> = new Set([408, 429, 502, 503, 504]);

const PAUSE_FIRST_MS = 25;
const PAUSE_MAX_MS = 1_000;
/** The cap on a server's Retry-After. */
const RETRY_AFTER_MAX_MS = 2_000;

export const isRetried = (status: number): boolean => RETRIED.has(status);

/**
 * The delay before attempt number `attempts + 1`, in milliseconds; undefined if it would pass the deadline.
 * `retryAfter` is the raw header (seconds or an HTTP date), and `chance` is uniform jitter in [0, 1).
 */
export function pauseBefore(question: {
  readonly attempts: number;
  readonly leftMs: number;
  readonly chance: number;
  readonly retryAfter?: string | undefined;
  /** Milliseconds since 1970, for dates. */
  readonly wallMs: number;
}): number | undefined {
  const { attempts, leftMs, chance } = question;
  const growing = Math.min(PAUSE_MAX_MS, PAUSE_FIRST_MS * 2 ** Math.min(attempts - 1, 16));
  const asked = Math.min(RETRY_AFTER_MAX_MS, readRetryAfter(question.retryAfter, question.wallMs) ?? 0);
  const pauseMs = Math.max(asked, growing * (0.5 + chance / 2));
  return pauseMs < leftMs ? pauseMs : undefined;
}
