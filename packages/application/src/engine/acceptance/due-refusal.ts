/**
 * The refusal that trusted code requires before any handler runs. The worker computes it to answer, and each tester computes
 * it again to compare. An object that the caller may not read counts as absent, as under row-level security, so the answer
 * tells nothing about it.
 */
import type { AcceptanceView } from "../../authoring/views.ts";
import type { OperationContract } from "../../model/contract/contract-json.ts";
import { typeOfObject } from "../../model/names/names.ts";
import { ownField } from "../../model/values/json-values.ts";
import { type PolicyRequest, unreadableAmong } from "../policies/check-policies.ts";
import { viewOf } from "../records/acceptance-view.ts";
import type { AcceptanceRoutine } from "../records/application.ts";
import { pathsOf, planOf } from "../scope/plan.ts";
import { emptyResult, type StepResult } from "../scope/scope.ts";
import { derivesRefusals } from "./derived.ts";

export interface DueRefusal {
  readonly refusal: string;
  /** The type of the object that counted as absent. */
  readonly unreadable?: string | undefined;
}

/**
 * The refusal of the first precondition that fails, or else the first whose predicate holds, in the order of acceptance.ts.
 * @param request its record has no writes
 */
export function dueRefusal(
  operation: OperationContract,
  routine: AcceptanceRoutine | undefined,
  request: PolicyRequest,
): DueRefusal | undefined {
  if (Object.keys(operation.refusals).length === 0) return undefined;
  const results = request.scope?.results ?? new Map<string, StepResult>();
  const named: string[] = [];
  for (const result of results.values()) if (result.kind === "one") named.push(...result.objects);
  const unreadable = unreadableAmong(request, named);
  if (unreadable.length === 0 && !derivesRefusals(operation)) return undefined;
  const whole = viewOf(request.record, request.scope?.results, request.id);
  const unmet = (view: AcceptanceView) =>
    operation.preconditions?.find((each) =>
      "guard" in each ? routine?.guards?.[each.guard]?.(view) !== true : ownField(view.data, each.result) === null,
    );
  const justified = (view: AcceptanceView): string | undefined =>
    Object.entries(routine?.refusals ?? {}).find(
      ([name, holds]) => Object.hasOwn(operation.refusals, name) && holds(view),
    )?.[0];
  const failed = unmet(whole);
  const [first] = unreadable;
  if (first !== undefined)
    try {
      const seen = viewWithout(unreadable, operation, request);
      const ifAbsent = unmet(seen);
      const refusal = ifAbsent?.refusal ?? justified(seen);
      const isOfGuard = failed !== undefined && failed === ifAbsent && "guard" in failed;
      if (refusal !== undefined) return { refusal, unreadable: isOfGuard ? undefined : typeOfObject(first) };
    } catch {
      // The predicate does not expect the object to be absent.
    }
  // A refusal such as "this name is taken" is there to tell of an object that the caller may not read.
  const refusal = failed?.refusal ?? (operation.derived ? justified(whole) : undefined);
  return refusal === undefined ? undefined : { refusal };
}

/** Entries that follow a reference from such an object find nothing either. */
function viewWithout(
  objects: readonly string[],
  operation: OperationContract,
  { contract, record, scope, id }: PolicyRequest,
): AcceptanceView {
  const results = new Map(scope?.results);
  const emptied = new Set<string | undefined>();
  for (const step of planOf(contract, operation).steps) {
    const { as } = step.entry;
    const result = as === undefined ? undefined : results.get(as);
    const isUnreadable = result?.kind === "one" && objects.includes(result.objects[0] ?? "");
    if (as === undefined || !(isUnreadable || pathsOf(step).some(([root]) => emptied.has(root?.name)))) continue;
    emptied.add(as);
    results.set(as, emptyResult(step));
  }
  const reads = record.reads.map((read) => (objects.includes(read.object) ? { ...read, value: null } : read));
  return viewOf({ ...record, reads }, results, id);
}
