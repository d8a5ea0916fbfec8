/** Work on the history that needs an erased value says so, and never goes on without it. */
import { erasedAtOf, isoTime } from "@redoubt/shared";
import { AdministrationError } from "../../api/actor.ts";
import type { HistoryChange } from "./stream-types.ts";

/** Such as "a version of user/1, which was erased at …". Undefined if the value is there. */
export function describeErased(object: string, bytes: string | null | undefined): string | undefined {
  const at = erasedAtOf(bytes);
  return at === undefined ? undefined : `a version of ${object}, which was erased at ${isoTime(at)}`;
}

/** The first part of a change that is erased. */
export function findErased({ requestId, erasedAt, reads, writes }: HistoryChange): string | undefined {
  if (erasedAt !== undefined) return `the input of request ${requestId}, which was erased at ${isoTime(erasedAt)}`;
  let found: string | undefined;
  for (const { object, bytes } of reads) found ??= describeErased(object, bytes);
  for (const { object, before, after } of writes)
    found ??= describeErased(object, before) ?? describeErased(object, after);
  return found;
}

export const repairNeeds = (erased: string): AdministrationError =>
  new AdministrationError(
    "refused",
    `The repair needs ${erased}. Its result cannot be computed without it, so nothing is changed. Select later requests, or correct the objects with the application's own operations.`,
  );
