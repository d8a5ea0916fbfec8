/** Checks a change's effects. A change fails if its acceptance test does not examine them. */
import type { AcceptanceView } from "../acceptance/acceptance-view.ts";
import type { AcceptanceRoutine, Check, CheckFailure } from "../acceptance/define-acceptance.ts";
import { jsonEqual } from "../acceptance/json-values.ts";
import { marked } from "../acceptance/strength.ts";
import { plainJson } from "../execution/plain-json.ts";
import type { Effect } from "./emitted.ts";

interface ViewWithEffects {
  readonly now: number;
  readonly effects: readonly Effect[];
}

type Expected<Emitted> = Emitted extends Effect ? Omit<Emitted, "at"> & { readonly at?: number } : never;

/**
 * The change emits exactly these effects, in any order. Without `at` an effect is due at once. Payloads are compared with their
 * defaults filled in. Failed check: `emits`.
 */
export function emits<View extends ViewWithEffects>(
  expected: (view: View) => readonly Expected<View["effects"][number]>[],
): Check<View> {
  const holds: Check<View> = (view) => {
    const left = [...view.effects];
    for (const { name, payload, at = view.now } of expected(view)) {
      const wanted = { name, payload: plainJson(payload, `the payload of "${name}"`), at };
      const found = left.findIndex((effect) => jsonEqual(effect, wanted));
      if (found < 0) return { check: "emits", detail: `the effect "${name}" ${differenceOf(wanted, left)}` };
      left.splice(found, 1);
    }
    return left[0] && { check: "emits", detail: `the effect "${left[0].name}" must not be emitted` };
  };
  return marked("emits", holds);
}

/** Never quotes a payload, which may be personal data. */
function differenceOf(wanted: Effect, emitted: readonly Effect[]): string {
  const namesakes = emitted.filter(({ name }) => name === wanted.name);
  if (namesakes.length === 0) return "is missing";
  const same = namesakes.find(({ payload }) => jsonEqual(payload, wanted.payload));
  return same ? `must be due at ${wanted.at}, not ${same.at}` : "has an unexpected payload";
}

/** Runs the test of an operation that may emit. It must read `view.effects` even where it expects none. */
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
