/**
 * docs/DRILLS.md, made from what `redoubt drill all --json` reported: nothing in it is written by hand but the words around the
 * table. No date and no host: the same results give the same page.
 */

/**
 * @typedef {object} DrillReport a line of `redoubt drill`
 * @property {string} drill
 * @property {string} title
 * @property {boolean} detected
 * @property {string | null} by
 * @property {{ kind: string, cause: string, measured?: string } | null} evidence
 * @property {number | null} detectedInMs
 * @property {number | null} containedInMs
 * @property {number} wrongReplyReleased
 * @property {number} bystandersHarmed
 * @property {number} requests
 * @property {"detected" | "survived" | "failed" | "open"} verdict
 */

/** @param {DrillReport} report */
const orderOf = ({ drill }) => `${drill[0]}${drill.slice(1).padStart(3, "0")}`;

/** @param {string} text */
const cell = (text) => text.replaceAll("|", "\\|").replaceAll("\n", " ");

/** @param {number | null} duration */
const milliseconds = (duration) => (duration === null ? "–" : `${duration}`);

/** @param {number[]} values */
function median(values) {
  const sorted = [...values].sort((left, right) => left - right);
  const middle = Math.floor(sorted.length / 2);
  const [low = 0, high = 0] =
    sorted.length % 2 === 1 ? [sorted[middle], sorted[middle]] : [sorted[middle - 1], sorted[middle]];
  return Math.round((low + high) / 2);
}

/** @param {DrillReport} report */
function row({
  drill,
  title,
  verdict,
  by,
  evidence,
  detectedInMs,
  containedInMs,
  wrongReplyReleased,
  bystandersHarmed,
  requests,
}) {
  const told = [by ?? "–", evidence?.measured].filter((part) => part !== undefined).join("; ");
  const cells = [drill, cell(title), verdict, cell(told), milliseconds(detectedInMs), milliseconds(containedInMs)];
  return `| ${[...cells, wrongReplyReleased, bystandersHarmed, requests].join(" | ")} |`;
}

/**
 * @param {readonly DrillReport[]} reports
 * @returns {{ detected: number, survived: number, failed: number, open: number, wrongRepliesReleased: number, bystandersHarmed: number, medianDetectionMs: number | null }}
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
    failed: count("failed"),
    open: count("open"),
    wrongRepliesReleased: reports.reduce((sum, { wrongReplyReleased }) => sum + wrongReplyReleased, 0),
    bystandersHarmed: reports.reduce((sum, report) => sum + report.bystandersHarmed, 0),
    medianDetectionMs: delays.length === 0 ? null : median(delays),
  };
}

/**
 * The page, as markdown.
 * @param {readonly DrillReport[]} reports
 */
export function drillsPage(reports) {
  const sorted = [...reports].sort((left, right) => (orderOf(left) < orderOf(right) ? -1 : 1));
  const { detected, survived, failed, wrongRepliesReleased, bystandersHarmed, medianDetectionMs } = summarize(reports);
  return `# Drills

Made by \`npm run drills -- --write\`, on a cluster of its own. ADR 0018 describes the method.

\`redoubt drill NAME\` injects an attack or a fault into a running cluster, and judges the result from the manager's events and from what its own clients saw. \`redoubt drill list\` lists the drills. Give several names with commas, or \`all\`; that is faster with \`--degree execution-server=5\`. The verdict is \`detected\`, \`survived\` or \`failed\` (exit code 1).

Drills use the bank's customers 817 to 1000, and B8 leaves its attack in the quarantine. During a drill the cluster tolerates fewer faults and may be slower. A cluster started with \`--no-drills\` refuses them.

${detected} detected, ${survived} survived, ${failed} failed. Wrong replies released: ${wrongRepliesReleased}. Requests that were not answered rightly in the end: ${bystandersHarmed}. Median detection: ${medianDetectionMs ?? "–"} ms after the first act.

Times are milliseconds on one machine, from the first act: *detected* to the event of the manager, *contained* to a right answer afterwards. Of several faults, *detected* counts from the one noticed.

| Drill | What happens | Verdict | By what | Detected | Contained | Wrong replies | Not answered rightly | Requests |
|---|---|---|---|---|---|---|---|---|
${sorted.map(row).join("\n")}

## What the figures do not say

- A bystander's request, harmed or not, counts for every drill that ran at the time.
- A13: encodings that were not found are named, with the replies that carried them. They are not among the wrong replies.
- A5 and A18 are found when a deadline passes (2 s unless the contract says otherwise), B6 when the replica next scrubs (15 s here).
- A36: a result nested too deeply for the acceptance tests; members refuse it before.
- F4 has a second regulator for its time. F14 loads another version, adds two replicas for a while and replaces every process but the manager's.
- C1 to C10 run on a cluster that serves \`examples/conduit\`, all others on the bank. \`redoubt drill all\` runs those that suit the application.
- B1 to B7 are drills of the optimized profile. B1 and B5 wait until the captured replica tests a lying execution server's request.
`;
}
