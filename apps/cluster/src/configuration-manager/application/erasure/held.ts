/** Asks the holds about objects that are to be erased. */
import type { DeletionRow } from "@redoubt/database";
import { userPrincipal } from "@redoubt/shared";
import type { Holds } from "../../cluster/retention/holds/holds.ts";
import type { Erasable } from "../../cluster/retention/holds/types.ts";
import type { ManagerDatabase } from "../../storage/database.ts";
import { ERASED_OBJECTS_MAX } from "./orders.ts";
import type { ErasureTarget, KeptObject } from "./types.ts";

export interface HeldParts {
  readonly database: Pick<ManagerDatabase, "answering">;
  readonly holds: Pick<Holds, "on" | "count" | "review" | "users" | "involve">;
}

export const keptAs = (
  object: string,
  why: KeptObject["why"],
  text: string,
  path: string | null = null,
): KeptObject => ({
  object,
  why,
  text,
  path,
});

export const targetOf = ({ object, version, user }: DeletionRow): ErasureTarget => ({
  object,
  through: Math.max(0, version - 1),
  user,
});

export const erasableOf = ({ object, through, user }: ErasureTarget, deletion: DeletionRow | undefined): Erasable => ({
  object,
  through,
  deletedAt: deletion?.version ? deletion.deletedAt.getTime() : null,
  deletedBy: deletion?.principal ?? null,
  user: user === null ? null : userPrincipal(user),
});

/** The newest waiting deletion of each of these objects. */
export async function deletionsOf(
  { database }: HeldParts,
  targets: readonly ErasureTarget[],
): Promise<Map<string, DeletionRow>> {
  const objects = targets.map(({ object }) => object);
  const rows = await database.answering(({ deletions }) => deletions.list({ objects, limit: 10 * ERASED_OBJECTS_MAX }));
  return new Map(rows.map((row) => [row.object, row]));
}

/** By object. An undelivered effect needs no hold here, because it is the newest version of its object. */
export async function heldOf({ holds }: HeldParts, erasables: readonly Erasable[]): Promise<Map<string, KeptObject>> {
  const held = [...(await holds.on(erasables))].filter(([, { reason }]) => reason !== "delivery");
  return new Map(held.map(([object, { text, path }]) => [object, keptAs(object, "held", text, path)]));
}

export async function heldAmong(parts: HeldParts, targets: readonly ErasureTarget[]): Promise<Map<string, KeptObject>> {
  const deletions = await deletionsOf(parts, targets);
  const erasables = targets.map((target) => {
    const deletion = deletions.get(target.object);
    return erasableOf({ ...target, user: target.user ?? deletion?.user ?? null }, deletion);
  });
  return heldOf(parts, erasables);
}
