/** The rules under `$effects`: who may cause an effect, and with which change. */
import { canonicalJson } from "@redoubt/shared";
import type { CheckFailure } from "../../authoring/define-acceptance.ts";
import type { ObjectName } from "../../authoring/define-execution.ts";
import type { EffectRuleView } from "../../authoring/policy-types.ts";
import { type ContractJson, operationOf } from "../../model/contract/contract-json.ts";
import type { ContractProblem } from "../../model/contract/problems.ts";
import { isReserved } from "../../model/names/names.ts";
import { copyOf, jsonEqual, ownField } from "../../model/values/json-values.ts";
import { objectsView, viewOf } from "../records/acceptance-view.ts";
import type { Policies } from "../records/application.ts";
import type { AcceptanceRecord } from "../records/record.ts";
import type { Rule } from "./probe.ts";
import { callerViewOf, denial, reasonAgainst, thrown } from "./run-rule.ts";

export type Rules = Policies["effects"];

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
