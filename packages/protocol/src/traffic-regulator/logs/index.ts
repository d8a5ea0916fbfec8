/**
 * What is written down: the requests in L1, L2 and L3, what happened to each, the facts for the manager, and counters.
 *
 *   admitted ──▶ L3 ──verified──▶ L2
 *                 └──condemned──▶ L1
 *
 * In: records, as they are journalled or read again. Out: what stands where. Nothing is decided here.
 */
export type {
  AcceptanceVote,
  ApplicationFault,
  Assignment,
  Attempt,
  Blame,
  Detector,
  Ending,
  PendingRequest,
  RequestEvent,
  RequestState,
  Vote,
} from "./request.ts";
export { type HeldEntry, type MalformedEntry, RequestLogs } from "./request-logs.ts";
export { note, noteById, reportEvent } from "./state.ts";
export { RequestTrace } from "./traces.ts";
export type { VerifiedEntry } from "./verified-log.ts";
