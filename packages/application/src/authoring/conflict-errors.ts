/** The errors with which a write fails if it conflicts with a key, a unique value or an invariant. */
import type { Conflict } from "@redoubt/shared";

/** A change that the application itself asks for, but that a rule of an object type forbids. */
export class ConflictError extends Error {
  /** Absent if application code made the error. */
  conflict?: Conflict;
}

/** A write violates an invariant of its type. The message is made by `invariantReport`. */
export class InvariantViolated extends ConflictError {}

export const withConflict = (error: ConflictError, conflict: Conflict): ConflictError =>
  Object.assign(error, { conflict });

export const conflictIn = (error: unknown): Conflict | undefined =>
  error instanceof ConflictError ? error.conflict : undefined;

/** Unless the handler catches it, the request is refused as a duplicate. */
export class ObjectExists extends ConflictError {}
