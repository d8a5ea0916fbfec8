/**
 * Admission decides whether a client's request enters the cluster.
 *
 *   request ──▶ screening ──▶ duplicate? ──▶ signature? ──▶ rules ──▶ rate limits ──▶ lifecycle
 *                 └──────────────┴──────────────┴───────────┴────────────┴──▶ immediate response
 *
 * Input: requests and status queries from clients. Output: a refusal, a replayed reply, or a new request in L3.
 */
export { admit } from "./admission.ts";
export { lookUp } from "./request-status.ts";
export { readInputs } from "./rules/input-pages.ts";
export { RuleIndex } from "./rules/rule-index.ts";
export { RuleMatcher } from "./rules/rule-matcher.ts";
export { type AdmissionState, createAdmissionState } from "./state.ts";
export { advanceQueue, SHED_RESPONSE } from "./queuing.ts";
