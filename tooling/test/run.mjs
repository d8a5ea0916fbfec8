/**
 * `npm test`, `test:full` and `test:release`: runs the parts, each within its own time limit, continues after a
 * failure, and ends with the one line `N passed, N failed` (with `--json`: the same as JSON, with the parts).
 * The last two record each result, and their totals include the recorded results of the parts that they did not repeat.
 */
import { join } from "node:path";
import { runSteps } from "../check/check.mjs";
import { runVitest } from "../check/unit.mjs";
import { prepare } from "../setup/prepare.mjs";
import { closeScratch, openScratch } from "../setup/scratch.mjs";
import { projectRoot } from "../setup/workspaces.mjs";
import { describeFailures, sum } from "./count.mjs";
import { allParts, fullParts, sharingParts, usualParts } from "./parts.mjs";
import { partsNamed, partsToRun, readFlags, runSideBySide, SET_UP } from "./plan.mjs";
import { runPlaywright } from "./playwright.mjs";
import { currentCommit, RESULTS_FILE, readResults, recordResult, resultTable, statusOn } from "./results.mjs";

/** @typedef {import("./count.mjs").Count} Count */
/** @typedef {import("./parts.mjs").Part} Part */
/** @typedef {import("./plan.mjs").Flags} Flags */
/** @typedef {import("./results.mjs").PartResult} PartResult */

const resultsFile = join(projectRoot, RESULTS_FILE);

/** @param {string} line */
const print = (line) => process.stdout.write(`${line}\n`);

/** @param {Part} part @param {number} limitMs @returns {Promise<Count>} */
async function execute({ name, unit, browser, env }, limitMs) {
  const environment = { ...process.env, ...env };
  if (name === SET_UP) return prepare(projectRoot, "all").then(() => ({ passed: 1, failed: 0 }));
  if (name === "check") return runSteps(undefined);
  if (unit) return runVitest({ args: unit, limitMs, environment });
  // The folder is made here, so that the clusters in it are stopped even if the test's process is killed.
  const scratch = await openScratch(name);
  Object.assign(environment, { E2E_DATA: scratch.data, E2E_PORT_BASE: String(scratch.portBase) });
  const args = ["--config", "e2e/vitest.config.ts", "--project", name];
  const count = await (browser
    ? runPlaywright(scratch, limitMs, environment)
    : runVitest({ args, limitMs, environment, reporter: "verbose" }));
  const keepFolder = count.failed > 0 && process.env.CI !== "true";
  await closeScratch(scratch, { keepFolder });
  if (keepFolder) process.stderr.write(`data and logs kept in ${scratch.data}\n`);
  return count.passed + count.failed > 0 ? count : { reason: "every test was skipped", ...count };
}

/**
 * @param {Part} part
 * @param {number} leftMs
 * @returns {Promise<PartResult>}
 */
async function runPart(part, leftMs) {
  const startedAtMs = performance.now();
  const limitMs = Math.min(part.minutes * 60_000, leftMs);
  print(`\n== ${part.name} (at most ${Math.round(limitMs / 1000)} s)`);
  /** @type {Count} */
  let count;
  try {
    count = limitMs > 0 ? await execute(part, limitMs) : { passed: 0, failed: 1, reason: "no time was left for it" };
  } catch (error) {
    count = { passed: 0, failed: 1, reason: /** @type {Error} */ (error).message };
  }
  const seconds = Math.round((performance.now() - startedAtMs) / 1000);
  const why = count.reason === undefined ? "" : `: ${count.reason}`;
  print(`== ${part.name}: ${count.passed} passed, ${count.failed} failed in ${seconds} s${why}`);
  return { ...count, name: part.name, seconds };
}

let isInterrupted = false;
for (const signal of /** @type {const} */ (["SIGINT", "SIGTERM", "SIGHUP"])) {
  process.on(signal, () => {
    isInterrupted = true;
  });
}

/**
 * @param {Part[]} parts
 * @param {Flags} flags
 * @param {string} commit
 * @returns {Promise<PartResult[]>}
 */
async function runParts(parts, { isFull, minutes, limitMs, jobs }, commit) {
  if (!parts.some(({ name }) => name === SET_UP)) await prepare(projectRoot, "all");
  const startedAtMs = performance.now();
  /** @type {PartResult[]} */
  const results = [];
  await runSideBySide(parts, { jobs, sharing: sharingParts }, async (part) => {
    const elapsedMs = performance.now() - startedAtMs;
    if (isInterrupted || elapsedMs > minutes * 60_000) return;
    const result = await runPart(part, limitMs - elapsedMs);
    results.push(result);
    if (!isFull || isInterrupted) return;
    if (currentCommit() === commit) recordResult(resultsFile, result, commit);
    else print(`== ${part.name}: not recorded, because the sources have changed since this run began`);
  });
  return results;
}

/**
 * @param {Part[]} wanted
 * @param {PartResult[]} known
 * @param {Flags} flags
 * @returns {number} exit code: 1 if a part failed, 3 if none failed but some have not run
 */
function summarize(wanted, known, { isJson }) {
  const total = sum(known);
  // An interrupted part has counted itself, but a run that is interrupted between two parts must fail too.
  if (isInterrupted) total.failed = Math.max(1, total.failed);
  const notRun = wanted.map(({ name }) => name).filter((name) => !known.some((result) => result.name === name));
  for (const line of known.flatMap((result) => describeFailures(result.name, result))) print(line);
  if (notRun.length > 0) print(`Not run on this commit: ${notRun.join(", ")}`);
  print(isJson ? JSON.stringify({ ...total, parts: known, notRun }) : `${total.passed} passed, ${total.failed} failed`);
  if (total.failed > 0) return 1;
  return notRun.length > 0 ? 3 : 0;
}

/**
 * @param {Flags} flags
 * @returns {Promise<number>} exit code
 */
async function main(flags) {
  const tier = flags.isRelease ? allParts : flags.isFull ? [...usualParts, ...fullParts] : usualParts;
  const wanted = flags.names ? partsNamed(allParts, flags.names) : tier;
  const commit = currentCommit();
  const recorded = flags.isFull ? readResults(resultsFile) : {};
  const due = partsToRun(wanted, flags.selection, recorded, commit);
  /** @param {Part[]} parts */
  const namesOf = (parts) => parts.map(({ name }) => name);
  /** @param {string} name */
  const recordedOnCommit = (name) => (statusOn(recorded[name], commit) === "not run" ? [] : (recorded[name] ?? []));

  if (flags.action === "list") {
    print(flags.isJson ? JSON.stringify({ parts: namesOf(due) }) : namesOf(due).join("\n"));
    return 0;
  }
  if (flags.action === "report") {
    print(`${resultTable(namesOf(wanted), recorded)}\n\nThe current commit is ${commit}.`);
    return summarize(wanted, namesOf(wanted).flatMap(recordedOnCommit), flags);
  }
  const fresh = await runParts(due, flags, commit);
  const known = wanted.flatMap(({ name }) => fresh.find((result) => result.name === name) ?? recordedOnCommit(name));
  print("");
  for (const { name, passed, failed, seconds } of known)
    print(`${name.padEnd(22)} ${String(passed).padStart(5)} passed ${String(failed).padStart(3)} failed ${seconds} s`);
  return summarize(wanted, known, flags);
}

try {
  process.exitCode = await main(readFlags(process.argv.slice(2)));
} catch (error) {
  const { message } = /** @type {Error} */ (error);
  process.stderr.write(`npm test: ${message}\n`);
  if (process.argv.includes("--json")) print(JSON.stringify({ error: message }));
  process.exitCode = 2;
}
