/**
 * Adaptive admission control (backpressure) for an overloaded machine. When several requests in a row are late through
 * nobody's fault, the regulator reports this once and admits fewer concurrent requests until they finish in time again.
 * It also spaces out the replacement of late servers, because each replacement adds load to the same machine.
 */

/** So many late requests within this time make a finding; as long without one ends it. */
const LATE_MIN = 3;
const WINDOW_MS = 10_000;
const RECOVERED_MS = 30_000;
/** Undecided requests that are admitted however slow the machine is. */
const CAPACITY_MIN = 16;
/** Room is cut once in this time at most: the first cut has to have its effect. */
const CUT_EVERY_MS = 1_000;
const PAUSE_FIRST_MS = 2_000;
const PAUSE_MAX_MS = 60_000;
const OPERATIONS_MAX = 8;

export class AdmissionControl {
  /** Undecided requests at a time; infinite while all is well. */
  capacity = Number.POSITIVE_INFINITY;
  /** Operations that were late, while it is a finding. */
  readonly operations = new Set<string>();
  isFound = false;
  #late: number[] = [];
  /** When a request was late last, or this began. */
  #quietSince: number | undefined;
  /** The regulator before this one may have found the same, and not told its end. */
  #isHeritage = true;
  #cutAt = Number.NEGATIVE_INFINITY;
  #discardedAt = Number.NEGATIVE_INFINITY;
  #pauseMs = PAUSE_FIRST_MS;
  #hasServedSince = true;

  /** A request is late and nobody is at fault. True when this makes it a finding. */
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

  /** A request was answered: there is room for one more. */
  served(): void {
    this.#hasServedSince = true;
    if (this.capacity !== Number.POSITIVE_INFINITY) this.capacity += 1;
  }

  /** True when it has just ended. */
  isOver(now: number): boolean {
    this.#quietSince ??= now;
    if (now - this.#quietSince < RECOVERED_MS) return false;
    this.capacity = Number.POSITIVE_INFINITY;
    const wasFound = this.isFound || this.#isHeritage;
    this.isFound = false;
    this.#isHeritage = false;
    if (!wasFound) this.operations.clear();
    return wasFound;
  }

  /** May a process be replaced because it was late? The next one only after something was served, or after a growing pause. */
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
