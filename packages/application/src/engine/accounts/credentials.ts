/**
 * What a request does to a user's credential, revoked tokens and codes follows from its ticket, its sealed input and the
 * stored versions. The execution server's worker adds that to its result, and every tester derives it again.
 */
import { isUserId, LOGOUT_OPERATION, REHASH_OPERATION, SESSION_OPERATION } from "@redoubt/shared";
import type { CheckFailure } from "../../authoring/define-acceptance.ts";
import type { OperationContract } from "../../model/contract/contract-json.ts";
import { isOutboxType } from "../../model/contract/outbox.ts";
import { typeOfObject } from "../../model/names/names.ts";
import { factsOfTicket } from "../../model/names/request-facts.ts";
import { jsonEqual } from "../../model/values/json-values.ts";
import type { BuiltIn } from "../records/built-in.ts";
import { type AcceptanceRecord, type OperationResult, valuesBefore, type Write } from "../records/record.ts";
import { ACCOUNT_PART, type AccountPart, isStaffAction, splitAccountPart } from "./account-part.ts";
import { type AccountRequest, credentialOf, deletionOf, isAccountObject, isDisabled } from "./account-state.ts";
import { withRevokedCodes } from "./addresses.ts";
import { sendsCode } from "./code-text.ts";
import { codesOf, sendingWrites, usingWrites } from "./codes.ts";
import { logoutWrites, revokedOf } from "./logouts.ts";
import { passwordPathOf, valueAtPath } from "./sealing.ts";
import { staffWrites } from "./staff.ts";

const forEachOperation = <Value>(value: Value): Record<string, Value> =>
  Object.fromEntries([SESSION_OPERATION, REHASH_OPERATION, LOGOUT_OPERATION].map((name) => [name, value]));

export const CREDENTIALS: BuiltIn = {
  handlers: forEachOperation(() => ({})),
  // checkAccount judges their whole results.
  routines: forEachOperation({ accept: () => undefined }),
};

function partOf({ name, account }: OperationContract, request: AccountRequest): AccountPart | undefined {
  const credential = credentialOf(request);
  const user = credential && isUserId(credential.user) ? credential.user : null;
  if (account?.action === "register") return { user, verifier: valueAtPath(request.input, account.password) as string };
  if (isStaffAction(account)) return { user, verifier: null };
  if (account?.action !== "login" && name !== SESSION_OPERATION) return undefined;
  const revoked = revokedOf(request)?.value?.tokens.map(({ id }) => id);
  return { user, verifier: credential?.value?.verifier ?? null, ...(revoked && { revoked }) };
}

function writesOf(operation: OperationContract, request: AccountRequest): Write[] {
  const { name, account } = operation;
  if (name === LOGOUT_OPERATION) return logoutWrites(request);
  if (isStaffAction(account)) return staffWrites(account, request);
  if (sendsCode(account)) return sendingWrites(operation, account, request);
  if (account?.action === "verify") return usingWrites("verification", request);
  const credential = credentialOf(request);
  if (!credential) return [];
  const { object, value: stored } = credential;
  if (name === REHASH_OPERATION) {
    const { previous, verifier } = request.input as { readonly previous: string; readonly verifier: string };
    // The password may have been changed or deleted since the login.
    return stored?.verifier === previous ? [{ object, value: { verifier } }] : [];
  }
  const password = { object, value: { verifier: valueAtPath(request.input, passwordPathOf(operation) ?? "") } };
  switch (account?.action) {
    case "register":
      return [password];
    case "update":
      // An update must not bring a deleted or disabled account back.
      return stored && !isDisabled(stored.verifier) ? [password] : [];
    case "reset":
      return [password, ...usingWrites("reset", request)];
    case "delete":
      return [credential, revokedOf(request), codesOf(request)].flatMap(deletionOf);
    default:
      return [];
  }
}

/** A successful result with the derived writes and the account part of the reply. `own` has its writes as they will be stored. */
export function withAccount(
  operation: OperationContract,
  request: AccountRequest,
  result: OperationResult,
  own: readonly Write[] = [],
): OperationResult {
  const part = partOf(operation, request);
  const body = part ? { ...(result.reply.body as object), [ACCOUNT_PART]: part } : result.reply.body;
  const derived = withRevokedCodes(operation, request, own, writesOf(operation, request));
  return { ...result, reply: { ...result.reply, body }, writes: [...result.writes, ...derived] };
}

/** The scope check has passed, so the objects in the record are the ones that the request names. */
export function accountRequestOf(record: AcceptanceRecord, results: AccountRequest["results"]): AccountRequest {
  const before = valuesBefore(record);
  const { input, now, principal } = record;
  return { input, now, principal, id: factsOfTicket(record).id, before, results };
}

/** Requires the derived writes and account part, and returns the record without that part. */
export function checkAccount(
  operation: OperationContract,
  record: AcceptanceRecord,
  request: AccountRequest,
): AcceptanceRecord | CheckFailure {
  const hasMail = sendsCode(operation.account);
  const written = record.writes.filter(
    ({ object }) => isAccountObject(object) || (hasMail && isOutboxType(typeOfObject(object))),
  );
  const own = record.writes.map(({ object, after }) => ({ object, value: after }));
  const ofAction = writesOf(operation, request);
  const isWritten = ({ object, value }: Write): boolean =>
    written.some((write) => write.object === object && jsonEqual(write.after, value));
  const matches = (derived: readonly Write[]): boolean => written.length === derived.length && derived.every(isWritten);
  if (!matches(withRevokedCodes(operation, request, own, ofAction))) {
    if (!matches(ofAction)) {
      const what = hasMail ? "mail the code as the contract specifies" : "store the account as the regulator sealed it";
      return { check: "credential", detail: `${operation.name} did not ${what}` };
    }
    // A past change may have been made by a bundle that revoked no codes.
    if (!record.isPast)
      return { check: "credential", detail: `${operation.name} changed an address and did not revoke its codes` };
  }
  if (!jsonEqual(valueAtPath(record.reply.body, ACCOUNT_PART) ?? null, partOf(operation, request) ?? null))
    return { check: "credential", detail: `the reply of ${operation.name} names another user or credential` };
  return { ...record, reply: { ...record.reply, body: splitAccountPart(record.reply.body).body } };
}
