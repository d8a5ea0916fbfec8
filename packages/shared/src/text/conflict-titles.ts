/** How the console and the command line name a conflict or an exceeded limit. */
import type { ConflictSubject } from "../messages/operations-report.ts";

export const conflictKindTitles: Readonly<Record<ConflictSubject["kind"], string>> = {
  key: "existing key",
  unique: "duplicate",
  overlap: "overlap",
  transition: "transition",
  immutable: "immutable field",
  predicate: "predicate",
  limit: "limit",
  unreadable: "unreadable object",
};

export function conflictRuleText({ kind, objectType, name }: ConflictSubject): string {
  if (kind === "limit") return name;
  return kind === "key" ? objectType : `${objectType}: ${name}`;
}
