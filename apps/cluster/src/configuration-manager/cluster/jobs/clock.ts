/** The time and the timers of jobs. */
import { setTimeout as pause } from "node:timers/promises";
import { inStep } from "../../../runtime/in-step.ts";

export const systemClock = {
  /** Epoch milliseconds. */
  now: (): number => Date.now(),
  monotonicMs: (): number => performance.now(),
  sleep: (ms: number, signal: AbortSignal): Promise<void> => pause(ms, undefined, { signal }),
  /** Runs `work` in the next turn of the event loop, and then periodically until the signal is aborted. */
  repeat(work: () => unknown, periodMs: number, signal: AbortSignal): void {
    if (signal.aborted) return;
    setImmediate(work);
    signal.addEventListener("abort", inStep(work, periodMs));
  },
};

export type Clock = typeof systemClock;
