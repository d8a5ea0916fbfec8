/** docs/reference/failures.md: the regulator's table of what each kind of failure costs. */
import { code, GENERATED_NOTE, page, table } from "./markdown.mjs";
import { constantsNamed } from "./sources.mjs";

/** @typedef {import("./sources.mjs").Source} Source */
/** @typedef {Record<string, unknown> & { what: string, reply: string, confirmedBy: string, told: string }} Cost */

/** @type {Record<string, [string, string]>} by field: the word in the table, and its meaning */
const SUSPECTED = {
  discardsServer: ["server", "The execution server is discarded at once. Otherwise only one that is caught lying is."],
  suspectsCaller: [
    "caller",
    "Until the cause is known, the caller takes the suspect lane, and new end users wait or are [sampled](../security/sanctions.md#what-failures-cost).",
  ],
};

/** @type {Record<string, [string, string]>} */
const TRIGGERED = {
  opensEpoch: ["epoch", "The attempt is aborted, so the requests of its batch and of later ones run again."],
  shadowsNextCalls: ["shadow runs", "For a minute, the caller's calls of that operation start with a shadow run."],
  restrictsOperation: ["restriction", "Callers of the operation who are not established take the suspect lane."],
  countsForBreaker: [
    "breaker",
    "It counts towards the [circuit breaker](../develop/versions.md#the-circuit-breaker), which may withhold it.",
  ],
  findsCause: [
    "diagnosis",
    "Dry runs [look for the cause](../security/sanctions.md#finding-the-cause). A sanction and a signature may follow.",
  ],
};

/** @param {Cost} cost @param {Record<string, [string, string]>} fields @param {string} none */
const wordsOf = (cost, fields, none) =>
  Object.entries(fields)
    .flatMap(([field, [word]]) => (cost[field] ? [word] : []))
    .join(", ") || none;

/** @param {Cost} cost */
function quarantineOf({ quarantines }) {
  if (typeof quarantines === "string") return quarantines === "all" ? "Yes" : "No";
  const { capacity, refill, periodMs } = /** @type {{ capacity: number, refill: number, periodMs: number }} */ (
    quarantines
  );
  return `Per operation ${capacity}, then one in ${periodMs / refill / 1_000} s`;
}

/** @param {Source[]} sources */
export function failuresPage(sources) {
  /** @type {Record<string, { status: number }>} */
  const problems = Object.assign({}, ...constantsNamed(sources, "PROBLEMS", "PROBLEM_TYPE_BASE"));
  /** @type {Record<string, Cost>[]} */
  const [costs = {}] = constantsNamed(sources, "FAILURE_COSTS", "export interface FailureCost");
  /** @param {string} reply */
  const replyOf = (reply) =>
    reply === "conflict"
      ? `409 ${code("duplicate")} or ${code("invariant")}`
      : `${problems[reply]?.status} ${code(reply)}`;
  const rows = Object.values(costs).map((cost) => [
    cost.what,
    cost.confirmedBy,
    replyOf(cost.reply),
    wordsOf(cost, SUSPECTED, "nobody"),
    wordsOf(cost, TRIGGERED, "nothing"),
    quarantineOf(cost),
    cost.told,
  ]);
  return page([
    "# What a failure costs",
    GENERATED_NOTE,
    "No failure changes anything. One that testers confirm takes about as long as a write. One that needs shadow runs starts fresh workers on up to three servers.",
    table(["Failure", "Confirmed by", "Reply", "Suspected", "Triggers", "Quarantined", "Administrators"], rows),
    table(["Word", "Meaning"], Object.values({ ...SUSPECTED, ...TRIGGERED })),
    "## Requests that may have to run again",
    "A bug is normally the final outcome of its request. It is not if the version is [on trial](../develop/versions.md), the operation's circuit is open, the operation [holds](../security/quarantine.md) quarantined requests, or the request is scheduled, a provider's event or released by a reviewer. Such a request is withheld or held where that applies, and otherwise gets 500 or 403 as in the two rows before. A violated policy is final unless the request is scheduled, a provider's event or released.",
    "## Conflicts that testers cannot verify",
    [
      "- The bundle was built by release 0.3.0 or older, or an execution server still runs such a release. Deploy the source again.",
      "- A handler's reply and writes exceed the size of one reply, in which testers get them.",
      "- A handler calls `create` for an object that its access list also lets it replace.",
    ].join("\n"),
  ]);
}
