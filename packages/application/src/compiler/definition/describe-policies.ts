/** Records in the contract which policies acceptance.ts has, so that versions can be compared without their code. */
import { checkedTypesOf, textOfCheck } from "../../authoring/marks.ts";
import type { Policy } from "../../authoring/policy-types.ts";
import { digestOf } from "../../engine/constraints/predicates.ts";
import type { Rules } from "../../engine/policies/effect-rules.ts";
import type { Policies } from "../../engine/records/application.ts";
import type { ContractJson } from "../../model/contract/contract-json.ts";
import { POLICY_ACTIONS, type PolicyContract } from "../../model/contract/policy-contract.ts";
import { ownField } from "../../model/values/json-values.ts";

export const describedEffectRules = (rules: Rules): Record<string, string> =>
  Object.fromEntries(Object.entries(rules).map(([name, rule]) => [name, rule === "open" ? "all" : digestOf(rule)]));

/** A rule that opens a type as `true` does, and needs the same consent. */
const ALWAYS = /^(\(\w*\)|\w+)\s*=>\s*(true|!0)$/;

function described(policy: Policy): PolicyContract {
  const rules = POLICY_ACTIONS.flatMap((action) => {
    const rule = policy[action];
    return rule === undefined ? [] : [[action, rule === true || ALWAYS.test(String(rule)) ? "all" : digestOf(rule)]];
  });
  return { mode: policy.mode ?? "enforce", rules: Object.fromEntries(rules) };
}

export function withPolicies(contract: ContractJson, policies: Policies | undefined): ContractJson {
  if (!policies) return contract;
  const objects = Object.entries(contract.objects).map(([name, type]) => {
    const policy = ownField(policies.byType, name) as Policy | undefined;
    return [name, policy ? { ...type, policy: described(policy) } : type];
  });
  const across = Object.entries(policies.across).map(([name, check]) => [name, checkedTypesOf(check) ?? []]);
  const digests = Object.entries(policies.across).map(([name, check]) => [name, digestOf(textOfCheck(check))]);
  return {
    ...contract,
    objects: Object.fromEntries(objects),
    ...(across.length > 0 && { across: Object.fromEntries(across), acrossDigests: Object.fromEntries(digests) }),
    ...(Object.keys(policies.effects).length > 0 && { effectRules: describedEffectRules(policies.effects) }),
  };
}
