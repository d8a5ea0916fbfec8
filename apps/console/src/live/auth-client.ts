/** The authentication client for pages. It calls the console's own service, not the manager. */
import { passkeyClient } from "@better-auth/passkey/client";
import { createAuthClient } from "better-auth/client";
import { twoFactorClient } from "better-auth/client/plugins";
import { plural } from "../text/format";
import { minPasswordLength } from "../text/password";
import { wrongOriginSentence } from "../text/wrong-origin";
import { FormProblem } from "./problem";

export const authClient = createAuthClient({ plugins: [twoFactorClient(), passkeyClient()] });

interface AuthFailure {
  readonly status: number;
  readonly code?: string | undefined;
  readonly retryAfterSeconds?: number;
}

const sentences: Readonly<Record<string, string>> = {
  INVALID_ORIGIN: wrongOriginSentence,
  MISSING_OR_NULL_ORIGIN: "The request has no Origin header. A proxy in front of the console may be removing it.",
  BANNED_USER: "Your account is disabled. Ask an administrator.",
  INVALID_EMAIL_OR_PASSWORD: "E-mail address or password is wrong.",
  INVALID_EMAIL: "Enter a valid e-mail address.",
  SESSION_NOT_FRESH: "This needs a recent log-in. Log out and log in again.",
  INVALID_PASSWORD: "The password is incorrect.",
  INVALID_CODE: "That code is incorrect, has expired or has been used. Enter the next one that your app shows.",
  INVALID_BACKUP_CODE: "That recovery code is incorrect or has been used.",
  INVALID_TOKEN: "This link has been used, has expired or was replaced. Ask an administrator for a new one.",
  INVALID_TWO_FACTOR_COOKIE: "The log-in timed out. Start again with your password.",
  TOO_MANY_ATTEMPTS_REQUEST_NEW_CODE: "Too many wrong codes. Start again with your password.",
  PASSWORD_TOO_SHORT: `That password is too short: at least ${minPasswordLength} characters.`,
  PASSKEY_NOT_FOUND: "This passkey is not registered here. Use another one, or your password.",
  AUTHENTICATION_FAILED: "This passkey could not be verified. Use another one, and notify an administrator.",
  PASSWORD_FIRST: "This key has no PIN. Enter your password first.",
  ERROR_INVALID_DOMAIN: "Passkeys need a host name. On this machine, open the console at localhost.",
  ERROR_AUTHENTICATOR_PREVIOUSLY_REGISTERED: "This device already has a passkey for your account.",
  ERROR_CEREMONY_ABORTED: "No passkey was used.",
  AUTH_CANCELLED: "No passkey was used.",
  ERROR_PASSTHROUGH_SEE_CAUSE_PROPERTY: "No passkey was used.",
  PASSWORD_TOO_LONG: "That password is too long: at most 128 characters.",
};

/** The field of a form at which an error is shown. */
const fields: Readonly<Record<string, string>> = {
  INVALID_EMAIL: "email",
  INVALID_PASSWORD: "password",
  INVALID_CODE: "code",
  INVALID_BACKUP_CODE: "code",
  PASSWORD_TOO_SHORT: "newPassword",
  PASSWORD_TOO_LONG: "newPassword",
};

const waitText = (seconds: number): string =>
  seconds < 60 ? plural(seconds, "second") : plural(Math.ceil(seconds / 60), "minute");

/** The user-facing message for an error from the login service. */
export function authSentence({ status, code, retryAfterSeconds: seconds }: AuthFailure): string {
  const known = code === undefined ? undefined : sentences[code];
  if (known !== undefined) return known;
  if (status === 401) return "Your session has ended. Log in again.";
  if (status === 429) return `Too many attempts. Try again ${seconds ? `in ${waitText(seconds)}` : "later"}.`;
  if (status >= 400 && status < 500) return `The log-in service rejected the request (${code ?? status}).`;
  return "The log-in service is unavailable; the cluster itself is not affected.";
}

export class AuthProblem extends FormProblem {
  readonly code: string | undefined;
  constructor(failure: AuthFailure) {
    super(authSentence(failure), fields[failure.code ?? ""]);
    this.code = failure.code;
  }
}

/** Resolves with the call's data, or rejects with an error that a `Form` shows. */
export async function authCall<Answer extends { data: unknown; error: AuthFailure | null }>(
  call: Promise<Answer>,
): Promise<NonNullable<Answer["data"]>> {
  const { data, error } = await call.catch(() => ({ data: null, error: { status: 0 } }));
  if (error) throw new AuthProblem(error);
  return data as NonNullable<Answer["data"]>;
}
