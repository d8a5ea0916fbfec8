/**
 * Fault attribution finds the cause of a failure: the execution server, the request, a replica, a tester, the
 * application, or nobody.
 *
 *   failure ──▶ discard the process ──▶ shadow run elsewhere ──passes──▶ the server was faulty
 *                                         └──fails on distinct processes──▶ the request is malformed
 *
 *   failure-costs.ts  says what each kind of failure costs; those that testers verify cost none of this
 *   shadow-runs/      repeats a failed request in isolation and acts on the result
 *   dry-runs/         runs any input in the same way, and only reports what happened
 *   diagnosis/        finds out whether a reproduced failure comes from the input, stored data or the operation
 *   lateness/         decides whether a timeout is the server's fault
 *   misbehaviour/     detects protocol violations by execution servers, replicas and testers
 *   circuit-breaker/  recognises a faulty application version, so that clients are not blamed for it
 *   sanctions/        slows and blocks senders, learns signatures, and revokes all of it
 *   restrictions.ts   sends requests to the suspect lane after their operation has failed
 *
 * Input: failed and late attempts, conflicting answers, refusals and shadow run results. Output: discarded servers,
 * quarantined requests, and events with evidence for the manager.
 */
export { attestedFailure, judgeDeadline } from "./attribution.ts";
export { BREAKER_OPEN_MS, BREAKER_PRINCIPALS } from "./circuit-breaker/breaker.ts";
export { errorResponse, faultResponse } from "./circuit-breaker/canary.ts";
export { answerWithheld, needsShadowRunFirst, reviewBreaker } from "./circuit-breaker/open-circuit.ts";
export { takeOver, takeOverInPlace } from "./circuit-breaker/take-over.ts";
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
export { stopDiagnosis } from "./diagnosis/diagnosis.ts";
export { advanceDryRuns, cancelDryRuns, DRY_RUNS_MAX, startDryRun } from "./dry-runs/dry-runs.ts";
export type { DryRunOrder } from "./dry-runs/registry.ts";
export { onDryRunFailed } from "./dry-runs/results.ts";
export { FAILURE_COSTS, type FailureCost, type FailureKind } from "./failure-costs.ts";
export { conflictResponse, failureResponse, limitResponse } from "./failure-responses.ts";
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
export { type LaneNeed, laneNeedOf, restoreRestrictions } from "./lane-needs.ts";
export {
  isStarved,
  judgeLate,
  type Lateness,
  type LateWork,
  maintainLateness,
  noteInTime,
  noteStarved,
  probeCpu,
} from "./lateness/index.ts";
export { considerAudit, continueAudits, noteContradicted, onAuditVerdict, testersOf } from "./misbehaviour/audits.ts";
export { judgeDivergenceNow, onEvidence } from "./misbehaviour/divergence.ts";
export { isFlooding, isInvented } from "./misbehaviour/fabrications.ts";
export { continueInquiries } from "./misbehaviour/inquiries.ts";
export { noteMember, noteMisbehaviour } from "./misbehaviour/misbehaviour.ts";
export { checkReplyText, compareVotes, noteVerdict, noteWithheldVerdicts } from "./misbehaviour/testers.ts";
export { loseAttempt, loseAttempts, startRuns } from "./rescheduling.ts";
export { block, review, revokeSanctions, unblock } from "./sanctions/exoneration.ts";
export { pauseOf, rejectionNotice, sanctionNotice } from "./sanctions/notices.ts";
export type { Block, MalformedSignature, Quarantine, Unblock } from "./sanctions/quarantine.ts";
export {
  applySanction,
  blockFor,
  decideSanction,
  earnsSignature,
  isAddressExempt,
  isAddressShared,
  isClientExempt,
  learn,
  signatureFor,
} from "./sanctions/sanctions.ts";
export { noteSanction, slowdownBy } from "./sanctions/steps.ts";
export { clearSuspicion } from "./sanctions/suspicion.ts";
export { noteAttribution } from "./shadow-runs/outcomes.ts";
export {
  enterShadowing,
  expireRuns,
  onCpuReading,
  onShadowFailed,
  onShadowVerdict,
} from "./shadow-runs/shadow-runs.ts";
export type { SavedStandings } from "./reputations.ts";
export { type AttributionState, createAttributionState } from "./state.ts";
export { isByTimeAlone } from "./strikes.ts";
export { failureModeOf } from "./verified-failures.ts";
export { needsPin, pinOf } from "./pinning.ts";
export type { PinOrder } from "./state.ts";
export { generationOf } from "./misbehaviour/accusations.ts";
