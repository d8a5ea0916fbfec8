/** Walks the subschemas of a JSON Schema by keyword, so that a developer's field named like a keyword is left alone. */
import type { JsonSchema } from "../contract/contract-json.ts";
import { isObject } from "../values/json-values.ts";

const ONE = ["items", "additionalProperties", "propertyNames", "not", "contains"] as const;
const LISTS = ["anyOf", "oneOf", "allOf", "prefixItems"] as const;
const BY_NAME = ["properties", "patternProperties", "$defs"] as const;

/** Applies `change` to each direct subschema. */
export function mapSchemas(schema: JsonSchema, change: (inner: JsonSchema) => JsonSchema): JsonSchema {
  const result: Record<string, unknown> = { ...schema };
  const changed = (value: unknown): unknown => (isObject(value) ? change(value) : value);
  for (const keyword of ONE) if (keyword in schema) result[keyword] = changed(schema[keyword]);
  for (const keyword of LISTS) {
    const list = schema[keyword];
    if (Array.isArray(list)) result[keyword] = list.map(changed);
  }
  for (const keyword of BY_NAME) {
    const named = schema[keyword];
    if (isObject(named))
      result[keyword] = Object.fromEntries(Object.entries(named).map(([name, inner]) => [name, changed(inner)]));
  }
  return result;
}

const DEFINITION = "#/$defs/";
/** Names that zod generates for schemas without an id. */
const COUNTED = /^__schema\d+$/;

/** Name of the definition that the schema refers to; undefined for any other schema. */
export function definitionName({ $ref }: JsonSchema): string | undefined {
  if (typeof $ref !== "string" || !$ref.startsWith(DEFINITION)) return undefined;
  return $ref.slice(DEFINITION.length).replaceAll("~1", "/").replaceAll("~0", "~");
}

/**
 * Inlines definitions, so that the schema reads from top to bottom. Only recursive references remain. The developer's
 * ids are kept as `id`.
 */
export function withoutReferences(schema: JsonSchema): JsonSchema {
  const definitions = isObject(schema.$defs) ? schema.$defs : {};
  const definitionOf = (name: string): JsonSchema | undefined => {
    const found = Object.hasOwn(definitions, name) ? definitions[name] : undefined;
    if (!isObject(found)) return undefined;
    return COUNTED.test(name) ? found : { id: name, ...found };
  };
  const isRecursive = (name: string): boolean => {
    const seen = new Set<string>();
    const visit = (inner: JsonSchema): boolean => {
      const next = definitionName(inner);
      if (next === name) return true;
      let found = false;
      if (next !== undefined && !seen.has(next)) {
        seen.add(next);
        found = visit(definitionOf(next) ?? {});
      }
      mapSchemas(inner, (each) => {
        found ||= visit(each);
        return each;
      });
      return found;
    };
    return visit(definitionOf(name) ?? {});
  };
  const recursive = new Set(Object.keys(definitions).filter(isRecursive));
  const resolved = (inner: JsonSchema): JsonSchema => {
    const name = definitionName(inner);
    const definition = name === undefined || recursive.has(name) ? undefined : definitionOf(name);
    if (!definition) return mapSchemas(inner, resolved);
    const { $ref: _, ...beside } = inner;
    return { ...resolved(definition), ...beside };
  };
  const { $defs: _, ...rest } = schema;
  const result = resolved(rest);
  if (recursive.size === 0) return result;
  return {
    ...result,
    $defs: Object.fromEntries([...recursive].map((name) => [name, resolved(definitionOf(name) ?? {})])),
  };
}
