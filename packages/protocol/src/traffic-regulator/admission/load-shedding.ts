/**
 * Refuses requests that would only wait (docs/reference/limits.md). While the cluster is serving and has more pending requests than
 * it can answer in half a second, a longer queue adds latency and no throughput. During an outage nothing is answered, and
 * requests queue up to the fixed limits, so that a short failover stays invisible to clients.
 */

/** Pending requests may amount to this much work at the current rate; more get 503 `overloaded`. @limit Rate limits */
const QUEUE_MS = 500;
/** Pending requests that are admitted at any rate. @limit Rate limits */
const QUEUE_MIN = 256;
/** A client with a key and fewer pending requests is not the cause, and is admitted anyway. @limit Rate limits */
const MODEST_CLIENT_PENDING = 16;
/** Time after an execution server's failure in which only the fixed limits apply. @limit Rate limits */
export const BACKLOG_MS = 30_000;
/** Answers are counted in periods of this length. */
const PERIOD_MS = 500;

export class LoadShedding {
  #periodAt = Number.NEGATIVE_INFINITY;
  #answeredBefore = 0;
  /** Answers per millisecond in the last full period; 0 after a pause. */
  #rate = 0;

  /** `answered`: the total so far. Call for every request, so that the rate stays current. */
  isExcess(now: number, answered: number, pending: number, pendingOfClient: number | undefined): boolean {
    const elapsedMs = now - this.#periodAt;
    if (elapsedMs >= PERIOD_MS) {
      this.#rate = (answered - this.#answeredBefore) / elapsedMs;
      this.#periodAt = now;
      this.#answeredBefore = answered;
    }
    if (this.#rate === 0 || pending < Math.max(QUEUE_MIN, this.#rate * QUEUE_MS)) return false;
    return pendingOfClient === undefined || pendingOfClient >= MODEST_CLIENT_PENDING;
  }
}
