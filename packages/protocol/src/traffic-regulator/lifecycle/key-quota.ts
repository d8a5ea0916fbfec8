/**
 * Counts each client's admitted requests within the idempotency window, in 24 buckets. The cluster keeps every request
 * ID on disk up to the horizon, so this quota limits a client's disk use (docs/internals/protocol.md §7).
 */
import { isEndUser, trimOldest } from "@redoubt/shared";

const STEPS = 24;
/** Requests per end user in one idempotency window; more get 429 `quota-used-up`. @limit Rate limits */
const REQUESTS_PER_END_USER_MAX = 1_000_000;
/** End users are counted in memory only, and the earliest are forgotten: there may be any number of them. */
const END_USERS_MAX = 50_000;

interface Use {
  /** Request counts per bucket of the window, indexed by bucket number modulo {@link STEPS}. */
  readonly counts: number[];
  lastStep: number;
  total: number;
}

export class KeyQuota {
  readonly #stepMs: number;
  readonly #max: number;
  readonly #byClient = new Map<string, Use>();
  readonly #byEndUser = new Map<string, Use>();

  constructor(windowMs: number, max: number) {
    this.#stepMs = windowMs / STEPS;
    this.#max = max;
  }

  /** Counts a request admitted at this time. Also called during replay. */
  add(clientId: string, at: number): void {
    const use = this.#useAt(clientId, at);
    const step = Math.floor(at / this.#stepMs);
    // Too old to count any more.
    if (step <= use.lastStep - STEPS) return;
    use.counts[step % STEPS] = (use.counts[step % STEPS] ?? 0) + 1;
    use.total++;
  }

  isUsedUp(clientId: string, at: number): boolean {
    const max = isEndUser(clientId) ? Math.min(this.#max, REQUESTS_PER_END_USER_MAX) : this.#max;
    return this.#useAt(clientId, at).total >= max;
  }

  /** Seconds until the oldest step leaves the window. */
  retryAfterSeconds(at: number): number {
    return Math.max(1, Math.ceil((this.#stepMs - (at % this.#stepMs)) / 1_000));
  }

  /** For each client the requests by absolute step, the steps ascending; clients by name. */
  export(): readonly (readonly [clientId: string, steps: readonly (readonly [step: number, count: number])[]])[] {
    const uses = [...this.#byClient].map(([clientId, { counts, lastStep }]) => {
      const steps = Array.from({ length: STEPS }, (_, back) => lastStep - STEPS + 1 + back);
      const used = steps.map((step) => [step, counts[((step % STEPS) + STEPS) % STEPS] ?? 0] as const);
      return [clientId, used.filter(([, count]) => count > 0)] as const;
    });
    return uses.filter(([, steps]) => steps.length > 0).sort(([one], [other]) => (one < other ? -1 : 1));
  }

  restore(uses: ReturnType<KeyQuota["export"]>): void {
    for (const [clientId, steps] of uses)
      for (const [step, count] of steps) {
        const use = this.#useAt(clientId, step * this.#stepMs);
        use.counts[step % STEPS] = (use.counts[step % STEPS] ?? 0) + count;
        use.total += count;
      }
  }

  /** Expires the buckets that have left the window. A clock that goes backwards expires nothing. */
  #useAt(clientId: string, at: number): Use {
    const step = Math.floor(at / this.#stepMs);
    const uses = isEndUser(clientId) ? this.#byEndUser : this.#byClient;
    let use = uses.get(clientId);
    if (!use) {
      use = { counts: new Array<number>(STEPS).fill(0), lastStep: step, total: 0 };
      uses.set(clientId, use);
      trimOldest(this.#byEndUser, END_USERS_MAX);
    }
    const passed = Math.min(STEPS, step - use.lastStep);
    for (let next = 1; next <= passed; next++) {
      const index = (use.lastStep + next) % STEPS;
      use.total -= use.counts[index] ?? 0;
      use.counts[index] = 0;
    }
    use.lastStep = Math.max(use.lastStep, step);
    return use;
  }
}
