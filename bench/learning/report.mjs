/** The targets of `npm run learning`, and its report as text. */

/**
 * @typedef {object} Vulnerability
 * @property {string} name
 * @property {boolean} detected the first attack was quarantined
 * @property {number} variants
 * @property {number} stopped fraction of the variants that a learned signature rejected
 * @property {number} suspectLane fraction that a learned signature sent to the suspect lane
 * @property {number} falsePositives among the legitimate requests to its operation
 * @property {number | null} learningMs
 * @property {number} exploited variants whose reply was released
 * @property {number} legitimateSuspectLane fraction of the legitimate requests to its operation that a lane signature matched
 *
 * @typedef {object} Legitimate
 * @property {number} requests screened in this process
 * @property {number} throughCluster of these, also sent to the cluster
 * @property {number} falsePositives
 * @property {number} suspectLane fraction of `requests` that a lane signature matched
 * @property {number} suspectLaneAsNewCaller the same, had a caller without verified requests sent them
 * @property {number} suspectLaneInCluster fraction of `throughCluster` that ran in the lane
 *
 * @typedef {object} Figures
 * @property {number} seed
 * @property {Vulnerability[]} vulnerabilities
 * @property {Legitimate} legitimate
 * @property {import("./flood.mjs").FloodReport} [flood]
 */

const COVERED_MIN = 0.8;
const STOPPED_MEAN_MIN = 0.6;
const LEGITIMATE_IN_LANE_BELOW = 0.03;
const FLOOD_RATIO_MIN = 0.7;
/** Sums of fractions are not exact. */
const EPSILON = 1e-9;

/** @param {Figures} figures */
const meanStopped = ({ vulnerabilities }) =>
  vulnerabilities.reduce((sum, { stopped }) => sum + stopped, 0) / vulnerabilities.length;

/** @param {Figures} figures @returns {{ target: string, isMet: boolean }[]} */
export function targetsOf(figures) {
  const { vulnerabilities, legitimate, flood } = figures;
  /** @type {[string, boolean][]} */
  const targets = [];
  for (const { name, detected, stopped, suspectLane, exploited } of vulnerabilities) {
    targets.push([`${name}: the attack is detected, and no variant succeeds`, detected && exploited === 0]);
    const isCovered = stopped + suspectLane + EPSILON >= COVERED_MIN;
    targets.push([`${name}: stopped and suspect lane add up to at least ${COVERED_MIN}`, isCovered]);
  }
  const isStopped = meanStopped(figures) + EPSILON >= STOPPED_MEAN_MIN;
  targets.push([`stopped is at least ${STOPPED_MEAN_MIN} on average`, isStopped]);
  targets.push(["there are no false positives", legitimate.falsePositives === 0]);
  const isLaneRare = legitimate.suspectLane < LEGITIMATE_IN_LANE_BELOW;
  targets.push([
    `under ${percent(LEGITIMATE_IN_LANE_BELOW)} of the legitimate requests match a signature of the suspect lane`,
    isLaneRare,
  ]);
  if (flood) {
    targets.push(["flood: no variant succeeds", !flood.outcomes.exploited]);
    targets.push(["flood: honest clients get no errors", flood.honestErrors === 0]);
    targets.push([`flood: honest clients keep ${FLOOD_RATIO_MIN} of their throughput`, flood.ratio >= FLOOD_RATIO_MIN]);
  }
  return targets.map(([target, isMet]) => ({ target, isMet }));
}

/** @param {number} fraction */
const percent = (fraction) => `${(100 * fraction).toFixed(1)} %`;

/** @param {Figures} figures @returns {string[]} */
export function linesOf(figures) {
  const { vulnerabilities, legitimate, flood } = figures;
  const head = [
    "",
    "detected",
    "variants",
    "stopped",
    "suspect lane",
    "false positives",
    "learning",
    "legitimate in lane",
  ];
  const rows = vulnerabilities.map((each) => [
    each.name,
    each.detected ? "yes" : "no",
    String(each.variants),
    each.stopped.toFixed(2),
    each.suspectLane.toFixed(2),
    String(each.falsePositives),
    each.learningMs === null ? "none" : `${(each.learningMs / 1_000).toFixed(1)} s`,
    percent(each.legitimateSuspectLane),
  ]);
  const lines = [head, ...rows].map((row) =>
    row.map((cell, column) => (column === 0 ? cell.padEnd(24) : cell.padStart(head[column]?.length ?? 0))).join("  "),
  );
  lines.push(
    "",
    `On average, ${meanStopped(figures).toFixed(2)} of the variants were stopped.`,
    `${legitimate.requests} legitimate requests went through the regulator's matcher in this process, with the cluster's signatures.`,
    `${legitimate.throughCluster} of them also went through the cluster. False positives in either: ${legitimate.falsePositives}.`,
    `Signatures of the suspect lane matched ${percent(legitimate.suspectLane)} of them. The cluster ran ${percent(legitimate.suspectLaneInCluster)} of its share in the lane.`,
    `From a caller without verified requests, ${percent(legitimate.suspectLaneAsNewCaller)} would have matched.`,
  );
  if (flood) {
    const outcomes = Object.entries(flood.outcomes).map(([outcome, count]) => `${count} ${outcome}`);
    lines.push(
      `Flood of ${flood.variantsPerSecond} variants a second from ${flood.addresses} addresses: ${outcomes.join(", ")}.`,
      `Honest requests a second: ${flood.quietPerSecond} without it, ${flood.floodedPerSecond} with it (ratio ${flood.ratio.toFixed(2)}). Errors: ${flood.honestErrors}.`,
      ...(flood.firstError ? [`The first error: ${flood.firstError}`] : []),
    );
  }
  const missed = targetsOf(figures).filter(({ isMet }) => !isMet);
  return [
    ...lines,
    ...(missed.length === 0 ? ["All targets are met."] : missed.map(({ target }) => `Missed: ${target}`)),
  ];
}
