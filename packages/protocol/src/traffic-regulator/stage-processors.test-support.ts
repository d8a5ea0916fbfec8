/** The CPU readings that node agents take of late processes in scripted regulator tests. */
import type { ProcessorReading } from "@redoubt/shared";

/** Since the process was there, by the time now. */
export type ProcessorScript = (now: number) => Omit<ProcessorReading, "atMs">;

/** A machine with room, and a process that has little to do. */
export const idling: ProcessorScript = (now) => ({
  usedMs: now / 100,
  waitedMs: 0,
  pulse: now / 100,
  crowdedMs: 0,
});
/** Alone on a machine with room, and computing all the time. */
export const computing: ProcessorScript = (now) => ({ ...idling(now), usedMs: now });
/** Ready to run nearly all the time, on a machine where many are. */
export const starving: ProcessorScript = (now) => ({
  usedMs: now / 20,
  waitedMs: 0.9 * now,
  pulse: 0.9 * now,
  crowdedMs: now,
});
/** It has little to do, on a machine that has no room. */
export const crowded: ProcessorScript = (now) => ({ ...idling(now), crowdedMs: now });
/** Stopped: it neither runs nor wants to, however busy the machine is. */
export const stopped: ProcessorScript = (now) => ({
  usedMs: 0,
  waitedMs: 0,
  pulse: 0,
  crowdedMs: now,
});
