/**
 * An intruder that switches behaviours: some are active for a while, then others, or none. It can switch during a
 * multicast, so that replicas receive one change as altered by different behaviours.
 */
import type { Random } from "@redoubt/protocol";
import type { Adversary } from "./adversary.ts";

/** The maximum number of messages and results between two switches. */
const STRETCH_MAX = 160;
/** The share of behaviours that are active at a time. */
const SHARE = 0.6;

/**
 * For `together`: whether a behaviour is active now. Time is measured in calls, of which each message makes at least
 * one.
 */
export function shifting(parts: readonly Adversary[], random: Random): (part: Adversary) => boolean {
  let left = 0;
  let active: ReadonlySet<Adversary> = new Set();
  return (part) => {
    if (left-- <= 0) {
      left = 1 + Math.floor(random() * STRETCH_MAX * parts.length);
      active = new Set(parts.filter(() => random() < SHARE));
    }
    return active.has(part);
  };
}
