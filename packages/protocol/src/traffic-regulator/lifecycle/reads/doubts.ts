/**
 * A member whose result of a query differs from that of t+1 others may have a damaged local index, which is no lie
 * (docs/internals/protocol.md §10). The regulator asks it to audit its indexes, and it declines such reads meanwhile. If it goes on
 * differing, it is convicted.
 */
import type { ServerName } from "@redoubt/shared";

/** The time in which the order and the member's last answers can cross. Differences within it count once. */
const CROSSING_MS = 5_000;
/** Times within a day that a replica's query results may differ from the others' before it is convicted. @limit Replication */
const EXCUSED_DISSENTS_MAX = 3;
const DAY_MS = 24 * 3_600_000;

export class Doubts {
  /** When each excused dissent began, by the member's name and generation. */
  readonly #excused = new Map<ServerName, { readonly generation: number; readonly times: readonly number[] }>();

  /** `askedAt`: when the read was sent. False once the member has used up its excuses. */
  excuses(member: ServerName, generation: number, askedAt: number, now: number): boolean {
    const known = this.#excused.get(member);
    const times = known?.generation === generation ? known.times.filter((at) => now - at < DAY_MS) : [];
    if (times.some((at) => askedAt < at + CROSSING_MS)) return true;
    if (times.length >= EXCUSED_DISSENTS_MAX) return false;
    this.#excused.set(member, { generation, times: [...times, now] });
    return true;
  }
}
