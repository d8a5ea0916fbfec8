/**
 * The request logs L1, L2 and L3, the trace of each request, and the outbox of events for the manager.
 *
 *   admitted ──▶ L3 ──verified──▶ L2
 *                 └──malformed──▶ L1
 *
 * Input: records, as they are journalled or replayed. Output: which log holds which request. This folder makes no
 * decisions.
 */

export type { HeldEntry, MalformedEntry } from "./held-requests.ts";
export { KeyIndex } from "./key-index.ts";
export { type LaterRun, LaterRuns, RERUN_KEY_PREFIX, type RequestIdentity } from "./later-runs.ts";
export type {
  AcceptanceVote,
  ApplicationFault,
  Assignment,
  Attempt,
  Blame,
  Completion,
  Detector,
  PendingRequest,
  RequestEvent,
  RequestState,
  RequestTimer,
  Vote,
} from "./request.ts";
export { earlierIdOf, keyedIdOf, plainIdOf, requestIdOf } from "./request-ids.ts";
export { RequestLogs } from "./request-logs.ts";
export { nameOfSent } from "./resends.ts";
export { FIRST_GENERATION, generationAt } from "./seed-generation.ts";
export { countFailure, note, noteAnswered, noteById, reportEvent } from "./state.ts";
export { RequestTrace } from "./traces.ts";
export { isHiddenAsInternal, type VerifiedEntry } from "./verified-log.ts";
