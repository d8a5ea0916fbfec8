/** Principals of end users. A client's id has no colon, so it cannot be mistaken for one of them. */
import { SCHEDULER_ONLY } from "./system-principals.ts";

const USER = "user:";
const ANONYMOUS = "anonymous:";
const USER_ID = /^[A-Za-z0-9_~-][A-Za-z0-9._~-]{0,127}$/;

/** The built-in operation by which the regulator reads the credential of a token's user. */
export const SESSION_OPERATION = "$session";

/** The built-in operation by which the regulator replaces a verifier with a stronger one of the same password. */
export const REHASH_OPERATION = "$rehash";

/** The built-in operation by which the regulator revokes one token of a user, or all. */
export const LOGOUT_OPERATION = "$logout";

/** Only the regulator may call these. */
export const isAccountOperation = (operation: string): boolean =>
  operation === SESSION_OPERATION || operation === REHASH_OPERATION || operation === LOGOUT_OPERATION;

export const isUserId = (id: unknown): id is string => typeof id === "string" && USER_ID.test(id);

export const userPrincipal = (id: string): string => USER + id;

/** @param address normalised, so that one host is one principal */
export const anonymousPrincipal = (address: string): string => ANONYMOUS + address;

export const isUserPrincipal = (principal: string): boolean =>
  principal.startsWith(USER) && isUserId(principal.slice(USER.length));

/** The address of an anonymous principal; undefined for any other. */
export const anonymousAddressOf = (principal: string): string | undefined =>
  principal.startsWith(ANONYMOUS) ? principal.slice(ANONYMOUS.length) : undefined;

/** Signed in or anonymous: anybody can become such a principal, and there may be any number of them. */
export const isEndUser = (principal: string): boolean => principal.startsWith(USER) || principal.startsWith(ANONYMOUS);

/**
 * Whether an operation's `allow` admits this caller. An empty list admits every client with a key. In an application with
 * end users everybody is "anonymous", and a client's role cannot make it a "user".
 */
export function isAllowedToCall(
  allow: readonly string[],
  { id, roles }: { readonly id: string; readonly roles: readonly string[] },
  hasUsers: boolean,
): boolean {
  if (allow.length === 0) return !isEndUser(id);
  return allow.some((role) => {
    if (role === SCHEDULER_ONLY) return false;
    if (hasUsers && role === "user") return isUserPrincipal(id);
    return (hasUsers && role === "anonymous") || roles.includes(role);
  });
}
