/**
 * Holds the horizon while a replica copies data. Each move replaces the snapshot and restarts the copy, so a copy that
 * takes longer than the time between two moves would never end. The hold is limited, because a replica may lie.
 */
import type { Slot, TaskProgress } from "@redoubt/shared";
import type { HistoryHold } from "./types.ts";

/** How long a replica's copy holds the retention horizon without making progress. @limit Administration */
const COPY_STALLED_MS = 15 * 60_000;
/** How long replicas' copies delay one move of the retention horizon at most. @limit Administration */
const COPY_HOLD_MS = 24 * 3_600_000;

export class CopyHolds {
  #held: { readonly horizon: Slot; readonly sinceMs: number; advancedAtMs: number } | undefined;

  /** To be called regularly while a move is due. `tasks` are those of the replicas, and the clock is monotonic. */
  of(tasks: readonly TaskProgress[], horizon: Slot, nowMs: number): HistoryHold[] {
    const copies = tasks.filter(({ task }) => task === "copy" || task === "check");
    if (copies.length === 0) return [];
    if (this.#held?.horizon !== horizon) this.#held = { horizon, sinceMs: nowMs, advancedAtMs: nowMs };
    const held = this.#held;
    if (copies.some(({ isAdvancing }) => isAdvancing)) held.advancedAtMs = nowMs;
    if (nowMs - held.advancedAtMs > COPY_STALLED_MS || nowMs - held.sinceMs > COPY_HOLD_MS) return [];
    return copies.map(({ server }) => ({ job: `The state transfer to ${server}`, slot: horizon }));
  }
}
