/** The result counts of one part of the test suite, and their totals. */

/**
 * @typedef {object} Count
 * @property {number} passed
 * @property {number} failed
 * @property {{ reason: string, tests: number }[]} [skips] why tests could not run here, and how many for each reason
 * @property {string} [reason] one line on why it failed, when the output does not say
 * @property {string[]} [failures] one line for each failed test: its file, name and error
 */

/**
 * @param {Count[]} counts
 * @returns {{ passed: number, failed: number }}
 */
export function sum(counts) {
  return {
    passed: counts.reduce((total, { passed }) => total + passed, 0),
    failed: counts.reduce((total, { failed }) => total + failed, 0),
  };
}

const MAX_FAILURES_LISTED = 10;

/**
 * What failed or was skipped in a part, for the end of the output, because a CI log often keeps only its last lines.
 * @param {string} part
 * @param {Count} count
 * @returns {string[]}
 */
export function describeFailures(part, { failed, skips = [], reason, failures = [] }) {
  if (failed === 0)
    return skips.map((skip) => `SKIPPED ${part}, ${skip.tests} ${skip.tests === 1 ? "test" : "tests"}: ${skip.reason}`);
  const lines = failures.slice(0, MAX_FAILURES_LISTED);
  if (failures.length > lines.length) lines.push(`and ${failures.length - lines.length} more`);
  if (reason !== undefined) lines.push(reason);
  return lines.map((line) => `FAILED ${part}: ${line}`);
}
