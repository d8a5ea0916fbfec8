/**
 * Judges a run of the simulator: no invariant violated, and every kind of fault really happened, since a simulation
 * without faults passes whatever the code does.
 */
import { lastJson } from "./count.mjs";

/** @typedef {import("./count.mjs").Count} Count */

const byzantine = (/** @type {string} */ id) => `byzantine:${id}`;

export const expectedFaults = [
  ...["crashes", "restarts", "leaderCrashes", "everythingAtOnce", "powerCuts", "freezes", "slowDisks", "clockJumps"],
  ...["partitions", "oneWayPartitions", "linkCuts", "ambushes", "loss", "reordering", "duplication", "cutOff"],
  ...["lostTails", "bitFlips", "wipes", "epochChanges", "leaseMoves", "gapReports"],
  ...["takeovers:killed", "takeovers:unaware", "masterOrders"],
  ...["batches:1", "batches:2-3", "batches:4-7", "batches:8-15", "settlementsWithSurvivors"],
  ...["serverConvicted", "quarantined", "hostBlocked"].map((fact) => `fact:${fact}`),
  ...["A1", "A2", "A3", "A4", "A5", "A6", "A7", "A8", "A9", "A15", "A16", "A17", "A22", "A23"].map(byzantine),
  ...["A24", "A25", "A26", "A27", "A31", "A35", "A37"].map(byzantine),
  ...["A10", "A11", "A14", "A18", "A20", "A21", "A28", "A34", "A38", "B2", "B3", "B5"].map(byzantine),
  ...["B1", "B4", "B6", "B7", "R-silent", "R-lists", "R-trouble"].map(byzantine),
  ...["K-confirm", "K-promise", "K-report", "K-vouch", "several-at-once"].map(byzantine),
];

/**
 * @param {string} output of `redoubt simulate --json`
 * @param {number} code its exit code
 * @param {string} [reason] why it was ended, when it was
 * @returns {Count} one test for the invariants and one for each kind of fault
 */
export function countSimulation(output, code, reason) {
  const report = lastJson(output);
  if (reason !== undefined || report === undefined || !Array.isArray(report.violations)) {
    return { passed: 0, failed: 1, reason: reason ?? `exited with code ${code} and without a report` };
  }
  const faults = /** @type {Record<string, number>} */ (report.faults ?? {});
  const missing = expectedFaults.filter((kind) => !((faults[kind] ?? 0) > 0));
  const isViolated = report.violations.length > 0 || code !== 0;
  const failed = missing.length + (isViolated ? 1 : 0);
  const passed = expectedFaults.length + 1 - failed;
  if (failed === 0) return { passed, failed };
  const seeds = report.violations.map((/** @type {{ seed?: unknown }} */ { seed }) => String(seed)).slice(0, 5);
  const why = isViolated ? `${report.violations.length} violations (seeds ${seeds.join(", ")}), exit code ${code}` : "";
  const never = missing.length > 0 ? `never happened: ${missing.join(", ")}` : "";
  return { passed, failed, reason: [why, never].filter((text) => text !== "").join("; ") };
}
