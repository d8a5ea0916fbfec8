/** Counts the result of `npm run mutants`: each mutant is one test, which passes if the simulator detects it. */
import { lastJson } from "./count.mjs";

/**
 * @param {string} output
 * @param {number} code
 * @param {string} [reason] why the run was stopped, if it was
 * @returns {import("./count.mjs").Count}
 */
export function countMutants(output, code, reason) {
  const { caught, missed, error } = lastJson(output) ?? {};
  if (typeof caught !== "number" || !Array.isArray(missed) || caught + missed.length === 0)
    return { passed: 0, failed: 1, reason: reason ?? String(error ?? `exited with code ${code} and without a result`) };
  return { passed: caught, failed: missed.length, failures: missed.map((name) => `the mutant ${name} was not caught`) };
}
