/**
 * Regular work of many processes at the same moments: each period ends with the clock's, so that whoever is told something by
 * several others is woken once for all of them, and a machine with nothing to do sleeps in between.
 */

/** Milliseconds from now. Timers may come a little early: what is that near is the step at hand. */
export function untilStep(periodMs: number): number {
  const left = periodMs - (Date.now() % periodMs);
  return left < periodMs / 4 ? left + periodMs : left;
}

/**
 * Until the function is called that it returns. The first time comes after a quarter of a period at least.
 * @param period milliseconds, or who says them for each next time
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
