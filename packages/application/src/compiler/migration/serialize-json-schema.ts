/**
 * Makes the serialized schemas of a contract that stores only JSON Schemas. It covers the keywords that `z.toJSONSchema`
 * writes. zod's own `fromJSONSchema` checks the keys of records with functions, which cannot be serialized.
 */
import { z } from "zod";
import type { JsonSchema } from "../../model/contract/contract-json.ts";
import type { SerializedSchema } from "../../model/contract/serialized-schema.ts";
import { definitionName } from "../../model/schemas/schema-walk.ts";
import { serializeSchema } from "../schemas/serialize-schema.ts";

type Schema = z.core.JSONSchema.JSONSchema;
type Convert = (schema: Schema | boolean | undefined) => z.ZodType;

/**
 * A JSON Schema only validates, so the result applies no default and drops no field.
 * @param flags of its patterns
 */
export function serializeJsonSchema(root: JsonSchema, flags: "u" | ""): SerializedSchema {
  const referenced = new Map<string | undefined, z.ZodType>();
  const definition = (name: string | undefined): z.ZodType => {
    const made = referenced.get(name) ?? convert(name === undefined ? root : (root as Schema).$defs?.[name]);
    referenced.set(name, made);
    return made;
  };
  const convert: Convert = (schema = true) => {
    if (typeof schema === "boolean") return schema ? z.unknown() : z.never();
    if (schema.not) return z.never();
    if (schema.$ref) return z.lazy(() => definition(definitionName(schema)));
    const { type, anyOf, oneOf, allOf = [] } = schema;
    const values = schema.enum ?? ("const" in schema ? [schema.const] : undefined);
    const types = [type ?? []].flat().map((each) => ofType(each, schema, convert, flags));
    const parts = [
      ...(values ? [z.literal(values)] : types.length > 1 ? [z.union(types)] : types),
      ...(anyOf ? [z.union(anyOf.map((each) => convert(each)))] : []),
      ...(oneOf ? [z.xor(oneOf.map((each) => convert(each)))] : []),
      ...allOf.map((each) => convert({ type, ...each })),
    ];
    return parts.length > 0 ? parts.reduce((left, right) => z.intersection(left, right)) : z.unknown();
  };
  return { ...serializeSchema(definition(undefined)).rules, alters: false };
}

/** A check for each keyword that the schema has. */
const checksOf = (schema: Schema, makers: Readonly<Record<string, (value: never) => unknown>>): never[] =>
  Object.entries(makers).flatMap(([keyword, make]) =>
    keyword in schema ? [make(schema[keyword] as never) as never] : [],
  );

const BOUNDS = {
  minimum: z.gte,
  maximum: z.lte,
  exclusiveMinimum: z.gt,
  exclusiveMaximum: z.lt,
  multipleOf: z.multipleOf,
};

function ofType(type: string, schema: Schema, convert: Convert, flags: string): z.ZodType {
  const { format, items, prefixItems, minItems = 0 } = schema;
  if (type === "null") return z.null();
  if (type === "boolean") return z.boolean();
  if (type === "object") return objectOf(schema, convert, flags);
  if (type === "string") {
    const pattern = (source: string) => z.regex(new RegExp(source, flags));
    // Every other format comes with a pattern.
    const text = format === "uri" ? z.url() : format === "jwt" ? z.jwt() : z.string();
    return text.check(...checksOf(schema, { minLength: z.minLength, maxLength: z.maxLength, pattern }));
  }
  if (type !== "array") return (type === "integer" ? z.int() : z.number()).check(...checksOf(schema, BOUNDS));
  const lengths = checksOf(schema, { minItems: z.minLength, maxItems: z.maxLength });
  const rest = convert(items as Schema | undefined);
  if (!prefixItems) return z.array(rest).check(...lengths);
  const first = prefixItems.map((item, at) => (at < minItems ? convert(item) : convert(item).optional()));
  return z.tuple(first as [z.ZodType], rest).check(...lengths);
}

function objectOf(schema: Schema, convert: Convert, flags: string): z.ZodType {
  const { properties = {}, required = [], additionalProperties, patternProperties = {} } = schema;
  const keys = schema.propertyNames as Schema | undefined;
  const field = (name: string, value: Schema | boolean | undefined) =>
    [name, required.includes(name) ? convert(value) : convert(value).optional()] as const;
  const names = keys && (keys.enum ?? ("const" in keys ? [keys.const] : undefined))?.map(String);
  if (names) return z.strictObject(Object.fromEntries(names.map((name) => field(name, additionalProperties))));
  if (keys) return z.record(convert(keys) as z.ZodString, convert(additionalProperties));
  const shape = Object.fromEntries(Object.entries(properties).map(([name, value]) => field(name, value)));
  return Object.entries(patternProperties).reduce<z.ZodType>(
    (all, [pattern, value]) =>
      z.intersection(all, z.looseRecord(z.string().regex(new RegExp(pattern, flags)), convert(value))),
    z.object(shape).catchall(convert(additionalProperties)),
  );
}
