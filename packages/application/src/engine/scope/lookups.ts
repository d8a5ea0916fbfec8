/**
 * The objects that a type's policy looks up. They follow from the contract, an object's key and fields, and the caller, so
 * every server finds them without running application code.
 */
import { LIMITS } from "@redoubt/shared";
import type { ObjectContract } from "../../model/contract/contract-json.ts";
import { fieldSchemas, typesOf } from "../../model/contract/json-schema.ts";
import { fieldsOf, joinedNames, keysOf, valuesAt } from "../../model/names/paths.ts";
import { parseTemplate, type PathStep, type Template } from "../../model/names/template.ts";
import { memoized } from "../../model/values/memoized.ts";
import { LimitExceeded, type ReadObject } from "../indexes/object-reader.ts";
import type { Total } from "./policy-scope.ts";

export interface Subject {
  /** Absent for the rows of a total. */
  readonly object?: string | undefined;
  /** The values that a field may have. */
  readonly valuesOf: (steps: readonly PathStep[]) => readonly unknown[];
}

export const subjectOf = (object: string | undefined, value: unknown): Subject => ({
  object,
  valuesOf: (steps) => valuesAt(value, steps) ?? [],
});

type Parsed = readonly (readonly [name: string, Template])[];

export const templatesOf = memoized(
  (type: ObjectContract): Parsed =>
    Object.entries(type.lookups ?? {}).flatMap(([name, source]) => {
      const template = parseTemplate(source);
      return template.ok ? [[name, template.value] as const] : [];
    }),
);

const keyFieldsOf = memoized(({ key }: Pick<ObjectContract, "key">) =>
  key.split("/").map((part) => /^\{(.*)\}$/.exec(part)?.[1] ?? null),
);

/** Where a field is in the type's key, from 1; 0 if it is not. */
export const keyPosition = (type: Pick<ObjectContract, "key">, steps: readonly PathStep[]): number =>
  steps.length === 1 ? keyFieldsOf(type).indexOf(steps[0]?.name ?? "") + 1 : 0;

/**
 * By lookup, the objects that it names: one or none, unless the subject has several values. A part of the key goes before a
 * field of the same name, because an operation's code cannot choose the key.
 * @param read is called for each of them
 */
export function lookupsOf(
  type: ObjectContract,
  { object, valuesOf }: Subject,
  user: string | undefined,
  read: ReadObject,
): Map<string, readonly string[]> {
  const found = new Map<string, readonly string[]>();
  if (!type.lookups) return found;
  const keysAt = (steps: readonly PathStep[]): readonly string[] => {
    const root = steps[0]?.name ?? "";
    if (root === "$user") return keysOf([user]);
    const earlier = steps.length > 1 ? found.get(root) : undefined;
    if (earlier) return keysOf(earlier.flatMap((each) => valuesAt(read(each), steps.slice(1)) ?? []));
    const position = object === undefined ? 0 : keyPosition(type, steps);
    return position > 0 ? [object?.split("/")[position] ?? ""] : keysOf(valuesOf(steps));
  };
  for (const [name, template] of templatesOf(type)) {
    const objects = joinedNames(template, fieldsOf(template).map(keysAt), LIMITS.objectsPerRequestMax);
    if (!objects) throw new LimitExceeded(`${template.source} names more than ${LIMITS.objectsPerRequestMax} objects`);
    for (const each of objects) read(each);
    found.set(name, objects);
  }
  return found;
}

/** For each group of a total, the fields that all its rows share. Of an array, that is one item. */
export function groupsOf(type: ObjectContract, { where }: Total): Record<string, unknown>[] {
  let groups: Record<string, unknown>[] = [{}];
  for (const [field, values] of where) {
    const isArray = typesOf(fieldSchemas(type.schema).get(field) ?? {}).has("array");
    const path = field.split(".");
    groups = groups.flatMap((group) =>
      [...new Set(values)].map((value) => withField(group, path, isArray ? [value] : value)),
    );
  }
  return groups;
}

function withField(holder: unknown, [name = "", ...rest]: readonly string[], value: unknown): Record<string, unknown> {
  const fields = (holder ?? {}) as Record<string, unknown>;
  return { ...fields, [name]: rest.length > 0 ? withField(fields[name], rest, value) : value };
}
