/**
 * Election backoff: lengthens the election timeout after a master has given up on a leader that then turned out to be
 * alive, and keeps it long while the leader's stalls continue. Replacing a busy leader does not help, because its successor
 * has the same load plus the election.
 */
import type { ServerName } from "@redoubt/shared";
import { PAXOS_LIMITS } from "./timing.ts";

export class ElectionBackoff {
  #times = 1;
  #since = 0;
  #givenUp: ServerName | undefined;
  /** When each master last wrote as a leader, unless it was idle then. */
  readonly #dueSince = new Map<ServerName, number>();

  /** The current timeout multiplier, at least 1. */
  at(now: number): number {
    return Math.max(1, this.#times * 0.5 ** ((now - this.#since) / PAXOS_LIMITS.backoffHalfLifeMs));
  }

  gaveUp(leader: ServerName): void {
    this.#givenUp = leader;
  }

  /** Its connection has closed, so its silence is no stall. */
  lost(leader: ServerName): void {
    this.#dueSince.delete(leader);
  }

  heard(leader: ServerName, now: number, isResting: boolean): void {
    const stalls = (now - (this.#dueSince.get(leader) ?? now)) / PAXOS_LIMITS.electionTimeoutMs;
    if (isResting) this.#dueSince.delete(leader);
    else this.#dueSince.set(leader, now);
    if (leader === this.#givenUp) {
      this.#givenUp = undefined;
      this.#raise(2 * this.at(now), now);
    }
    // The timeout covers twice the stall. No timeout would have covered a longer silence.
    if (stalls > 1 && stalls <= PAXOS_LIMITS.backoffFactorMax) this.#raise(2 * stalls, now);
  }

  #raise(times: number, now: number): void {
    if (times <= this.at(now)) return;
    this.#times = Math.min(PAXOS_LIMITS.backoffFactorMax, times);
    this.#since = now;
  }
}
