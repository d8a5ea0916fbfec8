import { performance } from "node:perf_hooks";

/** What it returns says in which part of the time since it was called last this thread had something to do. */
export function busyShareSinceLast(): () => number {
  let before = performance.eventLoopUtilization();
  return () => {
    const now = performance.eventLoopUtilization();
    const { utilization } = performance.eventLoopUtilization(now, before);
    before = now;
    return utilization;
  };
}
