/**
 * Election backoff: lengthens the election timeout after a master has given up on a leader that then turned out to be
 * alive. Replacing a busy leader does not help, because its successor has the same load plus the election.
 */
import type { ServerName } from "@redoubt/shared";
import { PAXOS_LIMITS } from "./timing.ts";

export class ElectionBackoff {
  #times = 1;
  #since = 0;
  #givenUp: ServerName | undefined;

  /** The current timeout multiplier, at least 1. */
  at(now: number): number {
    return Math.max(1, this.#times * 0.5 ** ((now - this.#since) / PAXOS_LIMITS.backoffHalfLifeMs));
  }

  gaveUp(leader: ServerName): void {
    this.#givenUp = leader;
  }

  heard(leader: ServerName, now: number): void {
    if (leader !== this.#givenUp) return;
    this.#givenUp = undefined;
    this.#times = Math.min(PAXOS_LIMITS.backoffFactorMax, 2 * this.at(now));
    this.#since = now;
  }
}
