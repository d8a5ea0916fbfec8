/** Runs the acceptance test of an operation that may emit effects. The change fails if the test does not examine them. */
import type { CheckFailure } from "../../authoring/define-acceptance.ts";
import type { AcceptanceView } from "../../authoring/views.ts";
import type { AcceptanceRoutine } from "../records/application.ts";

/** The test must read `view.effects` even where it expects none. */
export function acceptWithEffects(
  routine: AcceptanceRoutine | undefined,
  view: AcceptanceView,
): CheckFailure | undefined {
  let isJudged = false;
  const failure = routine?.accept?.({
    ...view,
    get effects() {
      isJudged = true;
      return view.effects;
    },
  });
  if (failure || isJudged) return failure;
  const detail = `the acceptance test of ${view.operation} must judge its effects: use emits(), or read view.effects`;
  return { check: "effects-unjudged", detail };
}
