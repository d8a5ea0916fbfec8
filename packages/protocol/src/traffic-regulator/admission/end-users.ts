/** Admission of end users: their principals and roles, and the share of L3 that they may take. */
import { anonymousPrincipal, type Digest, isUserId, isUserPrincipal, userPrincipal } from "@redoubt/shared";
import { normaliseAddress } from "../addresses.ts";
import type { RequestLogs } from "../logs/index.ts";
import type { Refusal } from "../problems.ts";
import type { EndUser } from "../types.ts";
import type { Client } from "./screening.ts";

/** Pending requests per end user; more get 429 `too-many-requests`. @limit Rate limits */
const PENDING_PER_USER_MAX = 64;
/** Pending requests of all end users at one address; more get 429 `too-many-requests`. @limit Rate limits */
const PENDING_PER_ADDRESS_MAX = 256;
/**
 * Share of the cluster's pending requests that end users may fill. The rest is reserved for clients with a key.
 * @limit Rate limits
 */
const SHARE_OF_L3 = 0.75;
/** Pending requests per address once end users fill half of their share. @limit Rate limits */
const PENDING_WHEN_BUSY_MAX = 8;

const NO_KEY = "" as Digest;
const USER_ROLES = ["user", "anonymous"];
const ANONYMOUS_ROLES = ["anonymous"];

export const endUserRoles = (isSignedIn: boolean): readonly string[] => (isSignedIn ? USER_ROLES : ANONYMOUS_ROLES);

/** Undefined for an id that cannot be a user's. */
export function endUserClient({ id }: EndUser, address: string): Client | undefined {
  if (id !== null && !isUserId(id)) return undefined;
  const principal = id === null ? anonymousPrincipal(normaliseAddress(address)) : userPrincipal(id);
  return { id: principal, name: principal, keyHash: NO_KEY, roles: endUserRoles(id !== null) };
}

/** Accounts cost nothing, so the limits count addresses as well as users. */
export function screenEndUserLoad(
  logs: RequestLogs,
  principal: string,
  address: string,
  pendingMax: number,
): Refusal | undefined {
  const share = pendingMax * SHARE_OF_L3;
  const { total, ofAddress } = logs.pendingOfEndUsers(address);
  const addressMax = total >= share / 2 ? PENDING_WHEN_BUSY_MAX : PENDING_PER_ADDRESS_MAX;
  const isUserFull = isUserPrincipal(principal) && logs.pendingOf(principal) >= PENDING_PER_USER_MAX;
  if (isUserFull || ofAddress >= addressMax)
    return { problem: "too-many-requests", counted: "client-limit", retryAfterSeconds: 1 };
  return total >= share ? { problem: "overloaded", counted: "overload", retryAfterSeconds: 1 } : undefined;
}
