/**
 * Who was at fault when something failed: the server, the request, a member, a tester, the application, or nobody.
 *
 *   failure ──▶ process discarded ──▶ request alone elsewhere ──passes──▶ the server was at fault
 *                                      └──fails on distinct processes──▶ the request is condemned
 *
 * In: failed and late attempts, contradicting answers, refusals, results of shadow runs. Out: discarded servers, condemned
 * requests, and facts with their evidence for the manager.
 */
export { judgeDeadline } from "./attribution.ts";
export { BREAKER_OPEN_MS, BREAKER_PRINCIPALS } from "./circuit-breaker/breaker.ts";
export { faultResponse } from "./circuit-breaker/canary.ts";
export { failureResponse } from "./circuit-breaker/handler-failures.ts";
export { answerWithheld, needsShadowRunFirst, reviewBreaker } from "./circuit-breaker/open-circuit.ts";
export {
  applicationOf,
  applyVersionChoice,
  noteAdmitted,
  noteRecovered,
  onApplicationLoaded,
  reportVersions,
  restoreChoice,
  restoreVersions,
} from "./circuit-breaker/versions.ts";
export { BATCHED_MAX } from "./co-resident.ts";
export {
  abortAgain,
  failAttempt,
  failUntestable,
  onExecutionFailed,
  onProcessGone,
  onRefusalReport,
  onServerGone,
  RefusalTally,
} from "./failures.ts";
export { judgeLate, type Lateness, maintainLateness, noteInTime, noteStarved, probeCpu } from "./lateness/index.ts";
export { considerAudit, continueAudits, noteContradicted, onAuditVerdict, testersOf } from "./misbehaviour/audits.ts";
export { judgeDivergenceNow, onEvidence } from "./misbehaviour/divergence.ts";
export { isFlooding, isInvented } from "./misbehaviour/fabrications.ts";
export { noteMember, noteMisbehaviour } from "./misbehaviour/misbehaviour.ts";
export { checkReplyText, compareVotes, noteWithheldVerdicts } from "./misbehaviour/testers.ts";
export { loseAttempt, loseAttempts, startRuns } from "./rescheduling.ts";
export { block, review, unblock } from "./sanctions/exoneration.ts";
export type { Block, MalformedSignature, Quarantine, Unblock } from "./sanctions/quarantine.ts";
export {
  blockFor,
  earnsSignature,
  isAddressExempt,
  isClientExempt,
  learn,
  signatureFor,
} from "./sanctions/sanctions.ts";
export { clearSuspicion } from "./sanctions/suspects.ts";
export { noteAttribution } from "./shadow-runs/outcomes.ts";
export {
  enterShadowing,
  expireRuns,
  onCpuReading,
  onShadowFailed,
  onShadowVerdict,
} from "./shadow-runs/shadow-runs.ts";
export { type AttributionState, createAttributionState } from "./state.ts";
export { isByTimeAlone } from "./strikes.ts";
