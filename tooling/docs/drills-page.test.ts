import { describe, expect, test } from "vitest";
import { drillsPage, summarize } from "./drills-page.mjs";

type Report = Parameters<typeof drillsPage>[0][number];

const pageOf = (reports: Report[]) => drillsPage(reports, "2 cores");

const report = (drill: string, change: Partial<Report> = {}): Report => ({
  drill,
  title: `title of ${drill}`,
  detected: true,
  by: "an acceptance test failed",
  evidence: null,
  detectedInMs: 100,
  containedInMs: 400,
  wrongReplyReleased: 0,
  bystandersHarmed: 0,
  requests: 50,
  verdict: "detected",
  ...change,
});

describe("the page of drills", () => {
  const reports = [
    report("F1", { verdict: "survived", detectedInMs: 9_000 }),
    report("A10", { detectedInMs: 300 }),
    report("A2"),
    report("A33", { verdict: "open", detected: false, detectedInMs: null, containedInMs: null }),
    report("B1", { verdict: "failed", bystandersHarmed: 2, by: "a | b" }),
  ];

  test("lists every drill once, in the order of the catalogue", () => {
    const rows = pageOf(reports)
      .split("\n")
      .filter((line) => /^\| [A-Z]\d/.test(line));
    expect(rows.map((line) => line.split(" | ")[0])).toEqual(["| A2", "| A10", "| A33", "| B1", "| F1"]);
    expect(rows[3]).toContain("a \\| b");
  });

  test("counts failures as what they are", () => {
    expect(summarize(reports)).toEqual({
      detected: 2,
      survived: 1,
      leaked: 0,
      failed: 1,
      open: 1,
      wrongRepliesReleased: 0,
      bystandersHarmed: 2,
      medianDetectionMs: 100,
    });
    expect(pageOf(reports)).toContain("2 detected, 1 survived, 0 leaked, 1 failed.");
    expect(pageOf(reports)).toContain("on a cluster of its own and 2 cores.");
  });

  test("counts leaked secrets as wrong replies, in the headline and in the table", () => {
    const evidence = { kind: "server.discarded", cause: "confidentiality", leakedReplies: 128 };
    const page = pageOf([...reports, report("A13", { evidence, verdict: "leaked" })]);
    expect(page).toContain("2 detected, 1 survived, 1 leaked, 1 failed.");
    expect(page).toContain("Wrong replies released: 128. **A13 leaked a secret in 128 replies**");
    expect(page).toMatch(/^\| A13 .* \| 128 \| 0 \| 50 \|$/m);
    expect(pageOf(reports)).toContain("Wrong replies released: 0.\n");
  });

  test("is the same for the same results in any order", () => {
    expect(pageOf([...reports].reverse())).toBe(pageOf(reports));
  });
});
