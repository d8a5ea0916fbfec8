/** What the history commands share. */
import { readTime } from "../../arguments/times.ts";
import { duration } from "../shared-options.ts";

/** A time, or a duration before now. */
export const readSince = (text: string): string =>
  /^\d+[a-z]$/.test(text) ? new Date(Date.now() - duration(text)).toISOString() : readTime(text);

const OBJECTS_SHOWN = 3;

export function objectsOf({ objects, objectCount }: { objects: readonly string[]; objectCount: number }): string {
  const more = objectCount > OBJECTS_SHOWN ? ` and ${objectCount - OBJECTS_SHOWN} more` : "";
  return objects.slice(0, OBJECTS_SHOWN).join(", ") + more || "–";
}
