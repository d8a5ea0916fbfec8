/**
 * Aligns the periodic work of idle servers to multiples of its period in wall-clock time, because waking up costs more
 * than the work itself.
 */
import type { Instant } from "./core.ts";

/** So near a beat it is that beat: the two clocks are not read at the same time. */
const EARLY_MS = 5;

/** On the monotonic clock; a period from now at most, and a few milliseconds. */
export const nextBeat = ({ now, wall }: Instant, periodMs: number): number =>
  now + EARLY_MS + periodMs - (Math.abs(wall + EARLY_MS) % periodMs);
