/**
 * How many decided slots a master that does not lead applies in one step. When a snapshot or a late entry closes a gap,
 * thousands can become decided at once, and a master that applied them in one step would be silent for seconds.
 */
import type { StateMasterInput } from "./types.ts";

/**
 * Only ticks reduce a backlog, because a host delivers all queued messages before it does anything else. A message pays
 * for the entries that it brings, so a slow master still falls behind on its links instead of filling its memory.
 */
export function slotsToApply(input: StateMasterInput, hasBacklog: boolean, slotsPerTick: number): number {
  const body = input.kind === "message" && input.message.kind === "paxos" ? input.message.body : undefined;
  const brought = body && "entries" in body ? body.entries.length : 0;
  return brought + (hasBacklog && input.kind !== "tick" ? 0 : slotsPerTick);
}
