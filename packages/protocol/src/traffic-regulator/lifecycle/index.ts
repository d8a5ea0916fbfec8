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
export { judgeAndAct, onAcceptance, onAnswer } from "./release/answers.ts";
export { onPrimaryIs, onStream } from "./decisions.ts";
export { onTesterAsked } from "./release/designations.ts";
export { dispatchWaiting, enterWaiting } from "./dispatch.ts";
export { isAdmitting, quarantineRequest, quarantineResponse, replyResponse } from "./completion.ts";
export { endHold, heldResponse, heldView, holdTerms } from "./holding.ts";
export { KeyQuota } from "./key-quota.ts";
export { advance, enter } from "./advance.ts";
export { chooseHolder } from "./loads.ts";
export { onOutcomes, sendOutcomeQuestions } from "./outcomes.ts";
export { answerBelowQuorum, overdueMs, refuseBelowQuorum } from "./timeouts/quorum.ts";
export { keepHouse, stir, takeDue } from "./timeouts/retries.ts";
export { openWay, type Regulator, schedule } from "./state.ts";
export { isPastWindow, makePending, readmit, takeIn } from "./intake.ts";
