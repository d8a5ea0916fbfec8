/**
 * Aligns the periodic work of idle servers to multiples of its period in wall-clock time, because waking up costs more
 * than the work itself.
 */
import type { Instant } from "./core.ts";

/** Within this margin a beat counts as reached, because the two clocks are not read at the same instant. */
const EARLY_MS = 5;

/** Monotonic time of the next beat, at most one period and a few milliseconds from now. */
export const nextBeat = ({ now, wall }: Instant, periodMs: number): number =>
  now + EARLY_MS + periodMs - (Math.abs(wall + EARLY_MS) % periodMs);
