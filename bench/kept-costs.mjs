/**
 * Saves the cost of a request per component to a file, and compares a later run with it. It compares CPU time, because
 * rates depend as much on other load as on the program. Each run is normalised by its own unprotected server, so that a
 * slower machine is not mistaken for a slower program.
 */
import { readFileSync, writeFileSync } from "node:fs";

/**
 * @typedef {object} Costs of one run
 * @property {string} commit
 * @property {number} callers
 * @property {string} profile
 * @property {number | null} plain CPU microseconds a request of the unprotected server, median; null when it was not measured
 * @property {Record<string, number[]>} components CPU microseconds a request, each round's
 *
 * @typedef {object} Growth
 * @property {string} component
 * @property {number} kept median
 * @property {number} now median, as the machine of the kept run would have it
 */

/** A component that costs this much more has grown. */
export const GROWTH_MAX = 0.15;
/** Below this part of the whole a component is too small to be told from chance. */
const PART_MIN = 0.02;

/** @param {readonly number[]} values */
const median = (values) => [...values].sort((left, right) => left - right)[Math.floor((values.length - 1) / 2)] ?? 0;

/**
 * Components that have grown: the median by more than 15 %, and every round now above every round kept, so that one disturbed
 * round is no growth.
 * @param {Costs} kept
 * @param {Costs} now
 * @returns {Growth[]}
 */
export function grownComponents(kept, now) {
  const scale = kept.plain !== null && now.plain !== null ? kept.plain / now.plain : 1;
  const least = PART_MIN * median(now.components.total ?? []) * scale;
  return Object.entries(now.components).flatMap(([component, rounds]) => {
    const before = kept.components[component] ?? [0];
    const after = rounds.map((cost) => cost * scale);
    const growth = { component, kept: median(before), now: median(after) };
    const isApart = Math.min(...after) > Math.max(...before);
    return isApart && growth.now > least && growth.now > growth.kept * (1 + GROWTH_MAX) ? [growth] : [];
  });
}

/** @param {string} file @param {Costs} costs */
export const keepCosts = (file, costs) => writeFileSync(file, `${JSON.stringify(costs, undefined, 2)}\n`);

/** @param {string} file @returns {Costs} @throws Error that names the file, when there are no costs in it */
export function readCosts(file) {
  let costs;
  try {
    costs = JSON.parse(readFileSync(file, "utf8"));
  } catch (error) {
    throw new Error(`${file} cannot be read: ${/** @type {Error} */ (error).message}`);
  }
  const rounds = Object.values(costs?.components ?? {});
  if (rounds.length === 0 || !rounds.every((each) => Array.isArray(each) && each.every(Number.isFinite)))
    throw new Error(`${file} was not made by --keep`);
  return costs;
}
