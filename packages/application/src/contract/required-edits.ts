/**
 * What only an application's author can decide, because no default is safe. A version that leaves one of these open cannot be
 * deployed. If it is deployed already, it keeps serving, and an incident lists the edits. So each rule reads only the bundled
 * contract, which may come from an earlier release, and its message shows the edit.
 */
import { unsafeQueries } from "../data/queries/unsafe-queries.ts";
import { genesisCounterProblems } from "../invariants/counters.ts";
import { missingEffectRules } from "../policies/effect-rules.ts";
import { unnamedInternalFields } from "../policies/internal-fields.ts";
import { missingPolicies } from "../policies/reach.ts";
import { ruleEdits } from "../policies/rule-edits.ts";
import type { ContractProblem } from "./compile-contract.ts";
import type { ContractJson } from "./contract-json.ts";

const RULES: readonly ((contract: ContractJson) => ContractProblem[])[] = [
  missingPolicies,
  unnamedInternalFields,
  missingEffectRules,
  ruleEdits,
  unsafeQueries,
  genesisCounterProblems,
];

export const requiredEdits = (contract: ContractJson): ContractProblem[] => RULES.flatMap((rule) => rule(contract));
