/** Sums up the reports of `redoubt test drill --json`. */

/**
 * @typedef {object} DrillReport a line of `redoubt test drill`
 * @property {string} drill
 * @property {string | null} by
 * @property {number | null} detectedInMs
 * @property {number} wrongReplyReleased
 * @property {number} bystandersHarmed
 * @property {string | null} [reason] why it failed
 * @property {"detected" | "leaked" | "survived" | "failed" | "open"} verdict
 */

/** @param {number[]} values */
function median(values) {
  const sorted = [...values].sort((left, right) => left - right);
  const middle = Math.floor(sorted.length / 2);
  const [low = 0, high = 0] =
    sorted.length % 2 === 1 ? [sorted[middle], sorted[middle]] : [sorted[middle - 1], sorted[middle]];
  return Math.round((low + high) / 2);
}

/**
 * @param {readonly DrillReport[]} reports
 * @returns {{ detected: number, survived: number, leaked: number, failed: number, open: number, wrongRepliesReleased: number, bystandersHarmed: number, medianDetectionMs: number | null }}
 */
export function summarize(reports) {
  /** @param {string} verdict */
  const count = (verdict) => reports.filter((report) => report.verdict === verdict).length;
  const delays = reports.flatMap(({ detectedInMs, verdict }) =>
    detectedInMs === null || verdict === "survived" ? [] : [detectedInMs],
  );
  return {
    detected: count("detected"),
    survived: count("survived"),
    leaked: count("leaked"),
    failed: count("failed"),
    open: count("open"),
    wrongRepliesReleased: reports.reduce((sum, { wrongReplyReleased }) => sum + wrongReplyReleased, 0),
    bystandersHarmed: reports.reduce((sum, report) => sum + report.bystandersHarmed, 0),
    medianDetectionMs: delays.length === 0 ? null : median(delays),
  };
}
