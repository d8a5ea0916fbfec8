/** What holds have in common when they decide whether they cover an object. */
import { userOf } from "@redoubt/application/internal";
import type { Erasable } from "./types.ts";

export const isoOf = (at: number): string => new Date(at).toISOString();

/** It belongs to this end user, has their ID in its key, or was deleted by them. */
export function isOfUser({ object, user, deletedBy }: Erasable, principal: string): boolean {
  const id = userOf(principal);
  return id !== undefined && (user === principal || deletedBy === principal || object.split("/").includes(id, 1));
}

export const isDeletedWithin = ({ deletedAt }: Erasable, from: number, until = Number.POSITIVE_INFINITY): boolean =>
  deletedAt !== null && deletedAt >= from && deletedAt <= until;
