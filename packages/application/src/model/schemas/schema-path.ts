/**
 * Follows a field path through a JSON Schema, to report at bundling that a template names an input field that is
 * missing, optional or not usable as a key. It supports only `properties`, `required` and `items`: the fields in an
 * object name must be that simple.
 */
import { fail, ok, type Result } from "@redoubt/shared";
import type { JsonSchema } from "../contract/contract-json.ts";
import { requires } from "../contract/json-schema.ts";
import type { PathStep } from "../names/template.ts";
import { isObject } from "../values/json-values.ts";

/** The schema at a path whose steps are all required or have defaults. The error is a message for the developer. */
export function schemaAt(schema: JsonSchema, steps: readonly PathStep[]): Result<JsonSchema, string> {
  let current = schema;
  for (const step of steps) {
    const properties = current.properties;
    const next = isObject(properties) && Object.hasOwn(properties, step.name) ? properties[step.name] : undefined;
    if (!isObject(next)) return fail(`there is no field "${step.name}"`);
    const isRequired = requires(current, step.name);
    if (!isRequired && !("default" in next)) return fail(`field "${step.name}" must not be optional`);
    if (!step.each) {
      current = next;
      continue;
    }
    if (next.type !== "array" || !isObject(next.items)) return fail(`field "${step.name}" is not an array`);
    current = next.items;
  }
  return ok(current);
}

/** True when every value of the schema is a string or an integer. */
export function isKeySchema(schema: JsonSchema): boolean {
  if (schema.type === "string" || schema.type === "integer") return true;
  return typeof schema.const === "string" || Number.isSafeInteger(schema.const);
}

/** The non-null part of a nullable schema. */
function withoutNull(schema: JsonSchema): JsonSchema {
  const choices = Array.isArray(schema.anyOf) ? schema.anyOf.filter(isObject) : [];
  const others = choices.filter(({ type }) => type !== "null");
  return others.length === 1 && others[0] ? others[0] : schema;
}

/** The schema of an array's items; undefined for anything else. */
export const itemsOf = ({ type, items }: JsonSchema): JsonSchema | undefined =>
  type === "array" && isObject(items) ? items : undefined;

/** Like {@link schemaAt}, but fields may be optional or nullable. */
export function fieldAt(
  schema: JsonSchema,
  steps: readonly PathStep[],
): Result<{ readonly schema: JsonSchema; readonly isOptional: boolean }, string> {
  let current = schema;
  let isOptional = false;
  for (const { name, each } of steps) {
    const { properties, required } = withoutNull(current);
    const field = isObject(properties) && Object.hasOwn(properties, name) ? properties[name] : undefined;
    if (!isObject(field)) return fail(`there is no field "${name}"`);
    const isRequired = Array.isArray(required) && required.includes(name) && withoutNull(current) === current;
    isOptional ||= !isRequired && !("default" in field);
    const next = each ? itemsOf(withoutNull(field)) : field;
    if (!next) return fail(`field "${name}" is not an array`);
    current = next;
  }
  return ok({ schema: withoutNull(current), isOptional });
}

/** The one JavaScript type that all values of the schema have, where there is one. */
export function typeNameOf(schema: JsonSchema): string | undefined {
  if ("const" in schema) return schema.const === null ? "null" : typeof schema.const;
  if (typeof schema.type !== "string") return undefined;
  return schema.type === "integer" ? "number" : schema.type;
}

export function isScalarSchema(schema: JsonSchema): boolean {
  if (Array.isArray(schema.anyOf)) return schema.anyOf.every((choice) => isObject(choice) && isScalarSchema(choice));
  const types: unknown[] = Array.isArray(schema.type) ? schema.type : [typeNameOf(schema)];
  return Array.isArray(schema.enum) || types.every((type) => SCALAR_TYPES.has(type));
}

const SCALAR_TYPES: ReadonlySet<unknown> = new Set(["string", "number", "integer", "boolean", "null"]);

export const literalsOf = (schema: JsonSchema): unknown[] | undefined =>
  "const" in schema ? [schema.const] : (schema.enum as unknown[] | undefined);

/** The schema of a field of an object type, by its dotted path. */
export const objectField = (schema: JsonSchema, path: string): ReturnType<typeof fieldAt> =>
  fieldAt(
    schema,
    path.split(".").map((name) => ({ name, each: false })),
  );
