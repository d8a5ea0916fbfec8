/**
 * The lifecycle of one request in L3, from admission to reply. A successful request passes through these files in
 * order:
 *
 *   intake ──▶ dispatch ──▶ (execution server, replicas) ──▶ release/answers ──▶ completion
 *                 ▲                                            │ no answer, or a failure
 *                 └──────── timeouts/, attribution ◀───────────┘
 *
 * `transitions.ts` has the state machine, and `advance.ts` applies events that come from outside: votes, decisions and
 * timeouts. `release/` collects votes and applies the release rule. `timeouts/` handles timers, retries and loss of
 * quorum. Derived reads leave this path at `dispatch`: `reads/` has the replicas compute them.
 *
 * Input: admitted requests, answers from replicas and testers, and the masters' decisions. Output: dispatches, retries,
 * and the reply once the release rule holds.
 */

export { advance, enter } from "./advance.ts";
export { onCancelRequest } from "./cancellation.ts";
export { isAdmitting, replyResponse } from "./completion.ts";
export { onPrimaryIs, onStream } from "./decisions.ts";
export { dispatchWaiting, enterWaiting } from "./dispatch.ts";
export { quarantineAtAdmission, quarantineResponse, statusOf } from "./quarantining.ts";
export { schedule } from "./timeouts/timers.ts";
export { endHold, heldView, holdTerms } from "./holding.ts";
export { isPastWindow, makePending, readmit, startRequest, startRerun } from "./intake.ts";
export { KeyQuota } from "./key-quota.ts";
export { chooseHolder } from "./loads.ts";
export { sendOutcomeQuestions } from "./master-queries.ts";
export { onOutcomes, shed } from "./outcomes.ts";
export {
  admitsStep,
  hasPauseBacklog,
  pauseStatusOf,
  pendingOf,
  reconcileRecord,
  screenConfiguration,
} from "./pause.ts";
export { onLeaseConfirmed, onReadAnswer } from "./reads/answers.ts";
export { advancePins, onPinned, takePin } from "./reads/pins.ts";
export { advanceDerivedReads } from "./reads/rounds.ts";
export { judgeAndAct, onAcceptance, onAnswer } from "./release/answers.ts";
export { onTesterAsked } from "./release/designations.ts";
export { onShortcutIs } from "./release/shortcut.ts";
export { createLifecycleState, type LifecycleContext, type LifecycleState } from "./state.ts";
export { answerBelowQuorum, neededReplicas, overdueMs, refuseBelowQuorum } from "./timeouts/quorum.ts";
export { markActivity, runDueTimers, runMaintenance } from "./timeouts/retries.ts";
export { onForgottenRequest } from "./forgotten.ts";
