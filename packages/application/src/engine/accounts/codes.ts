/**
 * What sending and using a code does to the stored state. Testers derive all of it, including the mail's recipient and text,
 * so an execution server has no choice.
 */
import { MAIL_ADDRESS } from "@redoubt/shared";
import type { OperationContract } from "../../model/contract/contract-json.ts";
import { CODE_MAILS_MAX, type CodeMailContract } from "../../model/contract/users-contract.ts";
import { userOf } from "../../model/names/names.ts";
import { nameHash } from "../../model/values/name-hash.ts";
import { objectsOfEffect } from "../effects/emitted.ts";
import type { Write } from "../records/record.ts";
import type { Codes } from "./account-schemas.ts";
import {
  type AccountRequest,
  CODES,
  credentialOf,
  isDisabled,
  type Stored,
  withoutFingerprint,
} from "./account-state.ts";
import { afterCodeMail, type CodeMail, type CodePurpose, INVALID_CODE, purposeOf, takesCode } from "./code-text.ts";
import { valueAtPath } from "./sealing.ts";

/** How long a code is valid. @limit Rate limits */
const CODE_LIFETIME_MS = {
  /** Lifetime of a password reset code. */
  reset: 60 * 60_000,
  /** Lifetime of an e-mail verification code. */
  verification: 24 * 60 * 60_000,
} as const;

/** Those of the action's user, who is the caller unless the scope has a credential. */
export function codesOf(request: AccountRequest): Stored<Codes> | undefined {
  const user = credentialOf(request)?.user ?? userOf(request.principal);
  const object = `${CODES}/${user}`;
  if (user === undefined || !request.before.has(object)) return undefined;
  return { object, user, value: (request.before.get(object) ?? null) as Codes | null };
}

/** The address that a template such as `{found.email}` names, if mail can be sent to it. */
function addressOf({ results, before }: AccountRequest, template: string): string | undefined {
  const [name = "", ...path] = template.slice(1, -1).split(".");
  const result = results?.get(name);
  const [object] = result?.kind === "one" ? result.objects : [];
  const address = object && valueAtPath(before.get(object), path.join("."));
  return typeof address === "string" && address.length <= 254 && MAIL_ADDRESS.test(address) ? address : undefined;
}

/** It changes with the address, and for a reset with the password. Undefined if the user has no password, or is disabled. */
function nonceOf(request: AccountRequest, purpose: CodePurpose, series: string, address: string): string | undefined {
  const verifier = purpose === "reset" ? credentialOf(request)?.value?.verifier : "";
  if (verifier === undefined || isDisabled(verifier)) return undefined;
  return nameHash(JSON.stringify([series, address, withoutFingerprint(verifier)])).slice(0, 16);
}

/** None for an unknown user, and for one who has had too many mails. */
export function sendingWrites(operation: OperationContract, mail: CodeMailContract, request: AccountRequest): Write[] {
  const [purpose, codes, to] = [purposeOf(operation.account), codesOf(request), addressOf(request, mail.to)];
  if (!purpose || !codes || to === undefined) return [];
  const { now } = request;
  const { series = request.id("$series"), fullAt: before = 0 } = codes.value?.[purpose] ?? {};
  const [fullAt, nonce] = [afterCodeMail(before, now, CODE_MAILS_MAX), nonceOf(request, purpose, series, to)];
  if (fullAt === undefined || nonce === undefined) return [];
  const code = { purpose, user: codes.user, nonce, expiresAt: now + CODE_LIFETIME_MS[purpose] };
  const payload: CodeMail = { to, subject: mail.subject, text: mail.text, code };
  return [
    { object: codes.object, value: { ...codes.value, [purpose]: { series, fullAt } } },
    ...objectsOfEffect({ name: mail.effect, payload, at: now }, 0, operation.name, request),
  ];
}

/** The refusal that is due if the operation takes a code that has been used, or whose address or password has changed. */
export function codeRefusal({ account }: OperationContract, request: AccountRequest): string | undefined {
  const purpose = purposeOf(account);
  if (!purpose || !takesCode(account)) return undefined;
  const [series, to] = [codesOf(request)?.value?.[purpose]?.series, addressOf(request, account.to)];
  const nonce = series === undefined || to === undefined ? undefined : nonceOf(request, purpose, series, to);
  return nonce !== undefined && nonce === valueAtPath(request.input, account.code) ? undefined : INVALID_CODE;
}

export function usingWrites(purpose: CodePurpose, request: AccountRequest): Write[] {
  const codes = codesOf(request);
  if (!codes?.value) return [];
  const { [purpose]: _used, ...value } = codes.value;
  return [{ object: codes.object, value }];
}

/** Begins a new series for each purpose that has one. The limit on mails stays as it is. */
export function revokingWrites(
  codes: Write | undefined,
  purposes: readonly CodePurpose[],
  { id }: AccountRequest,
): Write[] {
  const stored = (codes?.value ?? {}) as Codes;
  const renewed = purposes
    .filter((purpose) => stored[purpose])
    .map((purpose) => [purpose, { ...stored[purpose], series: id("$revocation") }]);
  if (!codes || renewed.length === 0) return [];
  return [{ object: codes.object, value: { ...stored, ...Object.fromEntries(renewed) } }];
}
