/** The combinator that checks a change's effects. */
import { jsonEqual } from "../model/values/json-values.ts";
import { plainJson } from "../model/values/plain-json.ts";
import type { Check, CheckFailure } from "./define-acceptance.ts";
import type { Effect } from "./effect-types.ts";
import { marked } from "./marks.ts";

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
      if (found < 0) return failureOf(wanted, left);
      left.splice(found, 1);
    }
    return left[0] && { check: "emits", detail: `the effect "${left[0].name}" must not be emitted` };
  };
  return marked("emits", holds, [expected]);
}

/** The detail never quotes a payload, which may be personal data. */
function failureOf({ name, payload, at }: Effect, emitted: readonly Effect[]): CheckFailure {
  const failure = (how: string): CheckFailure => ({ check: "emits", detail: `the effect "${name}" ${how}` });
  const namesakes = emitted.filter((effect) => effect.name === name);
  if (!namesakes[0]) return failure("is missing");
  const same = namesakes.find((effect) => jsonEqual(effect.payload, payload));
  if (same) return failure(`must be due at ${at}, not ${same.at}`);
  // The payloads are masked for operators, because the name is that of a reserved object.
  const compared = { object: `$effect/${name}`, expected: payload, actual: namesakes[0].payload };
  return { ...failure("has an unexpected payload"), compared };
}
