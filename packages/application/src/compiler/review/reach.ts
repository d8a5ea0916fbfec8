/** Finds what end users or anonymous callers can reach although no trusted code decides who may. */
import { isStaffAction } from "../../engine/accounts/account-part.ts";
import { type ContractJson, type OperationContract, operationOf } from "../../model/contract/contract-json.ts";
import type { ContractProblem } from "../../model/contract/problems.ts";
import { isReserved, typeOfObject } from "../../model/names/names.ts";
import { ownField } from "../../model/values/json-values.ts";
import { guardOf } from "../definition/compile-preconditions.ts";

const LISTED_MAX = 4;

/** With the operations that their effects run, whose input they choose. */
export function operationsOfEndUsers(contract: ContractJson): OperationContract[] {
  const all = contract.users ? Object.values(contract.operations) : [];
  const reached = new Set(all.filter(({ allow }) => allow.includes("user") || allow.includes("anonymous")));
  for (const { effects = {} } of reached)
    for (const effect of Object.keys(effects)) {
      const next = operationOf(contract, contract.effects?.[effect]?.operation ?? "");
      if (next) reached.add(next);
    }
  return [...reached].filter(({ name }) => !isReserved(name));
}

export function throughText(operations: readonly OperationContract[]): string {
  const names = operations.slice(0, LISTED_MAX).map(({ name }) => name);
  return `${names.join(", ")}${operations.length > LISTED_MAX ? " and others" : ""}`;
}

export function missingPolicies(contract: ContractJson): ContractProblem[] {
  const operations = operationsOfEndUsers(contract);
  return [...unprotectedTypes(contract, operations), ...unprotectedAccounts(contract, operations)];
}

/** Accounts have no policy. `orRefuse` does not ask who calls, and a compromised server can skip a handler's refusal. */
function unprotectedAccounts({ strength }: ContractJson, operations: readonly OperationContract[]): ContractProblem[] {
  return operations.flatMap((operation) => {
    const { name, account, derived } = operation;
    const isDecided = guardOf(operation) !== undefined || (derived && strength?.[name]?.refusals !== 0);
    if (!isStaffAction(account) || isDecided) return [];
    const message = `nothing keeps an end user from making it ${account.action} any account. In contract.ts, add a guard that admits only staff, as in guard: "staff", or allow only client roles`;
    return { where: `operation ${name}`, field: "guard", message };
  });
}

function unprotectedTypes(contract: ContractJson, operations: readonly OperationContract[]): ContractProblem[] {
  return Object.values(contract.objects).flatMap(({ type, policy }) => {
    const reaching = operations.filter(({ access }) => access.some(({ object }) => typeOfObject(object) === type));
    if (policy || isReserved(type) || reaching.length === 0) return [];
    const key = type.includes("-") ? `"${type}"` : type;
    return {
      where: `object ${type}`,
      field: "policy",
      message: `end users reach it through ${throughText(reaching)}, but it has no policy. In acceptance.ts, add rules such as $policies: { ${key}: { read: ({ value, user }) => value.owner === user, create: … } }, or $policies: { ${key}: "open" } if every caller may read and write every object`,
    };
  });
}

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
