/** The retry policy: exponential backoff with jitter. The functions are pure, so tests need no clock. */
import type { Answer } from "./types.ts";

/**
 * Statuses that can be retried with the same key: request timeout, rate limit, bad gateway, not ready, outcome unknown.
 */
const RETRIED: ReadonlySet<number> = new Set([408, 429, 502, 503, 504]);

const PAUSE_FIRST_MS = 25;
const PAUSE_MAX_MS = 1_000;
/** The cap on Retry-After, except with 429: an outage may end sooner than the server guessed. */
const RETRY_AFTER_MAX_MS = 2_000;

/** A refusal is final whatever its status: the same key would get it again. */
export const isFinal = ({ status, refusal }: Answer): boolean => refusal !== undefined || !RETRIED.has(status);

/**
 * The delay before attempt number `attempts + 1`, in milliseconds; undefined if it would pass the deadline. `chance` is
 * uniform jitter in [0, 1).
 */
export function pauseBefore(question: {
  readonly attempts: number;
  readonly leftMs: number;
  readonly chance: number;
  readonly answer?: Pick<Answer, "status" | "retryAfterMs"> | undefined;
}): number | undefined {
  const { attempts, leftMs, chance, answer } = question;
  const growing = Math.min(PAUSE_MAX_MS, PAUSE_FIRST_MS * 2 ** Math.min(attempts - 1, 16));
  const askedMs = answer?.retryAfterMs ?? 0;
  // Callers that were shed together should not return together.
  const spreadMs = chance * Math.max(0, Math.min(askedMs / 4, (leftMs - askedMs) / 2));
  const leastMs = answer?.status === 429 ? askedMs + spreadMs : Math.min(RETRY_AFTER_MAX_MS, askedMs);
  const pauseMs = Math.max(leastMs, growing * (0.5 + chance / 2));
  return pauseMs < leftMs ? pauseMs : undefined;
}
