/** Checks the `onConflict` of operations, which maps conflicts to refusals. */
import type { ContractJson } from "../../model/contract/contract-json.ts";
import type { Predicates } from "../../model/contract/invariant-contract.ts";
import type { ContractProblem } from "../../model/contract/problems.ts";
import { nearestName } from "../../model/values/nearest.ts";
import { conflictKey, conflictsOf, constraintsOf } from "../constraints/constraints.ts";
import { withPredicates } from "../constraints/predicates.ts";

/** The names of predicates are known only together with acceptance.ts. */
export function onConflictProblems(declared: ContractJson, predicates: Predicates | undefined): ContractProblem[] {
  const mapping = Object.values(declared.operations).filter(({ onConflict }) => onConflict);
  const contract = mapping.length > 0 ? withPredicates(declared, predicates) : declared;
  return mapping.flatMap((operation) => {
    const possible = conflictsOf(contract, operation).map(conflictKey);
    return Object.keys(operation.onConflict ?? {})
      .filter((key) => !possible.includes(key))
      .map((key) => ({
        where: `operation ${operation.name}`,
        field: "onConflict",
        message: impossible(contract, key, possible),
      }));
  });
}

function impossible(contract: ContractJson, key: string, possible: readonly string[]): string {
  if (constraintsOf(contract).some((each) => conflictKey(each) === key))
    return `"${key}" cannot occur: no entry of the access list has a mode that could violate it`;
  const nearest = possible.find((each) => each.endsWith(`.${key}`)) ?? nearestName(key, possible);
  if (nearest !== undefined) return `"${key}" is not a constraint: did you mean "${nearest}"?`;
  const listed = [...new Set(possible)].map((each) => `"${each}"`).join(", ");
  return `"${key}" is not a constraint; the operation can violate ${listed || "none"}`;
}
