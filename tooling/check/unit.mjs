/**
 * Runs vitest and counts its tests. A test may skip itself at run time if a program that it needs is not installed (a
 * lint rule forbids other skips); it counts as neither passed nor failed.
 */
import { existsSync, mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join, relative } from "node:path";
import { stripVTControlCharacters } from "node:util";
import { projectRoot } from "../setup/workspaces.mjs";
import { runGroup } from "../test/process-group.mjs";

/** @typedef {import("../test/count.mjs").Count} Count */

/**
 * @typedef {object} VitestReport the parts read of vitest's JSON report
 * @property {number} numPassedTests
 * @property {number} numFailedTests
 * @property {number} numTodoTests
 * @property {VitestFile[]} testResults
 */

/**
 * @typedef {object} VitestTest
 * @property {string} status
 * @property {string} fullName
 * @property {string[] | null} failureMessages
 * @property {{ skippedBecause?: string }} [meta] set by `skip-reasons.mjs`
 */

/** @typedef {{ name: string, status: string, message: string, assertionResults: VitestTest[] }} VitestFile */

const MAX_ERROR_CHARACTERS = 300;

/**
 * @param {VitestFile} file
 * @returns {string[]} one line for each failed test, or one for the file if it failed outside its tests
 */
function failuresOf({ name, status, message, assertionResults }) {
  const path = relative(projectRoot, name);
  /** @param {string} text */
  const summary = (text) =>
    stripVTControlCharacters(text).split("\n    at ")[0]?.replace(/\s+/g, " ").slice(0, MAX_ERROR_CHARACTERS);
  const lines = assertionResults
    .filter((test) => test.status === "failed")
    .map(({ fullName, failureMessages }) => `${path} > ${fullName}: ${summary(failureMessages?.[0] ?? "")}`);
  return lines.length === 0 && status === "failed" ? [`${path}: ${summary(message)}`] : lines;
}

/**
 * @param {VitestReport} report
 * @returns {Count} a file that could not even be loaded counts as one failed test
 */
export function countVitest(report) {
  const brokenFiles = report.testResults.filter(
    ({ status, assertionResults }) => status === "failed" && assertionResults.length === 0,
  ).length;
  const failures = report.testResults.flatMap(failuresOf);
  const reasons = report.testResults
    .flatMap(({ assertionResults }) => assertionResults)
    .flatMap(({ meta }) => meta?.skippedBecause ?? []);
  const skips = [...new Set(reasons)].map((reason) => ({
    reason,
    tests: reasons.filter((each) => each === reason).length,
  }));
  return {
    passed: report.numPassedTests,
    failed: report.numFailedTests + report.numTodoTests + brokenFiles,
    ...(failures.length > 0 && { failures }),
    ...(skips.length > 0 && { skips }),
  };
}

/**
 * @param {{ args: string[], limitMs: number, environment?: NodeJS.ProcessEnv, reporter?: string }} options
 * @returns {Promise<Count>}
 */
export async function runVitest({ args, limitMs, environment, reporter = "default" }) {
  const folder = mkdtempSync(join(tmpdir(), "redoubt-unit-"));
  const reportPath = join(folder, "report.json");
  const errorsPath = join(folder, "unhandled.txt");
  try {
    const own = ["skip-reasons.mjs", "unhandled-errors.mjs"].map((file) => join(projectRoot, "tooling/check", file));
    // Reporters run in this order, and the JSON report must include the reasons for skips.
    const reporters = [reporter, ...own, "json"];
    const command = ["node_modules/vitest/vitest.mjs", "run", ...reporters.map((each) => `--reporter=${each}`)];
    const { code, reason } = await runGroup(
      process.execPath,
      [...command, `--outputFile.json=${reportPath}`, ...args],
      { limitMs, environment: { ...(environment ?? process.env), REDOUBT_UNHANDLED_ERRORS: errorsPath } },
    );
    const count = readCount(reportPath);
    if (count === undefined) return { passed: 0, failed: 1, reason: reason ?? "vitest wrote no report" };
    if (code === 0 || count.failed > 0) return count;
    const unhandled = existsSync(errorsPath) ? readFileSync(errorsPath, "utf8") : undefined;
    return { ...count, failed: 1, reason: reason ?? unhandled ?? "vitest failed" };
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
