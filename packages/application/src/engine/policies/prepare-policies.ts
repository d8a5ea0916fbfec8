/** Takes `$policies`, `$across` and `$effects` from acceptance.ts, and checks their form. */
import { checkedTypesOf } from "../../authoring/marks.ts";
import type { Policy } from "../../authoring/policy-types.ts";
import type { ContractJson } from "../../model/contract/contract-json.ts";
import { POLICY_ACTIONS } from "../../model/contract/policy-contract.ts";
import type { ContractProblem } from "../../model/contract/problems.ts";
import { CONSTRAINT_NAME, isReserved } from "../../model/names/names.ts";
import { ownField } from "../../model/values/json-values.ts";
import type { Policies } from "../records/application.ts";
import { effectRuleProblems } from "./effect-rules.ts";

export const POLICY_KEYS: readonly string[] = ["$policies", "$across", "$effects"];
const OPEN: Policy = { read: true, create: true, change: true, delete: true };

/** `routines` is the default export of acceptance.ts. */
export function policiesIn(routines: unknown): Policies | undefined {
  const [byType, across, effects] = POLICY_KEYS.map((key) => ownField(routines, key));
  if (!(byType ?? across ?? effects)) return undefined;
  const policies = Object.entries(byType ?? {}).map(([type, policy]) => [type, policy === "open" ? OPEN : policy]);
  return { byType: Object.fromEntries(policies), across: across ?? {}, effects: effects ?? {} } as Policies;
}

export function policyProblems(contract: ContractJson, policies: Policies | undefined): ContractProblem[] {
  const { objects } = contract;
  const problems = effectRuleProblems(contract, policies?.effects);
  const isOwn = (type: string): boolean => !isReserved(type) && Object.hasOwn(objects, type);
  for (const [type, policy] of Object.entries(policies?.byType ?? {})) {
    const report = (message: string) => problems.push({ where: `object ${type}`, field: "$policies", message });
    if (!isOwn(type)) report("the contract has no such object type");
    if (typeof policy !== "object" || policy === null)
      report('expected rules, such as { read: true, create: … }, or "open"');
    else for (const [key, value] of Object.entries(policy)) memberProblem(key, value, report);
  }
  for (const [name, check] of Object.entries(policies?.across ?? {})) {
    const report = (message: string) => problems.push({ where: "acceptance.ts", field: "$across", message });
    if (!CONSTRAINT_NAME.test(name)) report(`"${name}" must be letters, digits and dashes`);
    if (typeof check !== "function") report(`"${name}" must be a check, such as conserves(…) or counts(…)`);
    for (const type of checkedTypesOf(check) ?? [])
      if (!isOwn(type)) report(`"${name}" names the object type ${type}, which the contract does not have`);
  }
  return problems;
}

function memberProblem(key: string, value: unknown, report: (message: string) => void): void {
  if (key === "mode") {
    if (value !== "enforce" && value !== "report") report('mode must be "enforce" or "report"');
  } else if (!POLICY_ACTIONS.some((action) => action === key))
    report(`"${key}" is unknown; expected ${POLICY_ACTIONS.join(", ")} or mode`);
  else if (value !== true && typeof value !== "function")
    report(`${key} must be true or a function; leave it out to deny it to everybody`);
}
