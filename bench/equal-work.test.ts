import { expect, test } from "vitest";
import { assertEqualWork } from "./equal-work.mjs";

const judged = (workMs: number, total: number) => () =>
  assertEqualWork(workMs, { cpuMicrosecondsPerRequest: { total } } as never);

test("a run ends when computation does not cost what it was calibrated to", () => {
  expect(judged(10, 26_500)).toThrow("10 ms of computation took the unprotected server 26.5 ms");
  expect(judged(10, 3_800)).toThrow("3.8 ms");
  expect(judged(10, 10_960)).not.toThrow();
  expect(judged(0.1, 400)).not.toThrow();
});
