/**
 * Rate-limits the invalid or unauthorised requests that are written to L1. Anyone can send them, and the sender must
 * not control how fast the journal grows (I11). Omitted requests are counted in the next record that is written.
 */
import { TokenBucket } from "../../token-bucket.ts";

const RULES = { capacity: 200, perSecond: 20 };

export class InvalidRequestLimiter {
  #bucket: TokenBucket | undefined;
  #omitted = 0;

  /** Number left out since the last record when this one may be written; undefined when it may not. */
  take(now: number): number | undefined {
    this.#bucket ??= new TokenBucket(RULES, now);
    if (!this.#bucket.take(now)) {
      this.#omitted++;
      return undefined;
    }
    const omitted = this.#omitted;
    this.#omitted = 0;
    return omitted;
  }
}
