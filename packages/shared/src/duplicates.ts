/**
 * Conflicts as an execution server reports them where testers cannot verify them (`failures.ts`): as an exceeded limit with
 * this text.
 */
const PREFIX = "duplicate: ";

export const duplicateReport = (detail: string): string => PREFIX + detail;

export const isDuplicateReport = (report: string): boolean => report.includes(PREFIX);

/** A request that would violate an invariant is reported in the same way. */
export const invariantReport = (name: string, detail: string): string => `invariant "${name}": ${detail}`;

/** The name in an {@link invariantReport}; undefined for any other report. */
export const invariantIn = (report: string): string | undefined => /\binvariant "([^"]{1,200})": /.exec(report)?.[1];

/** Whether it is about a duplicate or an invariant, and so may depend on what others have just written. */
export const isConflictReport = (report: string): boolean =>
  isDuplicateReport(report) || invariantIn(report) !== undefined;

/** Why stored objects keep a version from being activated. An object that violates a predicate is named twice. */
export function conflictSentence(conflict: {
  readonly objects: readonly [string, string];
  readonly fields: readonly string[];
  readonly invariant?: string | undefined;
}): string {
  const { objects, fields, invariant } = conflict;
  if (invariant === undefined) return `${objects.join(" and ")} have the same ${fields.join(" and ")}`;
  const subject = objects[0] === objects[1] ? objects[0] : `${objects.join(" and ")} overlap, which`;
  return `${subject} violates the invariant "${invariant}"`;
}
