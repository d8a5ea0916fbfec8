/**
 * Spreads a scheduled backup over the time that it has, on a machine without spare CPU time. It rests freely at first.
 * Then it works just enough to end in time, because a sprint at a deadline would slow requests down.
 */
import { SpareCpu } from "../runtime/spare-cpu.ts";

/** The backup should end after this many times `yieldMs`. */
const TARGET_FACTOR = 3;
/** Each step's part of the whole work. Verifying reads only the compressed file. */
const STEPS = { saving: { before: 0, own: 2 / 3 }, verifying: { before: 2 / 3, own: 1 / 3 } } as const;

type Step = keyof typeof STEPS;

export const isBehind = (step: Step, shareOfStep: number, elapsedMs: number, yieldMs: number): boolean =>
  STEPS[step].before + STEPS[step].own * shareOfStep < (elapsedMs / yieldMs - 1) / (TARGET_FACTOR - 1);

/** Returns the rests for each step. A backup without `yieldMs` has none. */
export function paceOf(yieldMs: number | undefined, shareOfStep: () => number): (step: Step) => SpareCpu | undefined {
  const startedAt = performance.now();
  return (step) =>
    yieldMs ? new SpareCpu(() => isBehind(step, shareOfStep(), performance.now() - startedAt, yieldMs)) : undefined;
}
