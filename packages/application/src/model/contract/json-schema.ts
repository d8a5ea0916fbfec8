/** Reads the fields, types and alternatives of a JSON Schema. */
import type { JsonSchema } from "./contract-json.ts";

/** Whether every object of this schema has the field. */
export const requires = ({ required }: JsonSchema, field: string): boolean =>
  Array.isArray(required) && required.includes(field);

/** The schemas of an object's fields by name. */
export const fieldSchemas = (schema: JsonSchema): ReadonlyMap<string, JsonSchema> =>
  new Map(Object.entries((schema.properties ?? {}) as Readonly<Record<string, JsonSchema>>));

/** The members of a union, or the schema itself. */
export function alternativesOf(schema: JsonSchema): JsonSchema[] {
  const members = schema.anyOf ?? schema.oneOf;
  return Array.isArray(members) ? members.flatMap(alternativesOf) : [schema];
}

/** The JSON types that a schema allows; `any` where it names none. */
export function typesOf(schema: JsonSchema): ReadonlySet<string> {
  const typeOf = (value: unknown): string => (value === null ? "null" : typeof value);
  return new Set(
    alternativesOf(schema).flatMap(({ type, enum: values }) =>
      type === undefined && Array.isArray(values) ? values.map(typeOf) : ([type ?? "any"].flat() as string[]),
    ),
  );
}

const SCALARS: ReadonlySet<string> = new Set(["string", "integer", "number", "boolean", "null"]);
export const isScalarSchema = (schema: JsonSchema): boolean => [...typesOf(schema)].every((type) => SCALARS.has(type));

/** The schema of the items, if the schema or a member of its union is an array. */
export const itemsOf = (schema: JsonSchema): JsonSchema | undefined =>
  alternativesOf(schema).find(({ type }) => type === "array")?.items as JsonSchema | undefined;

/** The names of the fields that an object of this schema, or of any member of its union, may have. */
export const fieldNamesOf = (schema: JsonSchema): string[] => [
  ...new Set(alternativesOf(schema).flatMap((each) => [...fieldSchemas(each).keys()])),
];
