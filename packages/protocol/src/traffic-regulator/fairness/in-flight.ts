/**
 * Bounds the work in flight, and measures how much of the cluster's time each request takes. The ordinary window is wide, so
 * that batches are full. Heavy callers share a narrow one, because no later stage can let a light request overtake theirs.
 */

/** Cost units in flight, or a quarter of a second's work if that is more. @limit Rate limits */
const WINDOW_COST = 512;
const WINDOW_MS = 250;
/** Requests that may be in flight whatever they cost. @limit Rate limits */
const WINDOW_REQUESTS = 16;
/** Cost units that all heavy callers together may have in flight. @limit Rate limits */
const HEAVY_WINDOW_COST = 24;
/** When the others have much in flight, heavy callers may have this share of it. */
const HEAVY_SHARE = 0.25;
/** A heavy caller's request is large if it takes more than this share of their window. */
const LARGE_SHARE = 0.25;
const PAUSE_FACTOR = 2;
/** The longest pause after a large request of a heavy caller. @limit Rate limits */
const PAUSE_MAX_MS = 2_000;
/** Time of the whole cluster that counts as one cost unit. @limit Rate limits */
const UNIT_MS = 2;
/** A slow reply may be a stall, or a server's doing, so its time counts for at most this multiple of the estimate. */
const SURPRISE_MAX = 2.5;
const RATE_MS = 1_000;

export interface Seat {
  readonly cost: number;
  /** What it takes of the heavy callers' window; 0 in the ordinary one. */
  readonly heavyCost: number;
  readonly startedAt: number;
  /** Both running totals of {@link InFlight} at its start. */
  readonly msPerUnit: number;
  readonly ordinaryMs: number;
}

export class InFlight {
  /** Heavy callers start no large request before this time. */
  pausedUntil = Number.NEGATIVE_INFINITY;
  /** The last reply, or the last start while nothing was in flight. */
  progressAt = Number.NEGATIVE_INFINITY;
  /** The window then follows the measured rate alone. */
  isMachineSlow = false;
  readonly #ordinary = { requests: 0, cost: 0 };
  readonly #heavy = { requests: 0, cost: 0 };
  /** Smaller requests pass during the pause: on a slow cluster, honest callers can count as heavy for a moment. */
  #pausedFromCost = 0;
  #cost = 0;
  #at = 0;
  /** Elapsed time, divided among the cost in flight. */
  #msPerUnit = 0;
  /** The time that ordinary requests have spent in flight, added up. */
  #ordinaryMs = 0;
  /** The average number of ordinary requests in flight. */
  #occupancy = 0;
  /** Cost units completed per millisecond. */
  #rate = 0;
  /** The shortest latencies so far, which are those of the network and the disks. */
  readonly #fastestMs = { read: Infinity, write: Infinity };
  readonly #scale: number;

  constructor(scale: number) {
    this.#scale = scale;
  }

  get isEmpty(): boolean {
    return this.#ordinary.requests + this.#heavy.requests === 0;
  }

