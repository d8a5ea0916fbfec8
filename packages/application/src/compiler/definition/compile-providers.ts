/** Checks and compiles calls and verified routes, and reserves their operations for the scheduler. */
import { SCHEDULER_ONLY } from "@redoubt/shared";
import { callResult } from "../../authoring/calls.ts";
import type { ContractDefinition, OperationDefinition } from "../../authoring/define-contract.ts";
import type { CallDefinition } from "../../authoring/effect-types.ts";
import type { OperationContract } from "../../model/contract/contract-json.ts";
import { EFFECT_LIMITS, type EffectContract } from "../../model/contract/effect-contract.ts";
import { publicUrlFields, routeFields, type RouteVerification } from "../../model/contract/http-contract.ts";
import type { Report } from "../../model/contract/problems.ts";
import { narrowings } from "../../model/schemas/schema-inclusion.ts";
import { compileSchema } from "../schemas/compile-schema.ts";
import { hasSecrets } from "../schemas/find-secrets.ts";
import { compileRequest } from "./compile-call-request.ts";

export const isSchedulerOnly = ({ allow }: Pick<OperationContract, "allow">): boolean => allow.includes(SCHEDULER_ONLY);

/** The follow-up operations of a definition that has not been checked yet. */
export const followUpsOf = ({ effects = {} }: ContractDefinition): string[] =>
  Object.values(effects).flatMap((effect) => (effect?.kind === "call" ? [effect.then] : []));

/** Roles that the author listed stay, so that the compiler reports them. */
export function withSchedulerRole(operation: OperationDefinition, isFollowUp: boolean): OperationDefinition {
  if (!operation || !(isFollowUp || operation.route?.verify)) return operation;
  const { allow = [] } = operation;
  return Array.isArray(allow) ? { ...operation, allow: [...allow, SCHEDULER_ONLY] } : operation;
}

function checkReserved(operation: OperationContract, { account }: OperationDefinition, role: string, report: Report) {
  if (operation.allow.length > 1) report("allow", `remove it: no client or user can call ${role}`);
  if (operation.readOnly) report("readOnly", `${role} cannot be read-only, since nobody gets its reply`);
  if (operation.onQuarantine === "hold") report("onQuarantine", `${role} cannot be held; its delivery waits instead`);
  if (account) report("account", `${role} cannot have an account`);
  if (operation.rules && hasSecrets(operation.rules.input)) report("input", `${role} cannot have secret() fields`);
}

const isWithin = (value: number, maximum: number): boolean => Number.isInteger(value) && value >= 1 && value <= maximum;

export function compileCall(
  name: string,
  call: CallDefinition,
  followUp: readonly [OperationContract, OperationDefinition],
  reportIn: (where: string) => Report,
): EffectContract | undefined {
  const [target] = followUp;
  const [report, reportTarget] = [reportIn(`effect ${name}`), reportIn(`operation ${target.name}`)];
  const hasKey = call.idempotencyHeader !== null;
  const { encoding = "json", attempts = hasKey ? EFFECT_LIMITS.callAttempts : 1, keyLifetimeSeconds } = call;
  if (!hasKey && attempts !== 1) report("attempts", "must be 1: without an idempotency key, a repeat could act twice");
  if (keyLifetimeSeconds !== undefined && !hasKey) report("keyLifetimeSeconds", "remove it: the call has no key");
  else if (keyLifetimeSeconds !== undefined && !isWithin(keyLifetimeSeconds, EFFECT_LIMITS.keyLifetimeSecondsMax))
    report("keyLifetimeSeconds", `must be 1 to ${EFFECT_LIMITS.keyLifetimeSecondsMax}`);
  if (!isWithin(attempts, EFFECT_LIMITS.callAttemptsMax))
    report("attempts", `must be 1 to ${EFFECT_LIMITS.callAttemptsMax}`);
  checkReserved(...followUp, "the follow-up of a call", reportTarget);
  if (target.route) reportTarget("route", "the follow-up of a call cannot have a route");
  const payload = compileSchema(call.payload, "payload", report);
  const response = compileSchema(call.response, "response", report);
  if (!payload || !response) return undefined;
  if (encoding === "form" && payload.json.type !== "object")
    report("payload", "must be an object to be sent as a form");
  const given = compileSchema(callResult(call), "input", () => undefined);
  const [narrowing] = given ? narrowings(given.json, target.input) : [];
  if (narrowing || publicUrlFields(target.input).length > 0)
    reportTarget("input", `must accept every result of ${name}; use callResult({ payload, response })`);
  const compiled = { response: response.rules, encoding, attempts, ...compileRequest(call, payload.json, report) };
  return { name, kind: "call", operation: target.name, call: compiled, payload: payload.json, rules: payload.rules };
}

/** The queue of a route with `verify`. */
export function compileIncoming(
  { secret, scheme, toleranceSeconds, identifyBy }: RouteVerification,
  receiver: readonly [OperationContract, OperationDefinition],
  report: Report,
): EffectContract | undefined {
  const [{ name, route, input, rules }] = receiver;
  checkReserved(...receiver, "the operation of a verified route", report);
  if (!route || !rules) return undefined;
  const { path, query } = routeFields(route, input);
  if (route.method !== "POST") report("route", "verify: webhooks are POST requests");
  if (path.length + query.length > 0)
    report("route", "verify: the signature covers only the body, so no field can come from the path or the query");
  if (toleranceSeconds !== undefined && scheme === "github")
    report("route", "verify.toleranceSeconds: GitHub signs no timestamp");
  else if (toleranceSeconds !== undefined && !isWithin(toleranceSeconds, EFFECT_LIMITS.toleranceSecondsMax))
    report("route", `verify.toleranceSeconds: must be 1 to ${EFFECT_LIMITS.toleranceSecondsMax}`);
  if (identifyBy !== undefined && scheme !== "github")
    report("route", `verify.identifyBy: remove it, since the scheme ${scheme} signs the event's ID`);
  return { name: secret, kind: "incoming", operation: name, scheme, payload: input, rules: rules.input };
}
