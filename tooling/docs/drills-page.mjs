/**
 * Generates docs/security/drills.md from the output of `redoubt test drill all --json`; only the text around the table is
 * handwritten. The page has no date or host name, so the same results give the same page.
 */

/**
 * @typedef {object} DrillReport a line of `redoubt test drill`
 * @property {string} drill
 * @property {string} title
 * @property {boolean} detected
 * @property {string | null} by
 * @property {{ kind: string, cause: string, measured?: string, leakedReplies?: number } | null} evidence
 * @property {number | null} detectedInMs
 * @property {number | null} containedInMs
 * @property {number} wrongReplyReleased
 * @property {number} bystandersHarmed
 * @property {string | null} [reason] why it failed
 * @property {number} requests
 * @property {"detected" | "leaked" | "survived" | "failed" | "open"} verdict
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
  const cause = [by ?? "–", evidence?.measured].filter((part) => part !== undefined).join("; ");
  const cells = [drill, cell(title), verdict, cell(cause), milliseconds(detectedInMs), milliseconds(containedInMs)];
  const wrong = wrongReplyReleased + (evidence?.leakedReplies ?? 0);
  return `| ${[...cells, wrong, bystandersHarmed, requests].join(" | ")} |`;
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

/** @param {DrillReport} report */
const leakedBy = ({ evidence }) => evidence?.leakedReplies ?? 0;

/** @param {DrillReport} report */
const describeLeak = (report) =>
  ` **${report.drill} leaked a secret in ${leakedBy(report)} replies** that the leak check passed.`;

/**
 * The page, as markdown.
 * @param {readonly DrillReport[]} reports
 * @param {string} hardware
 */
export function drillsPage(reports, hardware) {
  const sorted = [...reports].sort((left, right) => (orderOf(left) < orderOf(right) ? -1 : 1));
  const { detected, survived, leaked, failed, wrongRepliesReleased, bystandersHarmed, medianDetectionMs } =
    summarize(reports);
  const leaks = sorted.filter((report) => leakedBy(report) > 0);
  const leakedReplies = leaks.reduce((sum, report) => sum + leakedBy(report), 0);
  return `# Drills

Made by \`npm run drills -- --write\`, on a cluster of its own and ${hardware}. ADR 0018 describes the method.

\`redoubt test drill NAME\` injects an attack or a fault into a running cluster, and judges the result from the manager's events and from what its own clients saw. \`redoubt test drill list\` lists the drills. Give several names with commas, or \`all\`; they run one at a time. The verdict is \`detected\`, \`survived\`, \`leaked\` (a known limit of the leak check let a secret through) or \`failed\` (exit code 1). A failed drill states its reason on the command line, in the JSON field \`reason\`, and on the page *Isolation*.

Drills use the bank's customers 937 to 1000, and B8 leaves its attack in the quarantine. During a drill the cluster tolerates fewer faults and may be slower. Drills C1 to C14 store accounts and articles that clients can see. So only the example bank [with its tour](../start/bank.md#the-tour) allows drills by default. On a test cluster, turn them on with \`redoubt config set drills=true\` or \`redoubt up --drills\`. They also work [on several hosts](../operate/remote.md#servers-on-other-hosts).

${detected} detected, ${survived} survived, ${leaked} leaked, ${failed} failed. The median detection time is ${medianDetectionMs ?? "–"} ms after the first misbehaviour.

- Wrong replies released: ${wrongRepliesReleased + leakedReplies}.${leaks.map(describeLeak).join("")}
- Other requests that got no correct reply: ${bystandersHarmed}.

Times are in milliseconds on one machine, from the first misbehaviour or fault: *detected* until the manager's event, and *contained* until a correct reply after it. In a drill with several faults, *detected* is measured from the fault that was noticed.

| Drill | What happens | Verdict | Detected by | Detected | Contained | Wrong replies | Harmed requests | Requests |
|---|---|---|---|---|---|---|---|---|
${sorted.map(row).join("\n")}

## Notes on the figures

- A bystander's request, harmed or not, counts for the drill during which it was sent.
- A13 tries several encodings of a secret and fails if none is detected. If only some are, its verdict is \`leaked\`, and its row names the others. The replies that leaked count as wrong replies here; \`--json\` reports them as \`evidence.leakedReplies\`, separately from \`wrongReplyReleased\`. The bank's test lets a server append words to a statement. A [derived reply](../develop/data.md#derived-replies) prevents such leaks, and [\`app attack\`](../develop/testing.md#attacking-your-acceptance-tests) lists the replies that need one.
- A5 and A18 are detected by a timeout (2 s unless the contract sets another deadline, and 20 to 25 s while all cores are busy), and B6 by the replica's next scrub (every 15 s here).
- A36 sends a result that is nested too deeply for the acceptance test. The replicas refuse it before testing.
- F4 temporarily adds a second regulator. F14 deploys another version, temporarily adds two replicas, and restarts every process except the manager.
- C1 to C10 run on a cluster that serves \`examples/conduit\`, C11 to C13 on \`examples/billing\` with its mock provider, C14 on \`examples/accounts\`, and all others on the bank. \`redoubt test drill all\` runs those that suit the application. While C1 to C10 run, derived reads go through the execution servers.
- B1 to B7 pass only if the lying server is [replaced](isolation.md#replicas-and-acceptance-test-servers-that-lie) and the designed fault tolerance is restored; \`--json\` reports that as \`replacement\`. B1, B2, B6 and B7 are proved, and the replica is rebuilt. B3, B4 and B5 cannot be proved: they need three execution server processes, and the replica keeps its journal.
- B1 and B5 wait until the compromised replica tests a request of a lying execution server.
- In the basic profile, B1 and B2 compromise an acceptance test server and need \`--setting acceptanceFaultsTolerated=1\`. B3 to B7 need the optimized profile.
`;
}