  get hasRoom(): boolean {
    const { requests, cost } = this.#ordinary;
    const costMax = Math.max(this.isMachineSlow ? 0 : WINDOW_COST, this.#rate * WINDOW_MS);
    return requests < this.#scale * WINDOW_REQUESTS || cost < this.#scale * costMax;
  }

  occupancyAt(now: number): number {
    this.#advance(now);
    return this.#occupancy;
  }

  /** The more the others wait, the narrower the window of heavy end users. */
  hasRoomForHeavy(heavyCost: number, isEndUser: boolean, now: number, entitledCost = 0): boolean {
    const isEntitled = Math.max(this.#heavy.cost, heavyCost) <= this.#scale * Math.min(entitledCost, WINDOW_COST);
    if (isEntitled && heavyCost <= HEAVY_WINDOW_COST) return true;
    const window = this.#heavyWindow(isEndUser ? 1 + 2 * this.#occupancy ** 2 : 1);
    if (now < this.pausedUntil && heavyCost >= this.#pausedFromCost) return false;
    return this.#heavy.requests === 0 || this.#heavy.cost + heavyCost <= window;
  }

  /** It grows over slow links, where requests in flight do not wait for each other. */
  #heavyWindow(narrowing: number): number {
    const roundTripMs = Math.min(this.#fastestMs.read, this.#fastestMs.write, WINDOW_MS);
    const share = HEAVY_SHARE * (this.#ordinary.cost - HEAVY_WINDOW_COST);
    return this.#scale * Math.max(HEAVY_WINDOW_COST / narrowing, share, 1.5 * this.#rate * roundTripMs);
  }

  add(cost: number, heavyCost: number, now: number): Seat {
    this.#advance(now);
    if (this.isEmpty) this.progressAt = now;
    const seat = { cost, heavyCost, startedAt: now, msPerUnit: this.#msPerUnit, ordinaryMs: this.#ordinaryMs };
    this.#count(seat, 1);
    return seat;
  }

  /** Counts a running request against the heavy callers' window from now on. */
  makeHeavy(seat: Seat, heavyCost: number, now: number): Seat {
    const moved = { ...seat, heavyCost };
    this.remove(seat, now);
    this.#count(moved, 1);
    return moved;
  }

  remove(seat: Seat, now: number): void {
    this.#advance(now);
    this.#count(seat, -1);
  }

  /** Call after {@link remove} for a request that was answered at its first attempt. Returns its cost by size or by time. */
  answered(seat: Seat, sizeCost: number, kind: "read" | "write", now: number): number {
    const tookMs = Math.max(0.001, now - seat.startedAt);
    this.#fastestMs[kind] = Math.min(this.#fastestMs[kind], tookMs);
    const ownMs = seat.cost * (this.#msPerUnit - seat.msPerUnit) * (1 - (2 * this.#fastestMs[kind]) / tookMs);
    const cost = Math.max(sizeCost, Math.min(ownMs / UNIT_MS, SURPRISE_MAX * seat.cost));
    this.#rate += sizeCost / RATE_MS;
    this.progressAt = now;
    if (this.#heavy.requests === 0 && now >= this.pausedUntil) this.#pauseAfter(seat, cost, sizeCost, now);
    return cost;
  }

  /** A large request cannot be split, so the others get time without it, in proportion to the time that they spent beside it. */
  #pauseAfter(seat: Seat, cost: number, sizeCost: number, now: number): void {
    const windowsPerUnit = seat.heavyCost / seat.cost / this.#heavyWindow(1);
    if (cost * windowsPerUnit <= LARGE_SHARE) return;
    const besideMs = this.#ordinaryMs - seat.ordinaryMs;
    // After a stall, honest users' requests can count as large by their time. Their backlog must still drain.
    const pauseMs =
      sizeCost * windowsPerUnit > 1
        ? PAUSE_FACTOR * besideMs
        : Math.min(besideMs, PAUSE_FACTOR * (now - seat.startedAt));
    this.#pausedFromCost = seat.heavyCost / 4;
    this.pausedUntil = now + Math.min(pauseMs, PAUSE_MAX_MS);
  }

  #count({ cost, heavyCost }: Seat, sign: number): void {
    const window = heavyCost > 0 ? this.#heavy : this.#ordinary;
    window.requests += sign;
    window.cost += sign * (heavyCost || cost);
    this.#cost += sign * cost;
  }

  #advance(now: number): void {
    const elapsedMs = now - this.#at;
    if (elapsedMs <= 0) return;
    this.#at = now;
    if (!this.isEmpty) this.#msPerUnit += elapsedMs / this.#cost;
    this.#ordinaryMs += elapsedMs * this.#ordinary.requests;
    const kept = Math.exp(-elapsedMs / RATE_MS);
    this.#rate *= kept;
    this.#occupancy = kept * this.#occupancy + (1 - kept) * this.#ordinary.requests;
  }
}
