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
export { judgeAndAct, onAcceptance, onAnswer } from "./answers-taken.ts";
export { onPrimaryIs, onStream } from "./decisions-taken.ts";
export { onTesterAsked } from "./designations.ts";
export { dispatchWaiting, enterWaiting } from "./dispatch.ts";
export { isAdmitting, quarantineRequest, quarantineResponse, replyResponse } from "./endings.ts";
export { endHold, heldResponse, heldView, holdTerms } from "./holding.ts";
export { KeyQuota } from "./key-quota.ts";
export { advance, enter } from "./lifecycle.ts";
export { chooseHolder } from "./loads.ts";
export { onOutcomes, sendOutcomeQuestions } from "./outcomes.ts";
export { answerBelowQuorum, overdueMs, refuseBelowQuorum } from "./quorum.ts";
export { keepHouse, stir, takeDue } from "./retries.ts";
export { openWay, type Regulator, schedule } from "./room.ts";
export { isPastWindow, makePending, readmit, takeIn } from "./taking-in.ts";
