/** The CPU readings that node agents take of late processes in scripted regulator tests. */
import type { ProcessorReading } from "@redoubt/shared";

/** The process's cumulative counters at time `now`. */
export type ProcessorScript = (now: number) => Omit<ProcessorReading, "atMs">;

/** A mostly idle process on a machine with spare CPU. */
export const idling: ProcessorScript = (now) => ({
  usedMs: now / 100,
  waitedMs: 0,
  pulse: now / 100,
  crowdedMs: 0,
});
/** A process that computes constantly, alone on a machine with spare CPU. */
export const computing: ProcessorScript = (now) => ({ ...idling(now), usedMs: now });
/** A process that is nearly always runnable, on a machine with many runnable tasks. */
export const starving: ProcessorScript = (now) => ({
  usedMs: now / 20,
  waitedMs: 0.9 * now,
  pulse: 0.9 * now,
  crowdedMs: now,
});
/** A mostly idle process on a machine without spare CPU. */
export const crowded: ProcessorScript = (now) => ({ ...idling(now), crowdedMs: now });
/** A stopped process: neither running nor runnable, however busy the machine is. */
export const stopped: ProcessorScript = (now) => ({
  usedMs: 0,
  waitedMs: 0,
  pulse: 0,
  crowdedMs: now,
});
