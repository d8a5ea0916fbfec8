/** Runs the browser tests and counts them. A flaky test and a skipped one count as failed. Without a browser, only CI fails. */
import { existsSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { NoBrowser, requireBrowser } from "../setup/browser.mjs";
import { scratchEnvironment } from "../setup/scratch.mjs";
import { runGroup } from "./process-group.mjs";

/** @typedef {import("./count.mjs").Count} Count */
/** @typedef {{ specs?: { ok: boolean, file: string, title: string }[], suites?: Suite[] }} Suite */
/** @typedef {Suite & { stats?: { expected: number, unexpected: number, flaky: number, skipped: number } }} Report */

/**
 * @param {string} report the JSON report; empty when there is none
 * @param {number} code exit code of Playwright
 * @param {string} [reason] why it was ended, when it was
 * @returns {Count}
 */
export function countPlaywright(report, code, reason) {
  const { stats, ...root } = parse(report);
  if (stats === undefined)
    return { passed: 0, failed: 1, reason: reason ?? `Playwright exited with code ${code}, without a report` };
  const passed = stats.expected;
  const failed = stats.unexpected + stats.flaky + stats.skipped;
  const failures = failuresOf(root);
  if (failed > 0) return { passed, failed, ...(failures.length > 0 && { failures }) };
  if (code !== 0) return { passed, failed: 1, reason: reason ?? `Playwright exited with code ${code}` };
  return passed === 0 ? { passed, failed: 1, reason: "ran no test" } : { passed, failed };
}

/**
 * @param {Suite} suite
 * @returns {string[]}
 */
function failuresOf({ specs = [], suites = [] }) {
  const own = specs.filter(({ ok }) => !ok).map(({ file, title }) => `${file} > ${title}`);
  return [...own, ...suites.flatMap(failuresOf)];
}

/**
 * @param {string} report
 * @returns {Report} empty if it is not JSON
 */
function parse(report) {
  try {
    return JSON.parse(report) ?? {};
  } catch {
    return {};
  }
}

/**
 * @param {import("../setup/scratch.mjs").Scratch} scratch
 * @param {number} limitMs
 * @param {NodeJS.ProcessEnv} variables
 * @returns {Promise<Count>}
 */
export async function runPlaywright(scratch, limitMs, variables) {
  const path = join(scratch.data, "report.json");
  /** @param {string} browser @param {string[]} flags */
  const run = async (browser, flags) => {
    const own = { REDOUBT_CHROMIUM: browser, PLAYWRIGHT_JSON_OUTPUT_NAME: path };
    const environment = { ...variables, ...scratchEnvironment(scratch), ...own };
    const args = ["node_modules/@playwright/test/cli.js", "test", "-c", "e2e", ...flags];
    const ended = await runGroup(process.execPath, args, { limitMs, environment });
    return { ...ended, report: existsSync(path) ? readFileSync(path, "utf8") : "" };
  };
  try {
    const { report, code, reason } = await run(await requireBrowser(), ["--reporter=list,json"]);
    return countPlaywright(report, code, reason);
  } catch (error) {
    if (!(error instanceof NoBrowser) || variables.CI) throw error;
    // The settings need a program, which a listing does not launch.
    const { report, code, reason } = await run(process.execPath, ["--list", "--reporter=json"]);
    const tests = parse(report).stats?.skipped;
    if (!tests) return countPlaywright(report, code, reason);
    return { passed: 0, failed: 0, skips: [{ reason: error.message, tests }] };
  }
}
