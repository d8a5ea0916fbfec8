/** The latest result of each part of the suite with the code that it ran on, so that a long run can be split up. */
import { execFileSync } from "node:child_process";
import { createHash } from "node:crypto";
import { existsSync, mkdirSync, readFileSync, renameSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { projectRoot } from "../setup/workspaces.mjs";

/**
 * @typedef {import("./count.mjs").Count & { name: string, seconds: number }} PartResult
 * @typedef {PartResult & { commit: string, node: string, finishedAt: string }} RecordedResult
 * @typedef {Record<string, RecordedResult>} Results by the name of the part
 * @typedef {"passed" | "failed" | "skipped" | "not run"} Status
 */

/** Relative to the root. */
export const RESULTS_FILE = ".test-full/results.json";

/** Stands for the commit outside a git checkout. No result counts for it, because a change would go unnoticed. */
export const UNKNOWN_COMMIT = "unknown";

/**
 * @param {string} [root]
 * @returns {string} the commit, followed by `+` and a digest of the uncommitted changes if there are any
 */
export function currentCommit(root = projectRoot) {
  /** @param {string[]} args */
  const git = (...args) => execFileSync("git", args, { cwd: root, stdio: "pipe", maxBuffer: 2 ** 30 });
  try {
    const commit = git("rev-parse", "HEAD").toString().slice(0, 12);
    const changes = git("diff", "--binary", "HEAD");
    const untracked = git("ls-files", "--others", "--exclude-standard", "-z").toString().split("\0").filter(Boolean);
    if (changes.length === 0 && untracked.length === 0) return commit;
    const digest = createHash("sha256").update(changes);
    for (const path of untracked) digest.update(`\0${path}\0`).update(contentOf(join(root, path)));
    return `${commit}+${digest.digest("hex").slice(0, 8)}`;
  } catch {
    return UNKNOWN_COMMIT;
  }
}

/** @param {string} path of a file, a broken link or a nested repository */
function contentOf(path) {
  try {
    return readFileSync(path);
  } catch {
    return "";
  }
}

/**
 * @param {string} file
 * @returns {Results}
 * @throws {Error} if the file is damaged
 */
export function readResults(file) {
  if (!existsSync(file)) return {};
  try {
    return { ...JSON.parse(readFileSync(file, "utf8")) };
  } catch (error) {
    throw new Error(`cannot read ${file} (${/** @type {Error} */ (error).message}); delete it to start again`);
  }
}

/**
 * @param {string} file
 * @param {PartResult} result
 * @param {string} commit
 */
export function recordResult(file, result, commit) {
  const recorded = { ...result, commit, node: process.version, finishedAt: new Date().toISOString() };
  const temporary = `${file}.${process.pid}`;
  mkdirSync(dirname(file), { recursive: true });
  writeFileSync(temporary, `${JSON.stringify({ ...readResults(file), [result.name]: recorded }, null, 2)}\n`);
  renameSync(temporary, file);
}

/**
 * @param {RecordedResult | undefined} result
 * @param {string} commit
 * @returns {Status} on that commit
 */
export function statusOn(result, commit) {
  if (result === undefined || result.commit !== commit || commit === UNKNOWN_COMMIT) return "not run";
  return statusOf(result);
}

/**
 * @param {PartResult} result
 * @returns {Status}
 */
function statusOf({ passed, failed }) {
  if (failed > 0) return "failed";
  return passed > 0 ? "passed" : "skipped";
}

/**
 * A Markdown table of the latest result of each part, whichever commit it is from.
 * @param {string[]} names
 * @param {Results} results
 * @returns {string}
 */
export function resultTable(names, results) {
  const rows = names.map((name) => {
    const result = results[name];
    if (result === undefined) return `| ${name} | not run | | | | |`;
    const { passed, failed, seconds, commit } = result;
    return `| ${name} | ${statusOf(result)} | ${passed} | ${failed} | ${seconds} | ${commit} |`;
  });
  return ["| Part | Result | Passed | Failed | Seconds | Commit |", "|---|---|---|---|---|---|", ...rows].join("\n");
}
