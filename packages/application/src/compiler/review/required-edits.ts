/**
 * What only an application's author can decide, because no default is safe. A version that leaves one of these open cannot be
 * deployed. If it is deployed already, it keeps serving, and an incident lists the edits. So each rule reads only the bundled
 * contract, which may come from an earlier release, and its message shows the edit.
 */
import type { ContractProblem } from "../../model/contract/consent.ts";
import type { ContractJson } from "../../model/contract/contract-json.ts";
import { unnamedInternalFields } from "../definition/internal-fields.ts";
import { genesisCounterProblems } from "./counters.ts";
import { missingEffectRules, missingPolicies } from "./reach.ts";
import { ruleEdits } from "./rule-edits.ts";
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
