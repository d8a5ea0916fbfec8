/**
 * How much longer than usual a master waits before it asks for another leader. An election helps nobody when the leader was only busy:
 * the next one has the same work, and the election's besides. Who gave up a leader that then speaks has been too quick.
 */
import type { ServerName } from "@redoubt/shared";
import { PAXOS_LIMITS } from "./timing.ts";

export class ElectionBackoff {
  #times = 1;
  #since = 0;
  #givenUp: ServerName | undefined;

  /** At least 1. */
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
