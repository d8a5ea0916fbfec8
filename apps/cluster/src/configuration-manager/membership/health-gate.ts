/**
 * Rate-limits health reports. Correct servers report once a second and on changes. Reports beyond a small allowance are
 * dropped unread, so that an execution server cannot overload the manager with them (I11).
 */
import { trimOldest } from "@redoubt/shared";

const WINDOW_MS = 1_000;
const REPORTS_MAX = 10;
const SENDERS_MAX = 200;

export class HealthGate {
  readonly #counts = new Map<string, { since: number; count: number }>();

  /** False if this report exceeds the rate limit. */
  mayPass(sender: string, now: number): boolean {
    const known = this.#counts.get(sender);
    if (known && now - known.since < WINDOW_MS) {
      known.count += 1;
      return known.count <= REPORTS_MAX;
    }
    this.#counts.set(sender, { since: now, count: 1 });
    trimOldest(this.#counts, SENDERS_MAX);
    return true;
  }
}
