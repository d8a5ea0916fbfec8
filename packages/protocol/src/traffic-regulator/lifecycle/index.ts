/**
 * The way of one request through L3, from the moment it is taken in to its answer.
 *
 *   taking-in ──▶ dispatch ──▶ answers-taken ──release rule──▶ endings
 *                   ▲            │ nothing heard, or failed
 *                   └─ retries ◀─┘
 *
 * In: requests that the door has let in, answers of members and testers, decisions of the masters. Out: dispatches, questions
 * to whoever is silent, and the reply once the release rule holds.
 */

export { advance, enter } from "./advance.ts";
export { isAdmitting, quarantineRequest, quarantineResponse, replyResponse } from "./completion.ts";
export { onPrimaryIs, onStream } from "./decisions.ts";
export { dispatchWaiting, enterWaiting } from "./dispatch.ts";
export { createLifecycleEntry, type LifecycleEntry } from "./entry.ts";
export { endHold, heldResponse, heldView, holdTerms } from "./holding.ts";
export { isPastWindow, makePending, readmit, startRequest } from "./intake.ts";
export { KeyQuota } from "./key-quota.ts";
export { chooseHolder } from "./loads.ts";
export { sendOutcomeQuestions } from "./master-queries.ts";
export { onOutcomes } from "./outcomes.ts";
export { judgeAndAct, onAcceptance, onAnswer } from "./release/answers.ts";
export { onTesterAsked } from "./release/designations.ts";
export { createLifecycleState, type LifecycleState } from "./state.ts";
export { answerBelowQuorum, overdueMs, refuseBelowQuorum } from "./timeouts/quorum.ts";
export { markActivity, runDueTimers, runMaintenance } from "./timeouts/retries.ts";
export { schedule } from "./timeouts/timers.ts";
