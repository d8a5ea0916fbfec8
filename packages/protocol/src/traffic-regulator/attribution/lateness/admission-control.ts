/**
 * Adaptive admission control (backpressure) for an overloaded machine. When several requests in a row are late through
 * nobody's fault, the regulator reports this once and admits fewer concurrent requests until they finish in time again.
 * It also spaces out the replacement of late servers, because each replacement adds load to the same machine.
 */

/** This many late requests within the window mean overload. It ends after `RECOVERED_MS` without a late request. */
const LATE_MIN = 3;
const WINDOW_MS = 10_000;
const RECOVERED_MS = 30_000;
/** The limit on pending requests never drops below this. */
const CAPACITY_MIN = 16;
/** Minimum interval between capacity reductions, so that each has time to take effect. */
const CUT_EVERY_MS = 1_000;
const PAUSE_FIRST_MS = 2_000;
const PAUSE_MAX_MS = 60_000;
const OPERATIONS_MAX = 8;

export class AdmissionControl {
  /** Limit on pending requests; infinite unless the machine is overloaded. */
  capacity = Number.POSITIVE_INFINITY;
  /** Operations that were late during the current overload. */
  readonly operations = new Set<string>();
  isFound = false;
  #late: number[] = [];
  /** Time of the last late request, or of the first check. */
  #quietSince: number | undefined;
  /** The previous regulator may have reported an overload without reporting its end. */
  #isInherited = true;
  #cutAt = Number.NEGATIVE_INFINITY;
  #discardedAt = Number.NEGATIVE_INFINITY;
  #pauseMs = PAUSE_FIRST_MS;
  #hasServedSince = true;

  /** Records a request that is late through nobody's fault. Returns true if this starts an overload. */
  late(operation: string, pending: number, now: number): boolean {
    this.#quietSince = now;
    this.#late = [...this.#late.filter((at) => now - at < WINDOW_MS), now].slice(-LATE_MIN);
    if (this.operations.size < OPERATIONS_MAX) this.operations.add(operation);
    if (this.#late.length < LATE_MIN) return false;
    if (now - this.#cutAt >= CUT_EVERY_MS) {
      this.#cutAt = now;
      this.capacity = Math.max(CAPACITY_MIN, Math.floor(Math.min(this.capacity, pending) / 2));
    }
    const isNews = !this.isFound;
    this.isFound = true;
    return isNews;
  }

  /** Records an answered request, which raises the capacity by one. */
  served(): void {
    this.#hasServedSince = true;
    if (this.capacity !== Number.POSITIVE_INFINITY) this.capacity += 1;
  }

  /** True if the overload has just ended. */
  isOver(now: number): boolean {
    this.#quietSince ??= now;
    if (now - this.#quietSince < RECOVERED_MS) return false;
    this.capacity = Number.POSITIVE_INFINITY;
    const wasFound = this.isFound || this.#isInherited;
    this.isFound = false;
    this.#isInherited = false;
    if (!wasFound) this.operations.clear();
    return wasFound;
  }

  /** Rate-limits replacements of late processes: the next needs a served request or an exponential back-off. */
  mayReplace(now: number): boolean {
    const pausedMs = now - this.#discardedAt;
    if (!this.#hasServedSince && pausedMs < this.#pauseMs) return false;
    this.#pauseMs =
      this.#hasServedSince || pausedMs > PAUSE_MAX_MS ? PAUSE_FIRST_MS : Math.min(PAUSE_MAX_MS, 2 * this.#pauseMs);
    this.#discardedAt = now;
    this.#hasServedSince = false;
    return true;
  }
}
