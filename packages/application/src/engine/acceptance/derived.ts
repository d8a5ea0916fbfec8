/**
 * The outcome of a derived operation, as a function of the view. The execution server's worker computes it to answer, and
 * each tester computes it again to compare.
 */
import type { AcceptanceView } from "../../authoring/views.ts";
import type { ContractJson, OperationContract } from "../../model/contract/contract-json.ts";
import { normalizedValue, readersOf } from "../../model/schemas/contract-readers.ts";
import { isPlainJson, plainJson } from "../../model/values/plain-json.ts";
import type { AcceptanceRoutine } from "../records/application.ts";

/** Whether the contract has trusted code decide on a refusal before any handler runs. */
export const derivesRefusals = ({ derived, preconditions }: OperationContract): boolean =>
  derived === true || preconditions !== undefined;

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
