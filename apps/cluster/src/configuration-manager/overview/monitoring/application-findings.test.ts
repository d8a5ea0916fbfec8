import { expect, test } from "vitest";
import { applicationFindings } from "./application-findings.ts";

test("refused webhooks and a slow operation are warnings, and so is a failed index build for a day", () => {
  const refused = { count: 30, status: 401, cause: "No signature matches." };
  const sample = {
    refused: [
      { ...refused, name: "payments", isFailing: true },
      { ...refused, name: "forged", isFailing: false },
    ],
    operations: [{ operation: "search", slow: { p50Ms: 410, usualMs: 8 } }, { operation: "read" }],
    failedBuild: { version: 2, detail: "duplicates", endedAt: new Date(0).toISOString() },
  };
  expect(applicationFindings(sample, 1_000).map(({ title }) => title)).toEqual([
    "Incoming webhooks of payments are refused",
    "search is about 50 times slower than usual",
    "The index build of application version 2 failed",
  ]);
  expect(applicationFindings(sample, 24 * 3_600_000)).toHaveLength(2);
});

test("each edit that the active version needs is a warning", () => {
  const edits = ["payslip", "bonus"].map((type) => ({ where: `object ${type}`, field: "policy", message: "add one" }));
  expect(applicationFindings({ refused: [], operations: [], failedBuild: undefined, edits }, 0)).toMatchObject([
    { kind: "edits-required", name: "object payslip policy", detail: "object payslip, policy: add one" },
    { kind: "edits-required", name: "object bonus policy", detail: "object bonus, policy: add one" },
  ]);
});
