/**
 * The door: what a client may have of the cluster.
 *
 *   request ──▶ screening ──▶ known? ──▶ signature? ──▶ quotas ──▶ way
 *                 └──────────────┴───────────┴────────────┴──▶ answer at once
 *
 * In: requests and questions of clients. Out: a refusal, the answer that is known already, or a request on its way.
 */
export { admit } from "./admission.ts";
export { lookUp } from "./request-status.ts";
export { type AdmissionState, createAdmissionState } from "./state.ts";
