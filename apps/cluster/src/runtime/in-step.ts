/**
 * Aligns periodic work across processes to the wall clock. A process that gets reports from several others then wakes
 * once for all of them, and an idle machine can sleep in between.
 */

/** Milliseconds until the next step. Timers can fire early, so a step that is very near counts as the current one. */
export function untilStep(periodMs: number): number {
  const left = periodMs - (Date.now() % periodMs);
  return left < periodMs / 4 ? left + periodMs : left;
}

/**
 * Runs `work` periodically until the returned function is called. The first run is at least a quarter period away.
 * @param period milliseconds, or a function that returns each next period
 */
export function inStep(work: (lateMs: number) => void, period: number | ((lateMs: number) => number)): () => void {
  let timer: NodeJS.Timeout;
  const plan = (lateMs: number): void => {
    const periodMs = typeof period === "number" ? period : period(lateMs);
    const waitMs = untilStep(periodMs);
    const dueAt = performance.now() + waitMs;
    timer = setTimeout(() => {
      const late = Math.max(0, performance.now() - dueAt);
      plan(late);
      work(late);
    }, waitMs);
  };
  plan(0);
  return () => clearTimeout(timer);
}
