/** Answers the manager's questions about the regulator's state. */
import type { RegulatorAnswer, RegulatorQuestion, RegulatorQuestionMessage, ServerName } from "@redoubt/shared";
import { readInputs } from "./admission/index.ts";
import { sendTo } from "./context.ts";
import { onEraseRequests } from "./learning/index.ts";
import { pauseStatusOf } from "./lifecycle/index.ts";
import { effectsOf, planReview } from "./review-plan.ts";
import type { RegulatorState } from "./state.ts";

export function onQuestion(
  regulator: RegulatorState,
  manager: ServerName,
  { query, question }: RegulatorQuestionMessage,
): void {
  sendTo(regulator, "configuration-manager", manager, {
    kind: "regulatorAnswer",
    query,
    ...answerTo(regulator, question),
  });
}

function answerTo(regulator: RegulatorState, question: RegulatorQuestion): RegulatorAnswer {
  switch (question.about) {
    case "effects":
      return { effects: effectsOf(regulator, planReview(regulator, question.decision)) };
    case "ruleCounts":
      return { ruleCounts: regulator.admission.rules.report(() => regulator.dependencies.makeKey()) };
    case "inputs":
      return { inputs: { ...readInputs(regulator, question.log, question.after), epoch: regulator.epoch } };
    case "erase":
      onEraseRequests(regulator, question.requests);
      return {};
    case "pause":
      return { pause: pauseStatusOf(regulator) };
  }
}
