/** The part of a reply that is meant for the regulator: testers derive it, and no client gets it. */
import { isAccountOperation, isUserId } from "@redoubt/shared";
import { type ContractJson, type OperationContract, operationOf } from "../../model/contract/contract-json.ts";
import type { AccountContract, StaffAction } from "../../model/contract/users-contract.ts";

/** Its name in the body of the reply. */
export const ACCOUNT_PART = "$account";

export interface AccountPart {
  /** Null when a login's template matches no user. */
  readonly user: string | null;
  /** Null when the user has no password. */
  readonly verifier: string | null;
  /** The ids of the user's tokens that were logged out. */
  readonly revoked?: readonly string[];
}

export interface SplitBody {
  readonly body: unknown;
  /** Undefined when the body has none, or a malformed one. */
  readonly account: AccountPart | undefined;
}

export function splitAccountPart(body: unknown): SplitBody {
  if (typeof body !== "object" || body === null || !Object.hasOwn(body, ACCOUNT_PART))
    return { body, account: undefined };
  const { [ACCOUNT_PART]: part, ...rest } = body as Readonly<Record<string, unknown>>;
  const { user, verifier, revoked } = Object(part) as Readonly<Record<string, unknown>>;
  const isValid = (user === null || isUserId(user)) && (verifier === null || typeof verifier === "string");
  return { body: rest, account: isValid ? { user, verifier, ...(Array.isArray(revoked) && { revoked }) } : undefined };
}

export const hasAccount = ({ name, account, addresses }: OperationContract): boolean =>
  account !== undefined || addresses !== undefined || isAccountOperation(name);

export const isStaffAction = (account: AccountContract | undefined): account is StaffAction =>
  account !== undefined &&
  ["disable", "enable", "delete"].includes(account.action) &&
  "user" in account &&
  typeof account.user === "string";

/** Applies `change` to the application's own part of a reply. */
export function keepingAccountPart(
  contract: ContractJson,
  name: string,
  given: unknown,
  change: (body: unknown) => unknown,
): unknown {
  const operation = operationOf(contract, name);
  if (!operation || !hasAccount(operation)) return change(given);
  const { body, account } = splitAccountPart(given);
  return account ? { ...(change(body) as object), [ACCOUNT_PART]: account } : change(body);
}

/** A copy of the body with the token at a path such as `user.token`. */
export function withToken(body: unknown, path: string, token: string): unknown {
  const [name = "", ...rest] = path.split(".");
  const fields = Object(body) as Readonly<Record<string, unknown>>;
  return { ...fields, [name]: rest.length === 0 ? token : withToken(fields[name], rest.join("."), token) };
}
