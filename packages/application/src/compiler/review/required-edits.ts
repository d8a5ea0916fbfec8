/**
 * What only an application's author can decide, because no default is safe. A version that leaves one of these open cannot be
 * deployed. If it is deployed already, it keeps serving, and an incident lists the edits. So each rule reads only the bundled
 * contract, which may come from an earlier release, and its message shows the edit.
 */
import type { ContractJson } from "../../model/contract/contract-json.ts";
import type { ContractProblem } from "../../model/contract/problems.ts";
import { unnamedInternalFields } from "../definition/internal-fields.ts";
import { genesisCounterProblems } from "./counters.ts";
import { missingEffectRules, missingPolicies } from "./reach.ts";
import { unsafeQueries } from "./unsafe-queries.ts";

const RULES: readonly ((contract: ContractJson) => ContractProblem[])[] = [
  missingPolicies,
  unnamedInternalFields,
  missingEffectRules,
  ruleEdits,
  unsafeQueries,
  genesisCounterProblems,
];

export const requiredEdits = (contract: ContractJson): ContractProblem[] => RULES.flatMap((rule) => rule(contract));

/** The edits that an application needs before its rules mean what they seem to. */
function ruleEdits({ objects, acceptanceCode }: ContractJson): ContractProblem[] {
  const types = Object.values(objects);
  const asynchronous = (acceptanceCode?.asynchronous ?? []).map(({ file, name }) => ({
    where: file,
    field: name,
    message:
      'trusted code is never awaited, so its promise would count in place of its answer: remove "async", "await" and "Promise"',
  }));
  const moved = types.flatMap(({ type, movedReference: moved }) =>
    moved
      ? {
          where: `object ${type}`,
          field: "upgrades",
          message: `the upgrade to version ${moved.version} changes "${moved.field}", which a lookup or a reference reads as it is stored, so older objects could not be used. Leave that field's name and value as they are, or declare a new object type and copy the objects into it`,
        }
      : [],
  );
  return [...asynchronous, ...moved];
}
