/** The rules of object types that a request's writes can conflict with, under the names that clients see. */
import type { Conflict } from "@redoubt/shared";
import { type ConflictError, ObjectExists, withConflict } from "../../authoring/conflict-errors.ts";
import type {
  ContractJson,
  DeclaredMode,
  ObjectContract,
  OperationContract,
} from "../../model/contract/contract-json.ts";
import { uniqueEntriesOf } from "../../model/contract/unique-entries.ts";
import { typeOfObject } from "../../model/names/names.ts";
import { rangeIndexesOf } from "./ranges.ts";

export const keyConflict = (objectType: string): Conflict => ({ kind: "key", objectType, name: "key" });

export const immutableName = (field: string): string => `immutable ${field}`;
export const transitionsName = (field: string): string => `transitions of ${field}`;

/** Only a bundled contract names its predicates. */
export function invariantsOf(type: ObjectContract): Conflict[] {
  const named = (kind: Conflict["kind"], names: readonly string[]): Conflict[] =>
    names.map((name) => ({ kind, objectType: type.type, name }));
  const ranges = rangeIndexesOf(type).map(({ exclusion }) => exclusion.name);
  return [
    ...named("immutable", (type.immutable ?? []).map(immutableName)),
    ...named("transition", Object.keys(type.transitions ?? {}).map(transitionsName)),
    ...named("overlap", ranges),
    ...named("predicate", Object.keys(type.predicates ?? {})),
  ];
}

export const constraintsOf = ({ objects }: ContractJson): Conflict[] =>
  Object.values(objects).flatMap((type) => [
    keyConflict(type.type),
    ...uniqueEntriesOf(type).map(({ name }): Conflict => ({ kind: "unique", objectType: type.type, name })),
    ...invariantsOf(type),
  ]);

type NamedConflict = Pick<Conflict, "objectType" | "name">;

/** How `onConflict` names a constraint. */
export const conflictKey = ({ objectType, name }: NamedConflict): string => `${objectType}.${name}`;

export const refusalOnConflict = ({ onConflict }: OperationContract, conflict: NamedConflict): string | undefined =>
  onConflict?.[conflictKey(conflict)];

/** The constraints that the modes of an operation's access list allow it to violate. */
export function conflictsOf(contract: ContractJson, { access }: OperationContract): Conflict[] {
  return constraintsOf(contract).filter(({ kind, objectType }) =>
    access.some(({ object, mode }) => typeOfObject(object) === objectType && canViolate(mode, kind)),
  );
}

function canViolate(mode: DeclaredMode, kind: Conflict["kind"]): boolean {
  if (mode === "create") return kind !== "immutable";
  return mode === "upsert" || (mode === "write" && kind !== "key");
}

export const objectExists = (object: string): ConflictError =>
  withConflict(new ObjectExists(`${object} already exists`), keyConflict(typeOfObject(object)));
