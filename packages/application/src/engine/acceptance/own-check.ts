/**
 * An honest execution server checks the invariants itself, and reports a violation as a conflict. So a change that violates
 * one at a tester comes from a faulty server, or fails its operation's test too.
 */
import { type ConflictError, InvariantViolated, withConflict } from "../../authoring/conflict-errors.ts";
import type { AcceptanceView } from "../../authoring/views.ts";
import { isAccepted } from "../../model/values/attempt.ts";
import { checkInvariants, type Invariants } from "../constraints/check-values.ts";
import type { AcceptanceRoutine } from "../records/application.ts";

/** A handler's result that its `accept` rejects may be an exploit's, so it goes to the testers as it would without invariants. */
export function violationIn(
  invariants: Invariants,
  routine: AcceptanceRoutine | undefined,
  view: AcceptanceView,
  written: readonly { readonly object: string }[],
): ConflictError | undefined {
  const names = written.map(({ object }) => object as `${string}/${string}`);
  const writes = names.map((object) => ({ object, before: view.before.get(object), after: view.after.get(object) }));
  const failure = checkInvariants(invariants, writes);
  if (!failure || !isAccepted(() => routine?.accept?.(view))) return undefined;
  return withConflict(new InvariantViolated(failure.detail), failure.conflict);
}
