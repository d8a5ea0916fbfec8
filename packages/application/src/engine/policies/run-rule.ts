/** Runs one rule of a policy, and words its violation. No text here quotes a value. */
import { isEndUser, POLICY_CHECK, SCHEDULER_PRINCIPAL } from "@redoubt/shared";
import type { CheckFailure } from "../../authoring/define-acceptance.ts";
import type { CallerView, PolicyCaller } from "../../authoring/policy-types.ts";
import { MissingEvidence } from "../../authoring/views.ts";
import { type ContractJson, operationOf } from "../../model/contract/contract-json.ts";
import { userOf } from "../../model/names/names.ts";
import type { AcceptanceRecord } from "../records/record.ts";
import { emptyMatchOf } from "./empty-matches.ts";
import type { Rule } from "./probe.ts";
import { Undecided } from "./totals.ts";

export function callerViewOf(contract: ContractJson, record: AcceptanceRecord): CallerView {
  const { principal, now } = record;
  return { caller: callerOf(contract, record), user: userOf(principal) ?? null, principal, now };
}

function callerOf(contract: ContractJson, { principal, operation }: AcceptanceRecord): PolicyCaller {
  if (isEndUser(principal)) return userOf(principal) === undefined ? "anonymous" : "user";
  if (principal !== SCHEDULER_PRINCIPAL) return `client:${principal}`;
  const isFollowUp = Object.values(contract.effects ?? {}).some((each) => each.call && each.operation === operation);
  return `${isFollowUp || operationOf(contract, operation)?.route?.verify ? "provider" : "schedule"}:${operation}`;
}

/** @param mayMiss a user or an object in the view may be missing */
export function reasonAgainst(rule: Rule, viewOf: () => object, mayMiss: boolean): string | undefined {
  const given = rule(viewOf());
  if (given === true) return mayMiss ? emptyMatchOf(rule, viewOf) : undefined;
  if (given instanceof Promise) return "a rule cannot be async";
  return given ? `it must return true or false, but returns a value of type ${typeof given}` : "";
}

export const denial = (detail: string, reason: string): CheckFailure => ({
  check: POLICY_CHECK,
  detail: reason === "" ? detail : `${detail}: ${reason}`,
});

/** An error's message may quote a value, so only a replay and the test kit show it. */
export function thrown(detail: string, object: string | undefined, error: unknown): CheckFailure {
  if (error instanceof Undecided) return denial(detail, error.message);
  if (error instanceof MissingEvidence)
    return denial(detail, `it needs ${error.object}, which no lookup or entry names`);
  const compared = { object: object ?? "reply", expected: true, actual: String(error) };
  return { check: POLICY_CHECK, detail: `${detail}: it throws an error`, compared };
}
