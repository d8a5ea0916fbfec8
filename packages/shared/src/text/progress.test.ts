import { expect, test } from "vitest";
import { Countdown } from "./progress.ts";

/** Works off 1 000 units at these rates, one for each second, and returns the last estimate. */
function secondsLeftAfter(...phases: (readonly [seconds: number, perSecond: number])[]): number | null {
  const countdown = new Countdown();
  let [left, nowMs] = [1_000, 0];
  let { leftMs } = countdown.note(left, nowMs);
  for (const rate of phases.flatMap(([seconds, perSecond]) => Array<number>(seconds).fill(perSecond))) {
    [left, nowMs] = [left - rate, nowMs + 1_000];
    ({ leftMs } = countdown.note(left, nowMs));
  }
  return leftMs === null ? null : leftMs / 1_000;
}

test("a task that has not begun has no estimate, and its wait does not count afterwards", () => {
  expect([secondsLeftAfter([45, 0]), secondsLeftAfter([45, 0], [4, 25])]).toEqual([null, 36]);
});

test("the estimate follows a task that speeds up or slows down near its end", () => {
  expect(secondsLeftAfter([50, 1], [10, 25])).toBe(28);
  expect(secondsLeftAfter([30, 30], [12, 2])).toBe(38);
});

test("a short pause hardly changes the estimate of a long task", () => {
  expect([secondsLeftAfter([100, 1]), secondsLeftAfter([100, 1], [10, 0])]).toEqual([900, 1_080]);
});
