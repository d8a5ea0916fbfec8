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
export { considerAudit, continueAudits, noteContradicted, onAuditVerdict, testersOf } from "./misbehaviour/audits.ts";
export { BREAKER_OPEN_MS, BREAKER_PRINCIPALS } from "./circuit-breaker/breaker.ts";
export { SIFTED_MAX } from "./co-resident.ts";
export { judgeDivergenceNow, onEvidence } from "./misbehaviour/divergence.ts";
export { block, review, unblock } from "./sanctions/exoneration.ts";
export { isFlooding, isInvented } from "./misbehaviour/fabrications.ts";
export {
  clearSuspicion,
  doomAgain,
  failAttempt,
  failUntestable,
  loseAttempt,
  loseAttempts,
  onExecutionFailed,
  onProcessGone,
  onRefusalReport,
  onServerGone,
  RefusalTally,
} from "./failures.ts";
export { failureResponse } from "./circuit-breaker/handler-failures.ts";
export type { Lateness } from "./lateness/index.ts";
export { judgeLate, keepLateness, lookAt, noteInTime, noteStarved } from "./lateness/index.ts";
export { noteMember, noteMisbehaviour } from "./misbehaviour/misbehaviour.ts";
export type { Block, MalformedSignature, Quarantine, Unblock } from "./sanctions/quarantine.ts";
export { openBlame, type Regulator } from "./state.ts";
export {
  blockFor,
  earnsSignature,
  isAddressExempt,
  isClientExempt,
  learn,
  signatureFor,
} from "./sanctions/sanctions.ts";
export { noteAttribution } from "./shadow-runs/outcomes.ts";
export {
  enterShadowing,
  expireRuns,
  onLooked,
  onShadowFailed,
  onShadowVerdict,
  startRuns,
} from "./shadow-runs/shadow-runs.ts";
export { isByTimeAlone } from "./strikes.ts";
export { checkReplyText, compareVotes, noteWithheldVerdicts } from "./misbehaviour/testers.ts";
export { faultResponse } from "./circuit-breaker/canary.ts";
export {
  applicationOf,
  noteAdmitted,
  noteRecovered,
  reportVersions,
  restoreChoice,
  restoreVersions,
  takeChoice,
  takeLoaded,
} from "./circuit-breaker/versions.ts";
export { answerWithheld, isToRehearse, reviewBreaker } from "./circuit-breaker/open-circuit.ts";
