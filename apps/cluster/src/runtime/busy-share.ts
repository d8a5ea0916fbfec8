import { performance } from "node:perf_hooks";

/** Returns a function that reports the fraction of time this thread was busy since the previous call. */
export function busyShareSinceLast(): () => number {
  let before = performance.eventLoopUtilization();
  return () => {
    const now = performance.eventLoopUtilization();
    const { utilization } = performance.eventLoopUtilization(now, before);
    before = now;
    return utilization;
  };
}
