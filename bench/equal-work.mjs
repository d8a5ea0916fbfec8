/**
 * Systems are comparable only if the same computation costs the same in each, which depends on how V8 has compiled it.
 */

/** Below this, what a request costs without computation counts too much. */
const JUDGED_FROM_MS = 10;
const FACTOR_MAX = 2;

/** @param {number} workMs as calibrated @param {import("./measure.mjs").Point} point of the unprotected server */
export function assertEqualWork(workMs, { cpuMicrosecondsPerRequest }) {
  const tookMs = (cpuMicrosecondsPerRequest.total ?? 0) / 1_000;
  if (workMs >= JUDGED_FROM_MS && Math.max(tookMs / workMs, workMs / tookMs) > FACTOR_MAX)
    throw new Error(
      `${workMs} ms of computation took the unprotected server ${tookMs.toFixed(1)} ms: ratios to it would be false`,
    );
}
