/**
 * The traffic regulator is the only entry for requests and the only exit for replies. It runs no application code and
 * trusts no single server: a claim counts once t+1 replicas make it, and the masters' decisions are applied in stream
 * order.
 *
 *   client ──▶ admission ──▶ lifecycle ──dispatch──▶ execution server ──change──▶ replicas, testers
 *     ▲          │ refused    │ │  ▲                                                │
 *     └──────────┴───reply────┘ │  └───────────────answers, decisions───────────────┘
 *                               │ failed or timed out
 *                               ▼
 *                          attribution ──▶ retried or quarantined; events for the manager
 *
 * Input: client requests, answers from replicas and testers, the masters' decisions and the manager's commands. Output:
 * replies, dispatches, discarded servers, events, and journal records from which all of this is recovered.
 *
 * Each of seven folders owns one part of the state. It imports only folders lower in this list, and its `state.ts`
 * declares which other parts it needs.
 *
 *   admission    refuses a request, replays a known reply, or admits a new request
 *   lifecycle    takes one request through L3, from admission to reply
 *   learning     turns attacks into signatures that match their variants, and runs the suspect lane for them
 *   attribution  finds out who caused a failure: a server, the request, the application or nobody
 *   leases       tracks who holds which object clusters, in which epoch, with which replicas
 *   logs         keeps L1, L2, L3, request traces and the event outbox
 *   fairness     queues new requests by their callers' shares, and charges them for their cost
 *
 * `commands.ts` handles the manager's commands, `recovery.ts` and `checkpoint.ts` restore the state after a restart,
 * and `standby/` covers log replication and failover.
 */
export { covers, exemptWithin, normaliseAddress, normaliseRange } from "./addresses.ts";
export { RuleIndex, RuleMatcher, SHED_RESPONSE } from "./admission/index.ts";
export { BREAKER_OPEN_MS, BREAKER_PRINCIPALS } from "./attribution/index.ts";
export * from "./standby/index.ts";
export { convertCheckpoint as convertRegulatorCheckpoint } from "./migration/index.ts";
export { isSameState as isSameRegulatorState } from "./checkpoint.ts";
export { FairQueue, Streak } from "./fairness/index.ts";
export { describePattern, matchesPattern, quotesValue, SignatureIndex } from "./learning/index.ts";
export { describeProblems, PROBLEM_TYPE_BASE, problemResponse } from "./problems.ts";
export { createTrafficRegulator } from "./regulator.ts";
export * from "./rule-language.ts";
export * from "./types.ts";
