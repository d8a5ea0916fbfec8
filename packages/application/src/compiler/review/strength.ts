/** Counts the combinators in each acceptance test, as a rough measure of its strength. The count is only displayed. */
import { partsOfCheck } from "../../authoring/marks.ts";
import { digestOf } from "../../engine/constraints/predicates.ts";
import type { AcceptanceApplication } from "../../engine/records/application.ts";
import type { ContractJson, OperationStrength } from "../../model/contract/contract-json.ts";
import { guardOf } from "../definition/compile-preconditions.ts";

/** Counts a check's combinators by kind; `all` counts as its contents. */
export function countCombinators(check: unknown): Record<string, number> {
  const counts: Record<string, number> = {};
  for (const { kind } of partsOfCheck(check)) counts[kind] = (counts[kind] ?? 0) + 1;
  return counts;
}

/** The contract, annotated with the strength of each operation's acceptance test. */
export function withStrength({ contract, routines }: AcceptanceApplication): ContractJson {
  const strength: Record<string, OperationStrength> = {};
  for (const [operation, { accept, change, reply, refusals, guards }] of routines) {
    const combinators = {
      ...(change && { change: 1 }),
      ...(accept ? countCombinators(accept) : {}),
      ...(reply ? { "derived-reply": 1 } : {}),
    };
    const guard = guardOf(contract.operations[operation]);
    strength[operation] = {
      combinators,
      refusals: Object.keys(refusals ?? {}).length,
      ...(guard !== undefined && { guard: digestOf(guards?.[guard]) }),
    };
  }
  return { ...contract, strength };
}
