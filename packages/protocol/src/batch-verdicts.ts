/**
 * Counts testers' verdicts on a batch. Votes count per entry, because correct testers can differ over a leak: a batch is
 * valid when every entry has enough passes, even if no single tester passed them all (docs/internals/protocol.md §3).
 */
import type { NotPassed } from "@redoubt/shared";

const countNotPassing = (verdicts: readonly NotPassed[], index: number): number =>
  verdicts.filter((notPassed) => notPassed.includes(index)).length;

/** True if every entry has `needed` passes. */
export const isPassedThroughout = (verdicts: readonly NotPassed[], needed: number): boolean =>
  verdicts.length >= needed &&
  verdicts.every((notPassed) =>
    notPassed.every((index) => verdicts.length - countNotPassing(verdicts, index) >= needed),
  );

/**
 * True if every entry before this position has `needed` passes. Too few objections prove nothing, because a faulty tester
 * may pass the entry that caused a later failure.
 */
export const isPassedBefore = (verdicts: readonly NotPassed[], position: number, needed: number): boolean =>
  position === 0 ||
  isPassedThroughout(
    verdicts.map((notPassed) => notPassed.filter((index) => index < position)),
    needed,
  );
