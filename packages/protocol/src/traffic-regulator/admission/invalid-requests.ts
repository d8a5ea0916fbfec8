/**
 * How many unqualified requests are written to L1: anybody can send garbage, and the journal must not grow at the sender's
 * pace (I11). What is left out is counted and told with the next one that is written.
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
