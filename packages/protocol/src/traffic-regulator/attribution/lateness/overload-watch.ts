/**
 * Detects an overloaded machine. When several requests in a row are late through nobody's fault, the regulator reports this once.
 * It also spaces out the replacement of late servers, because each replacement adds load to the same machine.
 */

/** This many late requests within the window mean overload. It ends after `RECOVERED_MS` without a late request. */
const LATE_MIN = 3;
const WINDOW_MS = 10_000;
const RECOVERED_MS = 30_000;
const PAUSE_FIRST_MS = 2_000;
const PAUSE_MAX_MS = 60_000;
const OPERATIONS_MAX = 8;

export class OverloadWatch {
  /** Operations that were late during the current overload. */
  readonly operations = new Set<string>();
  isFound = false;
  #late: number[] = [];
  /** Time of the last late request, or of the first check. */
  #quietSince: number | undefined;
  /** The previous regulator may have reported an overload without reporting its end. */
  #isInherited = true;
  #discardedAt = Number.NEGATIVE_INFINITY;
  #pauseMs = PAUSE_FIRST_MS;
  #hasServedSince = true;

  /** Records a request that is late through nobody's fault. Returns true if this starts an overload. */
  late(operation: string, now: number): boolean {
    this.#quietSince = now;
    this.#late = [...this.#late.filter((at) => now - at < WINDOW_MS), now].slice(-LATE_MIN);
    if (this.operations.size < OPERATIONS_MAX) this.operations.add(operation);
    if (this.#late.length < LATE_MIN) return false;
    const isNews = !this.isFound;
    this.isFound = true;
    return isNews;
  }

  served(): void {
    this.#hasServedSince = true;
  }

  /** True if the overload has just ended. */
  isOver(now: number): boolean {
    this.#quietSince ??= now;
    if (now - this.#quietSince < RECOVERED_MS) return false;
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
