/** The checks of the writes and the reply of a request that succeeded. */
import type { CheckFailure } from "../../authoring/define-acceptance.ts";
import type { AcceptanceView } from "../../authoring/views.ts";
import { objectContractOf } from "../../model/contract/contract-json.ts";
import { readersOf, valueProblem } from "../../model/schemas/contract-readers.ts";
import { jsonEqual } from "../../model/values/json-values.ts";
import { hasAccount } from "../accounts/account-part.ts";
import { accountRequestOf, checkAccount } from "../accounts/credentials.ts";
import { checkInvariants } from "../constraints/check-values.ts";
import { checkPolicies } from "../policies/check-policies.ts";
import type { AcceptanceRoutine } from "../records/application.ts";
import { exposedView } from "../records/exposure.ts";
import { checkChange } from "./change.ts";
import { derivedReply } from "./derived.ts";
import type { TestedChange } from "./tested-change.ts";

type Result = Pick<TestedChange, "contract" | "operation" | "access" | "record">;

export function checkAccountPart(change: TestedChange): CheckFailure | undefined {
  const { operation, inScope, scope } = change;
  if (!hasAccount(operation)) return undefined;
  const rest = checkAccount(operation, inScope, accountRequestOf(inScope, scope?.results));
  if ("check" in rest) return rest;
  change.record = rest;
  return undefined;
}

export function checkSchemas({ contract, operation, record }: Result): CheckFailure | undefined {
  const { reply, writes } = record;
  const readers = readersOf(contract);
  const wrongReply = valueProblem(readers.output(operation.name), reply.body);
  if (wrongReply !== undefined) return { check: "reply-schema", detail: `reply: ${wrongReply}` };
  for (const { object, after } of writes) {
    if (after === null && operation.scoped) continue;
    const wrong = valueProblem(readers.object(objectContractOf(contract, object)?.type ?? ""), after);
    if (wrong !== undefined) return { check: "object-schema", detail: `${object}: ${wrong}` };
  }
  return undefined;
}

export function checkCompleteness({ operation, access, record }: Result): CheckFailure | undefined {
  const read = new Set(record.reads.map(({ object }) => object));
  const written = new Set(record.writes.map(({ object }) => object));
  for (const { object, mode, complete } of access)
    if (complete && !(mode === "read" ? read : written).has(object))
      return { check: "completeness", detail: `${operation.name} must ${mode} ${object}, and did not` };
  return undefined;
}

/** The invariants of a past change have been checked already, and the caller checks those of a wanted result. */
export const checkWrittenValues = ({ application, record }: TestedChange): CheckFailure | undefined =>
  record.isPast || record.isWanted ? undefined : checkInvariants(application, record.writes);

export function checkStatedChange({
  contract,
  operation,
  routine,
  scope,
  view,
}: TestedChange): CheckFailure | undefined {
  if (!routine?.change || !scope) return undefined;
  return checkChange({ contract, change: routine.change, scope, view }, operation.effects !== undefined);
}

/** Unless a `change` has stated the effects, `accept` must examine them. */
export const checkAccept = ({ operation, routine, scope, view }: TestedChange): CheckFailure | undefined =>
  operation.effects && !(routine?.change && scope) ? acceptWithEffects(routine, view) : routine?.accept?.(view);

export function checkReply({
  contract,
  operation,
  routine,
  record,
  scope,
  view,
}: TestedChange): CheckFailure | undefined {
  if (!operation.derived) return undefined;
  const expected = derivedReply(contract, routine, exposedView(scope, view));
  if (jsonEqual(expected, record.reply.body)) return undefined;
  const compared = { object: "reply", expected, actual: record.reply.body };
  return { check: "reply-derived", detail: "the reply does not match the one derived from the state", compared };
}

export function checkPermissions(change: TestedChange): CheckFailure | undefined {
  const { application, contract, inScope: record, upgraded, scope, notes } = change;
  if (record.isWanted) return undefined;
  return checkPolicies({ contract, policies: application.policies, record, scope, lookedUp: upgraded.reads, notes });
}

/** The test must read `view.effects` even where it expects none. */
function acceptWithEffects(routine: AcceptanceRoutine | undefined, view: AcceptanceView): CheckFailure | undefined {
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
