/** The rules under `$effects`: who may cause an effect, and with which change. */
import { canonicalJson } from "@redoubt/shared";
import { objectsView, viewOf } from "../acceptance/acceptance-view.ts";
import type { CheckFailure } from "../acceptance/define-acceptance.ts";
import { copyOf, jsonEqual, ownField } from "../acceptance/json-values.ts";
import type { AcceptanceRecord } from "../acceptance/record.ts";
import type { ContractProblem } from "../contract/compile-contract.ts";
import { type ContractJson, operationOf } from "../contract/contract-json.ts";
import { isReserved } from "../data/names.ts";
import type { ObjectName } from "../execution/define-execution.ts";
import { digestOf } from "../invariants/predicates.ts";
import type { Rule } from "./probe.ts";
import { operationsOfEndUsers, throughText } from "./reach.ts";
import { callerViewOf, denial, reasonAgainst, thrown } from "./run-rule.ts";
import type { EffectRuleView, Policies } from "./types.ts";

type Rules = Policies["effects"];

/** @param record with the objects that policies look up among its reads */
export function checkEffectRules(
  contract: ContractJson,
  rules: Rules,
  record: AcceptanceRecord,
  id: ((label: string) => string) | undefined,
): CheckFailure | undefined {
  // The mail with an account's code is not among these. The contract dictates all of it.
  const declared = operationOf(contract, record.operation)?.effects ?? {};
  if (!Object.keys(declared).some((name) => typeof ownField(rules, name) === "function")) return undefined;
  const view = viewOf(record, undefined, id);
  // A worker and a tester list them differently.
  const effects = [...view.effects].sort((one, other) => (canonicalJson(one) < canonicalJson(other) ? -1 : 1));
  const written = record.writes
    .flatMap(({ object, before, after }) => (isReserved(object) || jsonEqual(before, after) ? [] : object))
    .sort();
  const objectsOf = (side: "before" | "after") =>
    objectsView((object) => copyOf(view[side].get(object as ObjectName<string>)));
  for (const { name, payload, at } of effects) {
    const rule = ownField(rules, name);
    if (typeof rule !== "function") continue;
    const ruleView = (): EffectRuleView => ({
      ...callerViewOf(contract, record),
      ...(copyOf({ payload, at, written, effects }) as Pick<EffectRuleView, "payload" | "at" | "written" | "effects">),
      before: objectsOf("before"),
      after: objectsOf("after"),
    });
    const detail = `${record.principal} may not cause the effect "${name}" (policy $effects.${name})`;
    try {
      const reason = reasonAgainst(rule as Rule, ruleView, true);
      if (reason !== undefined) return denial(detail, reason);
    } catch (error) {
      return thrown(detail, undefined, error);
    }
  }
  return undefined;
}

export const effectRuleProblems = ({ effects = {} }: ContractJson, rules: Rules = {}): ContractProblem[] =>
  Object.entries(rules).flatMap(([name, rule]) => {
    const problem = (message: string) => ({ where: `effect ${name}`, field: "$effects", message });
    if (!Object.hasOwn(effects, name) || effects[name]?.kind === "incoming")
      return problem("the contract has no such effect");
    return rule === "open" || typeof rule === "function" ? [] : problem('expected a function, or "open"');
  });

export const describedEffectRules = (rules: Rules): Record<string, string> =>
  Object.fromEntries(Object.entries(rules).map(([name, rule]) => [name, rule === "open" ? "all" : digestOf(rule)]));

/** The effects that end users or anonymous callers can cause, and that have no rule. */
export function missingEffectRules(contract: ContractJson): ContractProblem[] {
  const operations = operationsOfEndUsers(contract);
  return Object.keys(contract.effects ?? {}).flatMap((name) => {
    const causes = operations.filter(({ effects }) => ownField(effects, name));
    if (causes.length === 0 || ownField(contract.effectRules, name)) return [];
    const key = name.includes("-") ? `"${name}"` : name;
    return {
      where: `effect ${name}`,
      field: "policy",
      message: `end users cause it through ${throughText(causes)}, but it has no policy, so a request that changes nothing could repeat it. In acceptance.ts, add a rule such as $effects: { ${key}: ({ payload, before, after }) => before.get(\`order/\${payload.order}\`)?.status === "open" && after.get(\`order/\${payload.order}\`)?.status === "paid" }, or $effects: { ${key}: "open" } if it does no harm with any payload, however often`,
    };
  });
}

/** The rules that `to` gives up for effects that it still has. */
export const openedEffects = (from: ContractJson, to: ContractJson): ContractProblem[] =>
  Object.entries(from.effectRules ?? {}).flatMap(([name, rule]) =>
    rule !== "all" && ownField(to.effects, name) && (ownField(to.effectRules, name) ?? "all") === "all"
      ? { where: `effect ${name}`, field: "policy", message: "its policy is no longer checked" }
      : [],
  );
