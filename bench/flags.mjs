/** Parses a benchmark's flags. An error is printed with the usage, and the exit code is 2. */
import { parseArgs } from "node:util";

/** @typedef {{ type: "string", default: string } | { type: "boolean", default: boolean }} Flag */

/**
 * @template {Record<string, Flag>} Flags
 * @param {string} name of the npm script
 * @param {string} usage
 * @param {Flags} options
 */
export function readFlags(name, usage, options) {
  /** @param {string} message @returns {never} */
  const refuse = (message) => {
    process.stderr.write(`${name}: ${message}\n${usage}`);
    process.exit(2);
  };
  try {
    const parsed = parseArgs({ options: { ...options, help: { type: "boolean", default: false } } });
    const values = /** @type {Record<string, string | boolean>} */ (parsed.values);
    if (values.help) {
      process.stdout.write(usage);
      process.exit(0);
    }
    return {
      flags: /** @type {{ [Name in keyof Flags]: Flags[Name]["default"] }} */ (/** @type {unknown} */ (values)),
      refuse,
    };
  } catch (error) {
    return refuse(error instanceof Error ? error.message : String(error));
  }
}

/** @param {string} flag @param {string} text @param {(message: string) => never} refuse @returns {number[]} */
export function ascendingCounts(flag, text, refuse) {
  const counts = text.split(",").map((item) => (/^\d{1,9}$/.test(item) ? Number(item) : 0));
  if (counts.every((count, at) => count > (counts[at - 1] ?? 0))) return counts;
  return refuse(`--${flag}: whole numbers from 1 to 999999999 in ascending order expected, not "${text}"`);
}
