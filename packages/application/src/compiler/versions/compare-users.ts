/** What a new version of a contract may not change about end users and secrets. */
import { SESSION_OPERATION } from "@redoubt/shared";
import { isAccountObject, REVOKED } from "../../engine/accounts/account-state.ts";
import {
  type ContractJson,
  objectContractOf,
  type OperationContract,
  operationOf,
} from "../../model/contract/contract-json.ts";
import type { ReportAt } from "../../model/contract/problems.ts";

export function compareUsers(before: ContractJson, after: ContractJson, problem: ReportAt, note: ReportAt): void {
  if (before.users && !after.users) problem("contract", "users", "was removed, so end users would be refused");
  if (before.users && after.users && ![after.users.scheme, "Bearer"].includes(before.users.scheme))
    problem("contract", "users", `clients that send the scheme ${before.users.scheme} would be refused`);
  for (const { name, allow, account, secrets } of Object.values(before.operations)) {
    const next = operationOf(after, name);
    if (!next) continue;
    const where = `operation ${name}`;
    if (!before.users && after.users)
      for (const role of ["user", "anonymous"].filter((each) => allow.includes(each) && next.allow.includes(each)))
        problem(where, "allow", `"${role}" was a client role and would now admit end users: rename the role first`);
    if (account && (account.action !== next.account?.action || account.token !== next.account.token))
      problem(where, "account", "its action and the position of its token cannot change");
    const [was, is] = [secrets?.fields ?? [], next.secrets?.fields ?? []];
    for (const field of was.filter((each) => !is.includes(each)))
      problem(where, "input", `${field} must stay a secret(): clients send it, and it would be stored in clear text`);
    for (const field of is.filter((each) => !was.includes(each)))
      note(where, "input", `${field} is now a secret; values sent to earlier versions remain in the journals`);
  }
}

/** The objects of accounts are linked, so they cannot change the home of an operation that names another linked object. */
export function withoutAccounts(contract: ContractJson, operation: OperationContract): OperationContract {
  const access = operation.access.filter(({ object }) => !isAccountObject(object));
  return access.some(({ object }) => objectContractOf(contract, object)?.linked) ? { ...operation, access } : operation;
}

/**
 * A version without a logout would accept the tokens that were logged out under another, so it takes over that one's check.
 * @param served oldest first
 */
export function withEarlierLogouts(served: readonly ContractJson[], target: ContractJson): ContractJson {
  const { objects, operations } = served.findLast((each) => REVOKED in each.objects) ?? {};
  const [revoked, session] = [objects?.[REVOKED], operations?.[SESSION_OPERATION]];
  if (!revoked || !session || !target.users || REVOKED in target.objects) return target;
  return {
    ...target,
    objects: { ...target.objects, [REVOKED]: revoked },
    operations: { ...target.operations, [SESSION_OPERATION]: session },
  };
}
