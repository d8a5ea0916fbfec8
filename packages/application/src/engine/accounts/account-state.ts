/** The objects that Redoubt keeps for a user, and what an account operation knows of them. */
import type { RequestFacts } from "../../model/names/request-facts.ts";
import type { Write } from "../records/record.ts";
import type { Scope } from "../scope/scope.ts";

export const CREDENTIAL = "$credential";
/** Tokens that were logged out and have not expired. */
export const REVOKED = "$revoked";
/** The state of the user's reset and verification codes. It holds neither codes nor addresses. */
export const CODES = "$codes";

export const ACCOUNT_TYPES = [CREDENTIAL, REVOKED, CODES] as const;

export const isAccountObject = (object: string): boolean => ACCOUNT_TYPES.some((type) => object.startsWith(`${type}/`));

export interface AccountRequest extends Pick<RequestFacts, "id" | "now" | "principal"> {
  /** Sealed. */
  readonly input: unknown;
  /** The objects in the request's scope with their values before it. Only `$codes` can be of several users. */
  readonly before: ReadonlyMap<string, unknown>;
  readonly results: Scope["results"] | undefined;
}

export interface Stored<Value> {
  readonly object: string;
  readonly user: string;
  readonly value: Value | null;
}

/** Undefined if the scope has no object of this type. */
export function storedOf<Value>({ before }: AccountRequest, type: string): Stored<Value> | undefined {
  for (const [object, value = null] of before)
    if (object.startsWith(`${type}/`))
      return { object, user: object.slice(type.length + 1), value: value as Value | null };
  return undefined;
}

export const credentialOf = (request: AccountRequest) => storedOf<{ readonly verifier: string }>(request, CREDENTIAL);

/** No write if the object does not exist. */
export const deletionOf = (stored: Stored<unknown> | undefined): Write[] =>
  stored?.value ? [{ object: stored.object, value: null }] : [];

/** A verifier has five parts. An optional sixth is the fingerprint that the user's tokens must have. */
export const withoutFingerprint = (verifier: string): string => verifier.split("$", 5).join("$");

/** Precedes the verifier of a disabled account. No password or token matches such a verifier, in any release. */
export const DISABLED = "disabled:";

export const isDisabled = (verifier: string | null | undefined): boolean => verifier?.startsWith(DISABLED) === true;

/** The part of a verifier that neither a logout nor disabling changes. */
export const passwordOf = (verifier: string): string =>
  withoutFingerprint(isDisabled(verifier) ? verifier.slice(DISABLED.length) : verifier);

/** Unexpired tokens of one user that were logged out one by one. One more logs the user out everywhere. @limit Rate limits */
export const REVOKED_MAX = 200;
