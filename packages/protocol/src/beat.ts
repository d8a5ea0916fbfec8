/**
 * Regular work of a resting server falls on the same moments as that of all others, when the time of day is a multiple of its
 * period: to be woken costs more than what it does then.
 */
import type { Instant } from "./core.ts";

/** So near a beat it is that beat: the two clocks are not read at the same time. */
const EARLY_MS = 5;

/** On the monotonic clock; a period from now at most, and a few milliseconds. */
export const nextBeat = ({ now, wall }: Instant, periodMs: number): number =>
  now + EARLY_MS + periodMs - (Math.abs(wall + EARLY_MS) % periodMs);
