/**
 * Decides when the next group of requests leaves, as a dispatch or as a round of reads (docs/internals/protocol.md §3). Every group
 * wakes several processes, which costs more than a small request itself. So requests that arrive while a group is under way wait for it
 * and then travel together. A request that finds no group under way leaves at once.
 */

/** A group holds up the next at most for this multiple of the recent response time, so that slow requests do not leave workers idle. */
const WAIT_SHARE = 1.5;
const WAIT_MIN_MS = 5;
const WAIT_MAX_MS = 200;
/**
 * Callers that have just got their replies often send again at once. Without a pause for them, they would stay in two groups that
 * take turns, and each would be half as large. The pause lasts at most this share of the recent response time.
 */
const PAUSE_SHARE = 0.5;
/** Fewer concurrent requests than this are no load, so they do not pause. */
const PAUSE_REQUESTS_MIN = 4;
/** A group of this size gains little from growing, and two such groups keep more cores busy than one. */
const PAUSE_REQUESTS_MAX = 32;
/** The weight of a new response time in the mean. */
const MEAN_SHARE = 1 / 8;

export class Pace {
  #responseMs = 0;
  #sent = 0;
  /** The next group leaves at this time, or when it has the expected size. */
  #waitUntil = 0;
  #expected = 0;

  sent(requests: number, now: number): void {
    this.#sent = requests;
    this.#waitUntil = now + Math.min(WAIT_MAX_MS, Math.max(WAIT_MIN_MS, WAIT_SHARE * this.#responseMs));
    this.#expected = Number.POSITIVE_INFINITY;
  }

  /** Records a response time. */
  took(ms: number): void {
    this.#responseMs += (Math.min(ms, WAIT_MAX_MS / WAIT_SHARE) - this.#responseMs) * MEAN_SHARE;
  }

  /** The last group has been answered, so the `waiting` requests wait only for its callers. */
  answered(waiting: number, now: number): void {
    const concurrent = waiting + this.#sent;
    this.#expected = concurrent < PAUSE_REQUESTS_MIN ? 0 : Math.min(concurrent, PAUSE_REQUESTS_MAX);
    this.#waitUntil = Math.min(this.#waitUntil, now + PAUSE_SHARE * this.#responseMs);
  }

  dueAt(waiting: number): number {
    if (waiting === 0) return Number.POSITIVE_INFINITY;
    return waiting >= this.#expected ? Number.NEGATIVE_INFINITY : this.#waitUntil;
  }
}
