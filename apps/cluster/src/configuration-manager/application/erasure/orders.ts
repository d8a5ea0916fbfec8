/** What the masters are given for an erasure, and how much fits into one order. Pure. */
import { CREDENTIAL, keyOfObject, typeOfObject, userOf } from "@redoubt/application/internal";
import { ERASURE_LIMITS, type ErasureOrder, userPrincipal } from "@redoubt/shared";
import { previewIdOf } from "../../api/previews.ts";
import type { CopyScope } from "../../cluster/retention/copies/copies.ts";
import type { ErasureTarget } from "./types.ts";

/** Objects in one erasure, and in one pass. Each may add a principal to the order. @limit Retention */
export const ERASED_OBJECTS_MAX = ERASURE_LIMITS.targetsMax / 2;

export interface Planned {
  readonly id: string;
  readonly kind: string;
  readonly targets: readonly ErasureTarget[];
}

/** As many of the first as one order takes. */
export function fitting(targets: readonly ErasureTarget[]): ErasureTarget[] {
  const users = new Set<string | null>([null]);
  let characters = 0;
  return targets.slice(0, ERASED_OBJECTS_MAX).filter(({ object, user }) => {
    const owner = typeOfObject(object) === CREDENTIAL ? keyOfObject(object) : user;
    characters += object.length + (users.has(owner) ? 0 : userPrincipal(owner ?? "").length);
    users.add(owner);
    return characters <= ERASURE_LIMITS.charactersMax;
  });
}

/**
 * With an end user or a deleted account go the inputs and replies of all their requests. An identity provider's user
 * can come back under the same ID, and the requests since then must stay.
 */
function usersOf({ kind, targets }: Planned): string[] {
  if (kind === "users") return targets.flatMap(({ user }) => user ?? []);
  const accounts = kind === "objects" ? [] : targets.filter(({ object }) => typeOfObject(object) === CREDENTIAL);
  return accounts.map(({ object }) => keyOfObject(object)).filter((user) => !user.startsWith("oidc~"));
}

export function orderOf(
  erasures: readonly Planned[],
): Omit<ErasureOrder, "objects"> & { readonly objects: ErasureTarget[] } {
  const objects = new Map<string, ErasureTarget>();
  for (const target of erasures.flatMap(({ targets }) => targets))
    if (target.through > (objects.get(target.object)?.through ?? 0)) objects.set(target.object, target);
  return {
    id: previewIdOf(erasures.map(({ id }) => id).sort()),
    objects: [...objects.values()],
    principals: [...new Set(erasures.flatMap(usersOf))].map(userPrincipal),
  };
}

export const scopeOf = ({ objects, principals }: ErasureOrder, requestIds: readonly string[]): CopyScope => ({
  targets: objects,
  users: principals.flatMap((principal) => userOf(principal) ?? []),
  requestIds,
});

/** Without what only the manager knows. */
export const forMasters = ({ objects, ...order }: ErasureOrder, heldPrincipals: readonly string[]): ErasureOrder => ({
  ...order,
  heldPrincipals,
  objects: objects.map(({ object, through }) => ({ object, through })),
});
