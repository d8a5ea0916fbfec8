/** The regulator's table of failures: for operators in docs/reference/failures.md, and in full in docs/internals/failure-costs.md. */
import { code, GENERATED_NOTE, page, table } from "./markdown.mjs";
import { constantsNamed } from "./sources.mjs";

/** @typedef {import("./sources.mjs").Source} Source */
/** @typedef {Record<string, unknown> & { what: string, reply: string, confirmedBy: string, told: string }} Cost */

/** @type {Record<string, [string, string]>} by field: the word in the table, and its meaning */
const SUSPECTED = {
  discardsServer: ["server", "The execution server is discarded at once. Otherwise only one that is caught lying is."],
  suspectsCaller: [
    "caller",
    "Until the cause is known, the caller takes the suspect lane, and new end users wait or are sampled: their next three writes of each operation start with a shadow run.",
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

const FIX_AND_RUN =
  "Deploy a fix or roll back. Then [replay and run](../security/quarantine.md#trying-a-fix) the request.";

/** @type {Record<string, string>} by kind of failure: what an operator should do */
const REMEDIES = {
  conflict: "Nothing, unless an incident points to a bug.",
  limit: "Have the client ask for less, or split the object.",
  error: FIX_AND_RUN,
  wrongResult: FIX_AND_RUN,
  openBug: "Deploy a fix or roll back. The client can retry.",
  violation: "Review it. If the caller was honest, correct the operation or the policy.",
  readError: "Deploy a fix or roll back.",
  readHang: "Deploy a fix or roll back.",
  reportedConflict: "Nothing. If it is frequent, add a refusal that finds the conflict first.",
  reportedLimit: "Have the client ask for less, or split the object.",
  handlerError: `Read the stack trace in the quarantine. ${FIX_AND_RUN}`,
  failedRun: "[Review](../security/quarantine.md#review) it. Block an attacker, or fix a bug and unblock the sender.",
  untestable: "Correct the test, or limit the input. The client needs a new idempotency key.",
};

const BUILT_IN_CHECKS = [
  [
    "`access-template`, `read-only`, `access-log`",
    "The request touched an object in a way that `access` does not allow.",
  ],
  ["`completeness`", "The server omitted an object that it had to read or write."],
  ["`reply-status`, `reply-schema`, `object-schema`", "The reply or a written object does not match the contract."],
  ["`results-in`, `emits`, `reply-derived`", "The writes, effects or reply differ from what `acceptance.ts` computes."],
  [
    "`refusal-unknown`, `refusal-with-writes`, `refusal-unproved`",
    "A refusal is undeclared, has writes, or is not due.",
  ],
  ["`refusal-missed`", "The request succeeded although a refusal applies."],
  ["`effects`, `effects-unjudged`", "An effect does not match the contract, or the test ignores the effects."],
  ["`index`, `unique`", "The change falsifies an index, or stores a duplicate."],
  ["`policy`, `invariant`", "The request violates a policy or an invariant."],
  ["`confidentiality`", "The result contains a confidential value of another object."],
  ["`missing-evidence`, `acceptance-error`", "The test asked for an object that the request did not touch, or threw."],
];

/** @param {Source[]} sources @returns {(Cost & { kind: string })[]} with the status and the problem type as `reply` */
function costsIn(sources) {
  /** @type {Record<string, { status: number }>} */
  const problems = Object.assign({}, ...constantsNamed(sources, "PROBLEMS", "PROBLEM_TYPE_BASE"));
  /** @type {Record<string, Cost>[]} */
  const [costs = {}] = constantsNamed(sources, "FAILURE_COSTS", "export interface FailureCost");
  /** @param {string} reply */
  const replyOf = (reply) =>
    reply === "conflict"
      ? `409 ${code("duplicate")} or ${code("invariant")}`
      : `${problems[reply]?.status} ${code(reply)}`;
  return Object.entries(costs).map(([kind, cost]) => ({ ...cost, kind, reply: replyOf(cost.reply) }));
}

/** @param {Source[]} sources */
export function failuresPage(sources) {
  const rows = costsIn(sources).map(({ kind, what, reply, told }) => {
    const remedy = REMEDIES[kind];
    if (remedy === undefined) throw new Error(`the failure ${kind} needs an entry in REMEDIES of failures-page.mjs`);
    return [what, reply, told, remedy];
  });
  return page([
    "# Failed requests",
    GENERATED_NOTE,
    "A failed request changes nothing. Only the failure of a handler can get its sender [sanctioned](../security/sanctions.md). If the server was at fault, the request runs again elsewhere and its client notices nothing.",
    table(["Failure", "The client gets", "You see", "What to do"], rows),
    "## Requests that may have to run again",
    "A bug is normally the final outcome of its request. While the version is [on trial](../develop/versions.md#trial-period) or the operation's circuit is open, the request is withheld for a retry instead, and an operation can [hold](../security/quarantine.md#held-requests) it for a review. A request that is scheduled, a provider's event or released by a reviewer can also run again, even after it has violated a policy.",
    "## Built-in checks",
    "Incidents and reviews name the check that failed. It is one of your own, or one of these:",
    table(["Check", "Meaning"], BUILT_IN_CHECKS),
  ]);
}

/** @param {Source[]} sources */
export function failureCostsPage(sources) {
  const rows = costsIn(sources).map((cost) => [
    cost.what,
    cost.confirmedBy,
    wordsOf(cost, SUSPECTED, "nobody"),
    wordsOf(cost, TRIGGERED, "nothing"),
    quarantineOf(cost),
  ]);
  return page([
    "# What a failure costs",
    GENERATED_NOTE,
    "A [failure](../reference/failures.md) that testers confirm takes about as long as a write. One that needs shadow runs starts fresh workers on up to three servers.",
    table(["Failure", "Confirmed by", "Suspected", "Triggers", "Quarantined"], rows),
    table(["Word", "Meaning"], Object.values({ ...SUSPECTED, ...TRIGGERED })),
    "## Conflicts that testers cannot verify",
    [
      "- A handler's reply and writes exceed the size of one reply, in which testers get them.",
      "- A handler calls `create` for an object that its access list also lets it replace.",
    ].join("\n"),
  ]);
}
