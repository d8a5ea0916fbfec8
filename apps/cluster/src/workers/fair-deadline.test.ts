import { afterEach, beforeEach, expect, test, vi } from "vitest";
import { AwaitedTime, FairDeadline } from "./fair-deadline.ts";

beforeEach(() => {
  vi.useFakeTimers({ toFake: ["setTimeout", "clearTimeout", "setImmediate", "performance"] });
});
afterEach(() => {
  vi.useRealTimers();
});

/** Milliseconds until a 1 000 ms deadline expires for a process that waits for this fraction of the time. */
async function overAfter(waitedShare: number): Promise<number> {
  const startedAt = performance.now();
  let overAt: number | undefined;
  const waited = (): number => waitedShare * (performance.now() - startedAt);
  const deadline = new FairDeadline(1_000, waited, () => {
    overAt = performance.now();
  });
  await vi.advanceTimersByTimeAsync(60_000);
  deadline.clear();
  return (overAt ?? Number.POSITIVE_INFINITY) - startedAt;
}

test("a process that could run has its deadline and no more", async () => {
  expect(await overAfter(0)).toBeLessThanOrEqual(1_020);
  expect(await overAfter(0)).toBeGreaterThanOrEqual(1_000);
});

test("time spent waiting for a CPU extends the deadline", async () => {
  expect(await overAfter(0.9)).toBeGreaterThanOrEqual(5_000);
  expect(await overAfter(0.9)).toBeLessThan(10_000);
});

test("a process that gets no CPU at all does not time out", async () => {
  expect(await overAfter(1)).toBe(Number.POSITIVE_INFINITY);
});

test("a deadline that was met never fires", async () => {
  const onOver = vi.fn();
  const deadline = new FairDeadline(1_000, () => 0, onOver);
  await vi.advanceTimersByTimeAsync(999);
  deadline.clear();
  await vi.advanceTimersByTimeAsync(10_000);
  expect(onOver).not.toHaveBeenCalled();
});

test("concurrent waits for objects are counted once", async () => {
  const awaited = new AwaitedTime();
  awaited.begin();
  await vi.advanceTimersByTimeAsync(100);
  awaited.begin();
  awaited.end();
  await vi.advanceTimersByTimeAsync(100);
  expect(awaited.ms).toBe(200);
  awaited.end();
  awaited.end();
  await vi.advanceTimersByTimeAsync(100);
  expect(awaited.ms).toBe(200);
});
