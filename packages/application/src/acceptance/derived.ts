/**
 * The outcome of a derived operation, as a function of the view. The execution server's worker computes it to answer, and
 * each tester computes it again to compare.
 */
import type { ContractJson, OperationContract } from "../contract/contract-json.ts";
import { isPlainJson, plainJson } from "../execution/plain-json.ts";
import { normalizedValue, readersOf } from "../rules/contract-readers.ts";
import type { AcceptanceView } from "./acceptance-view.ts";
import type { AcceptanceRoutine } from "./define-acceptance.ts";
import { ownField } from "./json-values.ts";

/** Whether trusted code decides on a refusal before any handler runs. */
export const derivesRefusals = ({ derived, preconditions }: OperationContract): boolean =>
  derived === true || preconditions !== undefined;

/**
 * The refusal of the first precondition that fails, or else the first whose predicate holds, in the order of
 * acceptance.ts. `unchanged` is the view without any write.
 */
export function derivedRefusal(
  operation: OperationContract,
  routine: AcceptanceRoutine | undefined,
  unchanged: AcceptanceView,
): string | undefined {
  const failed = operation.preconditions?.find((each) =>
    "guard" in each
      ? routine?.guards?.[each.guard]?.(unchanged) !== true
      : ownField(unchanged.data, each.result) === null,
  );
  if (failed || !operation.derived) return failed?.refusal;
  return Object.entries(routine?.refusals ?? {}).find(
    ([name, holds]) => Object.hasOwn(operation.refusals, name) && holds(unchanged),
  )?.[0];
}

/** Before its schema is applied. A tester's view contains the server's reply, which is hidden so that it cannot be copied. */
export function givenReply(routine: AcceptanceRoutine | undefined, view: AcceptanceView): unknown {
  if (routine && !routine.reply) return null;
  const body = routine?.reply?.({ ...view, reply: { status: 200, body: undefined } });
  return isPlainJson(body) ? body : plainJson(body, "the reply");
}

export const derivedReply = (
  contract: ContractJson,
  routine: AcceptanceRoutine | undefined,
  view: AcceptanceView,
): unknown => normalizedValue(readersOf(contract).output(view.operation), givenReply(routine, view));
