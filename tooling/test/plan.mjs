/** Decides from the flags and the recorded results which parts of the suite run, and when. */
import { parseArgs } from "node:util";
import { statusOn } from "./results.mjs";

/**
 * @typedef {object} Flags
 * @property {string[] | undefined} names of parts or groups
 * @property {"all" | "resume" | "not-passed"} selection
 * @property {"run" | "list" | "report"} action
 * @property {number} minutes no part starts after this time
 * @property {number} limitMs a part that still runs after this time is stopped
 * @property {number} jobs how many parts may run at once
 * @property {boolean} isFull
 * @property {boolean} isRelease
 * @property {boolean} isJson
 */

/** Every other part needs it, and it takes under a second when nothing has changed. */
export const SET_UP = "set-up";

/** For the usual parts together. Others, and named ones, have only their own limits. */
const USUAL_LIMIT_MS = 29.5 * 60_000;

/**
 * @param {string[]} args
 * @returns {Flags}
 * @throws {Error} naming the wrong flag
 */
export function readFlags(args) {
  const flag = /** @type {const} */ ({ type: "boolean", default: false });
  const text = /** @type {const} */ ({ type: "string" });
  const { values } = parseArgs({
    args,
    options: {
      full: flag,
      release: flag,
      json: flag,
      resume: flag,
      "not-passed": flag,
      list: flag,
      report: flag,
      parts: text,
      minutes: text,
      jobs: text,
    },
  });
  if (values.resume && values["not-passed"]) throw new Error("--resume and --not-passed cannot be combined");
  const minutes = Number(values.minutes ?? Number.POSITIVE_INFINITY);
  if (!(minutes > 0)) throw new Error(`--minutes: expected a number above 0, got "${values.minutes}"`);
  const jobs = Number(values.jobs ?? (values.parts === undefined ? 2 : 1));
  if (!Number.isInteger(jobs) || jobs < 1)
    throw new Error(`--jobs: expected a whole number above 0, got "${values.jobs}"`);
  const isFull = values.full || values.release;
  return {
    names: values.parts?.split(","),
    selection: values.resume ? "resume" : values["not-passed"] ? "not-passed" : "all",
    action: values.report ? "report" : values.list ? "list" : "run",
    minutes,
    limitMs: isFull || values.parts !== undefined ? Number.POSITIVE_INFINITY : USUAL_LIMIT_MS,
    jobs,
    isFull,
    isRelease: values.release,
    isJson: values.json,
  };
}

/**
 * @template {{ name: string, aliases?: string[] }} Part
 * @param {Part[]} parts
 * @param {string[]} names of parts or groups
 * @returns {Part[]} in the order of the names
 * @throws {Error} for an unknown name
 */
export function partsNamed(parts, names) {
  const found = names.flatMap((name) => {
    const matches = parts.filter((part) => part.name === name || part.aliases?.includes(name));
    if (matches.length > 0) return matches;
    throw new Error(`unknown part "${name}"; expected one of ${parts.map((part) => part.name).join(", ")}`);
  });
  return [...new Set([...found.filter(({ name }) => name === SET_UP), ...found])];
}

/**
 * @template {{ name: string }} Part
 * @param {Part[]} parts
 * @param {Flags["selection"]} selection
 * @param {import("./results.mjs").Results} results
 * @param {string} commit
 * @returns {Part[]}
 */
export function partsToRun(parts, selection, results, commit) {
  if (selection === "all") return parts;
  return parts.filter(({ name }) => {
    const status = statusOn(results[name], commit);
    return name === SET_UP || (selection === "resume" ? status === "not run" : status !== "passed");
  });
}

/**
 * Runs the parts in order. Consecutive parts that can share the machine run `jobs` at a time, the longest first, so that
 * none is left to run alone at the end. Parts with the same lock never overlap.
 * @template {{ minutes: number, lock?: string }} Part
 * @param {Part[]} parts
 * @param {{ jobs: number, sharing: Part[] }} options
 * @param {(part: Part) => Promise<void>} run
 */
export async function runSideBySide(parts, { jobs, sharing }, run) {
  const waiting = [...parts];
  while (waiting.length > 0) {
    const alone = jobs === 1 ? 0 : waiting.findIndex((part) => !sharing.includes(part));
    const group = waiting.splice(0, alone === -1 ? waiting.length : Math.max(alone, 1));
    group.sort((one, other) => other.minutes - one.minutes);
    /** @type {Map<Part, Promise<unknown>>} */
    const running = new Map();
    while (group.length + running.size > 0) {
      const held = [...running.keys()].map(({ lock }) => lock);
      const next = running.size < jobs ? group.find(({ lock }) => !(lock && held.includes(lock))) : undefined;
      if (next === undefined) await Promise.race(running.values());
      else {
        group.splice(group.indexOf(next), 1);
        const ended = run(next).then(() => running.delete(next));
        running.set(next, ended);
      }
    }
  }
}
