/**
 * The text of a reset or verification code: a claim and its signature. The claim is stored in the outbox and is no secret.
 * Only the mailer and the regulator can compute the signature.
 */
import type { MailPayload } from "../../authoring/effect-types.ts";
import type { AccountContract } from "../../model/contract/users-contract.ts";

export type CodePurpose = "reset" | "verification";

export interface CodeClaim {
  readonly purpose: CodePurpose;
  readonly user: string;
  /** Ties the code to the user's stored state, so that it works once. */
  readonly nonce: string;
  /** Milliseconds since 1970. */
  readonly expiresAt: number;
}

/** The payload of a mail effect that has a code. The schema of an application's own mails has no `code`. */
export interface CodeMail extends MailPayload {
  readonly code: CodeClaim;
}

/** Returns 32 hexadecimal digits. */
export type SignCode = (claim: string) => string;

export const CODE_PLACEHOLDER = "{code}";
/** The refusal that every operation which takes a code has. */
export const INVALID_CODE = "invalid-code";

const PURPOSES: Partial<Record<AccountContract["action"], CodePurpose>> = {
  "send-reset": "reset",
  reset: "reset",
  "send-verification": "verification",
  verify: "verification",
};

export const purposeOf = (account: AccountContract | undefined): CodePurpose | undefined =>
  account && PURPOSES[account.action];

export const sendsCode = (
  account: AccountContract | undefined,
): account is Extract<AccountContract, { effect: string }> =>
  account?.action === "send-reset" || account?.action === "send-verification";

export const takesCode = (
  account: AccountContract | undefined,
): account is Extract<AccountContract, { code: string }> => account?.action === "reset" || account?.action === "verify";

export const isCodeMail = (payload: unknown): payload is CodeMail => Object.hasOwn(Object(payload), "code");

const CODE = /^([\w.~-]{1,128})\.([0-9a-f]{16})\.([1-9a-z][0-9a-z]{0,9})\.([0-9a-f]{32})$/;

/** It needs no escaping in a URL. */
export function writeCode({ purpose, user, nonce, expiresAt }: CodeClaim, sign: SignCode): string {
  const claim = `${user}.${nonce}.${expiresAt.toString(36)}`;
  return `${claim}.${sign(`${purpose} ${claim}`)}`;
}

/** Undefined for a code that is forged, expired or meant for the other purpose. */
export function readCode(text: unknown, purpose: CodePurpose, now: number, sign: SignCode): CodeClaim | undefined {
  const [given, user = "", nonce = "", expiry = ""] = CODE.exec(String(text).trim()) ?? [];
  if (given === undefined) return undefined;
  const claim = { purpose, user, nonce, expiresAt: Number.parseInt(expiry, 36) };
  const right = writeCode(claim, sign);
  // The time of the comparison does not depend on where the signatures differ.
  let difference = right.length ^ given.length;
  for (let at = 0; at < right.length; at++) difference |= right.charCodeAt(at) ^ given.charCodeAt(at);
  return difference === 0 && now < claim.expiresAt ? claim : undefined;
}

/** The mail as its recipient gets it. */
export const withCode = ({ to, subject, text }: MailPayload, code: string): MailPayload => ({
  to,
  subject,
  text: text.replaceAll(CODE_PLACEHOLDER, code),
});

/** Time between mails with codes once an account has had its first ones. A code lasts longer, so the newest is always valid. @limit Rate limits */
const CODE_MAIL_INTERVAL_MS = 50 * 60_000;

/** A token bucket, kept as the time at which it is full again. Returns that time after one more mail, or undefined if it is empty. */
export function afterCodeMail(fullAt: number, now: number, capacity: number): number | undefined {
  const next = Math.max(fullAt, now) + CODE_MAIL_INTERVAL_MS;
  return next - now <= capacity * CODE_MAIL_INTERVAL_MS ? next : undefined;
}
