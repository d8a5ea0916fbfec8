/** The scrub's read rate: as slow as its period allows, and slower while the machine is busy. It reads no clock. */
import type { SweepPlan } from "@redoubt/protocol";

/** A background pass takes this fraction of its period on an idle machine, and the full period on a busy one. */
const PART_OF_PERIOD = 0.5;
/** A short journal is read in minutes, not in days. */
const CALM_BYTES_PER_SECOND = 256 * 1024;

/** `idle`: the fraction of recent CPU time that was unused. */
export function sweepRate(
  { withinMs, bytesPerSecondMax, snapshot }: Pick<SweepPlan, "withinMs" | "bytesPerSecondMax" | "snapshot">,
  journalBytes: number,
  idle: number,
): number {
  if (withinMs === undefined) return bytesPerSecondMax;
  const justInTime = ((journalBytes + (snapshot?.bytes ?? 0)) * 1000) / withinMs;
  const relaxedRate = Math.max(justInTime / PART_OF_PERIOD, CALM_BYTES_PER_SECOND);
  return Math.min(bytesPerSecondMax, justInTime + (relaxedRate - justInTime) * idle);
}
