/** End users, accounts and secrets as a contract declares them. */
import type { SerializedSchema } from "./serialized-schema.ts";

export interface UsersDefinition {
  /** The scheme of the `Authorization` header. `Bearer` is the default and is always accepted. */
  readonly scheme?: string;
  /** How long a token that the regulator issues is valid. Default: 24 hours. */
  readonly tokenLifetimeSeconds?: number;
}

export type UsersContract = Required<UsersDefinition>;

/**
 * What the regulator does for an operation besides running it. `password` is the path of a `secret()` field of the input,
 * `token` the path in the reply at which the regulator adds the token.
 */
export type AccountContract =
  /** Creates the credential of the user `$new`. */
  | { readonly action: "register"; readonly password: string; readonly token?: string }
  /** `user` is a template for the user's id. An unknown user and a wrong password both get `refusal`. */
  | {
      readonly action: "login";
      readonly user: string;
      readonly password: string;
      readonly token: string;
      readonly refusal: string;
    }
  /** Changes the caller's password when the input has one. */
  | { readonly action: "update"; readonly password: string; readonly token?: string }
  /** Adds the caller's token to the reply. */
  | { readonly action: "session"; readonly token: string }
  /** Deletes the caller's credential. */
  | { readonly action: "delete"; readonly token?: undefined }
  | StaffAction
  /** Revokes the caller's token, or all of the caller's tokens. */
  | { readonly action: "logout" | "logout-everywhere"; readonly token?: undefined }
  /** Mails a reset code to the user whose id the template `user` names, if there is one. */
  | (CodeMailContract & { readonly action: "send-reset"; readonly user: string })
  /** Mails a verification code to the caller. */
  | (CodeMailContract & { readonly action: "send-verification" })
  /** Runs as the user of a reset code, uses the code up and sets the password. */
  | (CodeUseContract & { readonly action: "reset"; readonly password: string; readonly token?: string })
  /** Runs as the user of a verification code, and uses the code up. */
  | (CodeUseContract & { readonly action: "verify"; readonly token?: undefined });

/** Acts on the account whose id the template `user` names, instead of the caller's. */
export interface StaffAction {
  readonly action: "disable" | "enable" | "delete";
  readonly user: string;
  readonly token?: undefined;
}

/** A field of an object type that holds the address for one kind of code. */
export interface StoredAddress {
  readonly type: string;
  readonly field: string;
  readonly purpose: "reset" | "verification";
  readonly isKeyedByUser: boolean;
  /** The field that holds the user's id. */
  readonly idField?: string;
}

export interface CodeMailContract {
  /** The stored address: a field of an access entry's result, such as `{found.email}`. */
  readonly to: string;
  /** The name of a mail effect, whose destination applies. */
  readonly effect: string;
  readonly subject: string;
  /** The mailer replaces `{code}`. */
  readonly text: string;
  readonly token?: undefined;
}

export interface CodeUseContract {
  /** The path of a `secret()` field of the input. */
  readonly code: string;
  /** The stored address. A code that was mailed to another one is refused. */
  readonly to: string;
}

export interface SecretsContract {
  /** Paths of the secret fields: `user.password`, `cards[].number`. */
  readonly fields: readonly string[];
  /** The schema of the input as the client sends it. The operation's own input schema describes it after sealing. */
  readonly rules: SerializedSchema;
}

/** Mails with codes that an account gets at once, for each purpose. @limit Rate limits */
export const CODE_MAILS_MAX = 3;
