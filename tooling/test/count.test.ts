import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { describe, expect, test } from "vitest";
import { countVitest, runVitest } from "../check/unit.mjs";
import { projectRoot } from "../setup/workspaces.mjs";
import { describeFailures, sum } from "./count.mjs";
import { countPlaywright } from "./playwright.mjs";
import { runGroup } from "./process-group.mjs";
import { testFolder } from "./test-folder.test-support.ts";

describe("reports of test runners", () => {
  test("an unfinished unit test counts as failed, and so does a file that does not load; one that lacks its program does not count", () => {
    const report = {
      numPassedTests: 5,
      numFailedTests: 1,
      numPendingTests: 1,
      numTodoTests: 1,
      testResults: [
        { name: `${projectRoot}/a.test.ts`, status: "failed", message: "Cannot find module", assertionResults: [] },
        {
          name: `${projectRoot}/b.test.ts`,
          status: "failed",
          message: "",
          assertionResults: [
            { status: "passed", fullName: "adds", failureMessages: [] },
            { status: "failed", fullName: "divides", failureMessages: ["expected 1\nto be 2\n    at b.test.ts:3"] },
          ],
        },
      ],
    };
    expect(countVitest(report)).toEqual({
      passed: 5,
      failed: 3,
      failures: ["a.test.ts: Cannot find module", "b.test.ts > divides: expected 1 to be 2"],
    });
  });

  test("tests that skip themselves are counted by their reason, and one that a filter leaves out is not", async () => {
    const folder = testFolder();
    const source = `
      test("chosen: passes", () => {});
      test("chosen: needs a browser", ({ skip }) => skip("install Chromium"));
      describe("chosen: need a database", () => {
        beforeEach(({ skip }) => skip(true, "install PostgreSQL"));
        test("reads", () => {});
        test("writes", () => {});
      });
      test("left out", () => {});`;
    writeFileSync(join(folder, "a.test.mjs"), source);
    const args = ["--root", folder, "--globals", "-t", "chosen"];
    expect(await runVitest({ args, limitMs: 50_000, reporter: "dot" })).toEqual({
      passed: 1,
      failed: 0,
      skips: [
        { reason: "install Chromium", tests: 1 },
        { reason: "install PostgreSQL", tests: 2 },
      ],
    });
  });

  test("a failed browser test is named", () => {
    const stats = { expected: 1, unexpected: 1, flaky: 0, skipped: 0 };
    const specs = [true, false].map((ok) => ({ ok, file: "a.spec.ts", title: ok ? "opens" : "saves" }));
    const report = JSON.stringify({ stats, suites: [{ suites: [{ specs }] }] });
    expect(countPlaywright(report, 1).failures).toEqual(["a.spec.ts > saves"]);
  });

  test("a skipped or flaky browser test counts as failed", () => {
    const stats = { expected: 4, unexpected: 1, flaky: 1, skipped: 1 };
    expect(countPlaywright(JSON.stringify({ stats }), 1)).toEqual({ passed: 4, failed: 3 });
  });

  test("a browser run without a report or without a test has failed", () => {
    expect(countPlaywright("", 1)).toMatchObject({ failed: 1 });
    const stats = { expected: 0, unexpected: 0, flaky: 0, skipped: 0 };
    expect(countPlaywright(JSON.stringify({ stats }), 0)).toMatchObject({ failed: 1, reason: "ran no test" });
  });
});

test("the summary lists the first ten failures of a part and its reason, and nothing for a part that passed", () => {
  const failures = Array.from({ length: 12 }, (_, index) => `test ${index}`);
  const lines = describeFailures("unit", { passed: 0, failed: 12, failures, reason: "timed out" });
  expect(lines.slice(9)).toEqual(["FAILED unit: test 9", "FAILED unit: and 2 more", "FAILED unit: timed out"]);
  expect(describeFailures("hosts", { passed: 0, failed: 0, reason: "skipped" })).toEqual([]);
});

test("the summary has a line for each reason why tests were skipped", () => {
  const skips = [
    { reason: "no Chromium was found", tests: 3 },
    { reason: "needs root", tests: 1 },
  ];
  expect(describeFailures("unit", { passed: 5, failed: 0, skips })).toEqual([
    "SKIPPED unit, 3 tests: no Chromium was found",
    "SKIPPED unit, 1 test: needs root",
  ]);
});

test("parts add up", () => {
  expect(
    sum([
      { passed: 1, failed: 0 },
      { passed: 2, failed: 3 },
    ]),
  ).toEqual({ passed: 3, failed: 3 });
});

describe("a program with a time limit", () => {
  test("is ended with everything it started, and says so", async () => {
    const script =
      "require('node:child_process').spawn('sleep', ['1000'], { stdio: 'inherit' }); setInterval(() => {}, 1000)";
    const result = await runGroup(process.execPath, ["-e", script], { limitMs: 300 });
    expect(result.reason).toBe("did not end within 0 s");
    expect(result.code).not.toBe(0);
  });

  test("returns what it printed and its exit code", async () => {
    const result = await runGroup(process.execPath, ["-e", "console.log('done'); process.exitCode = 3"], {
      limitMs: 20_000,
    });
    expect(result).toEqual({ code: 3, output: "done\n" });
  });

  test("has a reason when it cannot be started", async () => {
    const result = await runGroup("/nowhere/program", [], { limitMs: 1000 });
    expect(result.reason).toContain("cannot be started");
  });
});
