/** The authentication client for pages. It calls the console's own service, not the manager. */
import { passkeyClient } from "@better-auth/passkey/client";
import { createAuthClient } from "better-auth/client";
import { twoFactorClient } from "better-auth/client/plugins";
import { wrongOriginSentence } from "../text/wrong-origin";

export const authClient = createAuthClient({ plugins: [twoFactorClient(), passkeyClient()] });

interface AuthFailure {
  readonly status: number;
  readonly code?: string | undefined;
}

const sentences: Readonly<Record<string, string>> = {
  INVALID_ORIGIN: wrongOriginSentence,
  MISSING_OR_NULL_ORIGIN: "The request has no Origin header. A proxy in front of the console may be removing it.",
  BANNED_USER: "Your account is disabled. Ask an administrator.",
  INVALID_EMAIL: "Enter a valid e-mail address.",
  SESSION_NOT_FRESH: "This needs a recent log-in. Log out and log in again.",
  INVALID_PASSWORD: "The password is incorrect.",
  INVALID_CODE: "That code is incorrect or has expired. Enter the current one.",
  INVALID_BACKUP_CODE: "That recovery code is incorrect or has been used.",
  INVALID_TOKEN: "This link has been used, has expired or was replaced. Ask an administrator for a new one.",
  INVALID_TWO_FACTOR_COOKIE: "The log-in timed out. Start again with your password.",
  TOO_MANY_ATTEMPTS_REQUEST_NEW_CODE: "Too many wrong codes. Start again with your password.",
  ACCOUNT_TEMPORARILY_LOCKED: "Too many wrong codes. Wait 15 minutes, or use another log-in method.",
  PASSWORD_TOO_SHORT: "That password is too short.",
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

/** The user-facing message for an error from the login service. */
export function authSentence({ status, code }: AuthFailure): string {
  const known = code === undefined ? undefined : sentences[code];
  if (known !== undefined) return known;
  if (status === 401) return "Your session has ended. Log in again.";
  if (status === 429) return "Too many attempts. Wait a minute, then try again.";
  if (status >= 400 && status < 500) return `The log-in service rejected the request (${code ?? status}).`;
  return "The log-in service is unavailable; the cluster itself is not affected.";
}

/** Null on success, otherwise the error message. */
export async function authProblem(call: Promise<{ error: AuthFailure | null }>): Promise<string | null> {
  const { error } = await call.catch(() => ({ error: { status: 0 } }));
  return error === null ? null : authSentence(error);
}

/** Prompts for a passkey; null when the login succeeded. */
export const passkeyProblem = (): Promise<string | null> => authProblem(authClient.signIn.passkey());
