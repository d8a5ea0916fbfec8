import { expect, test } from "vitest";
import { summarize } from "./drill-summary.mjs";

type Report = Parameters<typeof summarize>[0][number];

const report = (drill: string, change: Partial<Report> = {}): Report => ({
  drill,
  by: "an acceptance test failed",
  detectedInMs: 100,
  wrongReplyReleased: 0,
  bystandersHarmed: 0,
  verdict: "detected",
  ...change,
});

test("failures and leaks are counted as what they are, and survived faults have no detection time", () => {
  const reports = [
    report("F1", { verdict: "survived", detectedInMs: 9_000 }),
    report("A10", { detectedInMs: 300 }),
    report("A2"),
    report("A13", { verdict: "leaked" }),
    report("A33", { verdict: "open", detectedInMs: null }),
    report("B1", { verdict: "failed", bystandersHarmed: 2, wrongReplyReleased: 1 }),
  ];
  expect(summarize(reports)).toEqual({
    detected: 2,
    survived: 1,
    leaked: 1,
    failed: 1,
    open: 1,
    wrongRepliesReleased: 1,
    bystandersHarmed: 2,
    medianDetectionMs: 100,
  });
});
