/** The principals and roles of end users. */
import { anonymousPrincipal, type Digest, isUserId, userPrincipal } from "@redoubt/shared";
import { normaliseAddress } from "../addresses.ts";
import type { EndUser } from "../types.ts";
import type { Client } from "./screening.ts";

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
