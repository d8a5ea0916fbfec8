import { expect, test } from "vitest";
import { MachineShare } from "./share.ts";

/** The pause after each of several requests that take a second in the lane. */
function pausesAfter(outcomes: readonly boolean[], othersPerSecond: number): number[] {
  const share = new MachineShare();
  return outcomes.map((hasPassed) => {
    const start = share.begin(share.pausedUntil);
    share.verified += othersPerSecond;
    share.endRequest(start, start.at + 1_000, hasPassed);
    return Math.max(0, share.pausedUntil - start.at - 1_000);
  });
}

test("the lane's pause doubles with failures in a row, up to a limit, and a pass resets it", () => {
  const pauses = pausesAfter([false, false, false, false, true, false], 100);
  expect(pauses).toEqual([8_000, 16_000, 32_000, 32_000, 8_000, 8_000]);
});

test("a quiet cluster does not pause", () => {
  expect(pausesAfter([false, false, false], 2)).toEqual([0, 0, 0]);
});
