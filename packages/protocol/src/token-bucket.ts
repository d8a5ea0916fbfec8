/** A token bucket with a burst capacity, a refill rate per second, and optional extra grants. */

/** The burst capacity and refill rate of a bucket. */
export interface BucketRules {
  /** The maximum and initial number of tokens. */
  readonly capacity: number;
  readonly perSecond: number;
}

export class TokenBucket {
  readonly #rules: BucketRules;
  #level: number;
  #at: number;

  constructor(rules: BucketRules, now: number) {
    this.#rules = rules;
    this.#level = rules.capacity;
    this.#at = now;
  }

  /** Takes a token. Returns false if there is none. */
  take(now: number): boolean {
    const { capacity, perSecond } = this.#rules;
    // Tokens granted beyond the capacity remain until used.
    if (this.#level < capacity) this.#level = Math.min(capacity, this.#level + ((now - this.#at) * perSecond) / 1_000);
    this.#at = now;
    if (this.#level < 1) return false;
    this.#level--;
    return true;
  }

  grant(tokens: number, levelMax: number): void {
    this.#level = Math.min(levelMax, this.#level + tokens);
  }
}
