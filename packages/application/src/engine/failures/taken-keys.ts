/**
 * A handler that creates an object which exists is interrupted, and has no result to test. Its wanted result is what it gives
 * when the objects that it may only create are absent.
 */
import type { Failure } from "@redoubt/shared";
import { typeOfObject } from "../../model/names/names.ts";
import { keyConflict } from "../constraints/constraints.ts";
import { conflictFailure } from "../constraints/reports.ts";
import { evaluateAccess } from "../scope/access.ts";
import { MAY, type Scope, type ScopedRequest } from "../scope/scope.ts";

/** An object that the operation may also replace is left out: only its handler knows whether that is a conflict. */
export function createdOnly({ contract, operation, input }: ScopedRequest, scope: Scope | undefined): string[] {
  if (scope)
    return [...scope.access.values()]
      .filter(({ rights }) => (rights & (MAY.create | MAY.replace)) === MAY.create)
      .map(({ object }) => object);
  const access = evaluateAccess(contract, operation.name, input);
  return access.ok ? access.value.filter(({ mode }) => mode === "create").map(({ object }) => object) : [];
}

/** @param stored the writes that are not deletions */
export function takenKeyIn(
  stored: readonly { readonly object: string }[],
  taken: ReadonlySet<string>,
): Failure | undefined {
  const object = stored.find((write) => taken.has(write.object))?.object;
  return object === undefined
    ? undefined
    : conflictFailure(keyConflict(typeOfObject(object)), `${object} already exists`);
}
