/**
 * Runs vitest and counts its tests. A test may skip itself at run time if a program that it needs is not installed (a
 * lint rule forbids other skips); it counts as neither passed nor failed.
 */
import { mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { runGroup } from "../test/process-group.mjs";

/** @typedef {import("../test/count.mjs").Count} Count */

/**
 * @typedef {object} VitestReport the parts read of vitest's JSON report
 * @property {number} numPassedTests
 * @property {number} numFailedTests
 * @property {number} numTodoTests
 * @property {{ status: string, assertionResults: unknown[] }[]} testResults
 */

/**
 * @param {VitestReport} report
 * @returns {Count} a file that could not even be loaded counts as one failed test
 */
export function countVitest(report) {
  const brokenFiles = report.testResults.filter(
    ({ status, assertionResults }) => status === "failed" && assertionResults.length === 0,
  ).length;
  return {
    passed: report.numPassedTests,
    failed: report.numFailedTests + report.numTodoTests + brokenFiles,
  };
}

/**
 * @param {{ args: string[], limitMs: number, environment?: NodeJS.ProcessEnv, reporter?: string }} options
 * @returns {Promise<Count>}
 */
export async function runVitest({ args, limitMs, environment, reporter = "default" }) {
  const folder = mkdtempSync(join(tmpdir(), "redoubt-unit-"));
  const reportPath = join(folder, "report.json");
  try {
    const command = ["node_modules/vitest/vitest.mjs", "run", `--reporter=${reporter}`, "--reporter=json"];
    const { code, reason } = await runGroup(
      process.execPath,
      [...command, `--outputFile.json=${reportPath}`, ...args],
      { limitMs, environment },
    );
    const count = readCount(reportPath);
    if (count === undefined) return { passed: 0, failed: 1, reason: reason ?? "vitest wrote no report" };
    return code !== 0 && count.failed === 0 ? { ...count, failed: 1, reason: reason ?? "vitest failed" } : count;
  } finally {
    rmSync(folder, { recursive: true, force: true });
  }
}

/**
 * @param {string} path
 * @returns {Count | undefined}
 */
function readCount(path) {
  try {
    return countVitest(JSON.parse(readFileSync(path, "utf8")));
  } catch {
    return undefined;
  }
}
