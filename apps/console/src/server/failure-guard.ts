/**
 * Rate-limits password guesses per account, from any source. It complements better-auth's limit per address, because a
 * caller can forge its address unless the console is behind a trusted proxy. Failures expire, so an attacker can delay
 * a user but not lock them out permanently. The state is in memory, and a restart clears it. Pure except for that
 * state.
 */
export interface FailureGuardLimits {
  failuresMax: number;
  windowMs: number;
  /** Names remembered at most; the oldest is forgotten first. */
  namesMax: number;
}

interface Failures {
  count: number;
  firstAtMs: number;
}

export class FailureGuard {
  readonly #limits: FailureGuardLimits;
  readonly #failures = new Map<string, Failures>();

  constructor(limits: FailureGuardLimits) {
    this.#limits = limits;
  }

  /** Milliseconds until the next attempt is allowed; 0 if it is allowed now. */
  waitMs(name: string, nowMs: number): number {
    const failures = this.#current(name, nowMs);
    if (failures === null || failures.count < this.#limits.failuresMax) return 0;
    return failures.firstAtMs + this.#limits.windowMs - nowMs;
  }

  failed(name: string, nowMs: number): void {
    const failures = this.#current(name, nowMs);
    if (failures !== null) {
      failures.count += 1;
      return;
    }
    const oldest = this.#failures.keys().next();
    if (this.#failures.size >= this.#limits.namesMax && !oldest.done) this.#failures.delete(oldest.value);
    this.#failures.set(name, { count: 1, firstAtMs: nowMs });
  }

  succeeded(name: string): void {
    this.#failures.delete(name);
  }

  #current(name: string, nowMs: number): Failures | null {
    const failures = this.#failures.get(name);
    if (failures === undefined) return null;
    if (nowMs - failures.firstAtMs < this.#limits.windowMs) return failures;
    this.#failures.delete(name);
    return null;
  }
}
