/**
 * Finds the cases for which trusted code allows exactly one result. No forgery of such a case can be accepted, so the
 * attack only takes samples of them and spends its time on the others.
 */
import { expectationsOf } from "../../authoring/marks.ts";
import type { AcceptanceView } from "../../authoring/views.ts";
import type { AcceptanceRoutine } from "../../engine/records/application.ts";
import type { OperationContract } from "../../model/contract/contract-json.ts";

/** The parts of a view that the execution server chooses. */
const UNTRUSTED: ReadonlySet<string | symbol> = new Set(["after", "effects", "reply", "reads", "touched"]);

/** A function that copies from `after` expects whatever was written. */
function usesOnlyTrusted(expected: (view: AcceptanceView) => unknown, view: AcceptanceView): boolean {
  let isTrusted = true;
  const watched = new Proxy(view, {
    get(target, name) {
      if (UNTRUSTED.has(name)) isTrusted = false;
      return Reflect.get(target, name);
    },
  });
  try {
    expected(watched);
  } catch {
    return false;
  }
  return isTrusted;
}

/** @param view of an accepted result */
export function isDetermined(
  operation: OperationContract,
  routine: AcceptanceRoutine | undefined,
  view: () => AcceptanceView,
  status: number,
): boolean {
  if (!operation.derived) return false;
  if (operation.readOnly || status !== 200 || routine?.change) return true;
  const isExact = (kind: "results-in" | "emits"): boolean =>
    expectationsOf(routine?.accept).some((each) => each.kind === kind && usesOnlyTrusted(each.expected, view()));
  return isExact("results-in") && (!operation.effects || isExact("emits"));
}
