/**
 * Checks whether every value of one JSON Schema is also valid under another. The comparison is structural, covers the
 * schemas that zod generates, and requires anything else to be equal. It may therefore answer "no" wrongly, but never
 * "yes".
 */
import type { JsonSchema } from "../contract/contract-json.ts";
import { isObject, type JsonObject } from "../values/json-values.ts";
import { mapSchemas } from "./schema-walk.ts";

/** Why the second schema rejects some values of the first: a field path and a message. */
export interface Narrowing {
  readonly path: string;
  /** Worded for a change from the first schema to the second. */
  readonly message: string;
  /** Worded for a change from the second schema to the first. */
  readonly reversed: string;
}

const listOf = (value: unknown): readonly unknown[] => (Array.isArray(value) ? value : []);
const textOf = (value: unknown): string =>
  JSON.stringify(value, (_key, inner: unknown) =>
    isObject(inner)
      ? Object.fromEntries(Object.entries(inner).sort(([left], [right]) => (left < right ? -1 : 1)))
      : inner,
  );

/** Annotation keywords, which do not restrict values. */
const ANNOTATIONS: ReadonlySet<string> = new Set(["$schema", "id", "title", "description", "default", "examples"]);
/** Lower bounds must not rise, upper bounds must not fall. */
const LOWER = ["minimum", "exclusiveMinimum", "minLength", "minItems"] as const;
const UPPER = ["maximum", "exclusiveMaximum", "maxLength", "maxItems"] as const;
const UNDERSTOOD: ReadonlySet<string> = new Set([
  ...LOWER,
  ...UPPER,
  ...["type", "properties", "required", "additionalProperties", "items", "enum", "const", "anyOf", "oneOf"],
]);

/** Empty when every value of `inner` is valid under `outer`. */
export function narrowings(inner: JsonSchema, outer: JsonSchema, path = ""): Narrowing[] {
  if (textOf(plain(inner)) === textOf(plain(outer)) || Object.keys(plain(outer)).length === 0) return [];
  const alternatives = alternativesOf(inner);
  if (alternatives) return alternatives.flatMap((each) => narrowings(each, outer, path));
  const allowed = alternativesOf(outer);
  if (allowed) {
    const found = allowed.map((each) => narrowings(inner, each, path));
    if (found.some((each) => each.length === 0)) return [];
    return [{ path, message: "is no longer one of the allowed values", reversed: "can now have other values" }];
  }
  const values = valuesOf(inner);
  const others = valuesOf(outer);
  if (others) {
    const missing = values?.filter((value) => !others.includes(value));
    if (missing === undefined)
      return [
        {
          path,
          message: "was unrestricted and now allows only listed values",
          reversed: "is no longer restricted to the listed values",
        },
      ];
    const list = missing.join(", ");
    return list === "" ? [] : [{ path, message: `${list} is no longer allowed`, reversed: `can now be ${list}` }];
  }
  return [
    ...ofType(inner, outer, path),
    ...ofBounds(inner, outer, path),
    ...ofShape(inner, outer, path),
    ...ofUnnamed(inner, outer, path),
    ...ofRest(inner, outer, path),
  ];
}

const plain = (schema: JsonSchema): JsonObject =>
  Object.fromEntries(Object.entries(schema).filter(([key]) => !ANNOTATIONS.has(key)));

const alternativesOf = ({ anyOf, oneOf }: JsonSchema): readonly JsonSchema[] | undefined => {
  const list = listOf(anyOf ?? oneOf).filter(isObject);
  return list.length > 0 ? list : undefined;
};

function valuesOf(schema: JsonSchema): readonly string[] | undefined {
  if ("const" in schema) return [textOf(schema.const)];
  return Array.isArray(schema.enum) ? schema.enum.map(textOf) : undefined;
}

function ofType({ type }: JsonSchema, outer: JsonSchema, path: string): Narrowing[] {
  const before = type === undefined ? [] : Array.isArray(type) ? type : [type];
  if (outer.type === undefined) return [];
  const after: unknown[] = Array.isArray(outer.type) ? outer.type : [outer.type];
  const fits = (each: unknown) => after.includes(each) || (each === "integer" && after.includes("number"));
  if (before.length > 0 && before.every(fits)) return [];
  const [first, second] = [before.join(" or ") || "anything", after.join(" or ")];
  return [{ path, message: `${first} became ${second}`, reversed: `${second} became ${first}` }];
}

function ofBounds(inner: JsonSchema, outer: JsonSchema, path: string): Narrowing[] {
  const found: Narrowing[] = [];
  const report = (key: string) =>
    found.push({
      path,
      message: `${key} ${inner[key] === undefined ? "is new" : `${inner[key]} became`} ${outer[key]}`,
      reversed: `${key} ${outer[key]} ${inner[key] === undefined ? "was removed" : `became ${inner[key]}`}`,
    });
  for (const key of LOWER) {
    const after = outer[key];
    if (typeof after === "number" && !boundsOf(inner, key).some((before) => before >= after)) report(key);
  }
  for (const key of UPPER) {
    const after = outer[key];
    if (typeof after === "number" && !boundsOf(inner, key).some((before) => before <= after)) report(key);
  }
  return found;
}

/** The bounds of this kind that a schema states, or that follow from an exclusive one or from its listed values. */
function boundsOf(schema: JsonSchema, key: (typeof LOWER | typeof UPPER)[number]): number[] {
  const exclusive = key === "minimum" ? schema.exclusiveMinimum : key === "maximum" && schema.exclusiveMaximum;
  const values = "const" in schema ? [schema.const] : listOf(schema.enum);
  const sizes = values.map((value) => {
    if (key === "minLength" || key === "maxLength") return typeof value === "string" ? value.length : undefined;
    return key === "minimum" || key === "maximum" ? value : undefined;
  });
  const isListed = sizes.length > 0 && sizes.every((size) => typeof size === "number");
  const listed = isListed && (key.startsWith("min") ? Math.min : Math.max)(...(sizes as number[]));
  return [schema[key], exclusive, listed].filter((bound) => typeof bound === "number");
}

function ofShape(inner: JsonSchema, outer: JsonSchema, path: string): Narrowing[] {
  const found: Narrowing[] = [];
  const before = isObject(inner.properties) ? inner.properties : {};
  const after = isObject(outer.properties) ? outer.properties : {};
  const required = listOf(inner.required);
  for (const name of listOf(outer.required))
    if (!required.includes(name))
      found.push({
        path: `${path}/${String(name)}`,
        message: "is now required",
        reversed: Object.hasOwn(before, String(name)) ? "is now optional" : "was removed",
      });
  for (const [name, schema] of Object.entries(before)) {
    const other = Object.hasOwn(after, name) ? after[name] : outer.additionalProperties;
    if (isObject(other)) found.push(...narrowings(schema as JsonSchema, other, `${path}/${name}`));
    else if (outer.additionalProperties === false)
      found.push({ path: `${path}/${name}`, message: "is no longer allowed", reversed: "was added" });
  }
  const open = inner.type === "object" && inner.additionalProperties !== false;
  if (open && outer.type === "object" && outer.additionalProperties === false)
    found.push({
      path,
      message: "additional fields are no longer allowed",
      reversed: "can now have additional fields",
    });
  if (isObject(outer.items))
    found.push(
      ...(isObject(inner.items)
        ? narrowings(inner.items, outer.items, `${path}/[]`)
        : [
            {
              path: `${path}/[]`,
              message: "items are now restricted by a schema",
              reversed: "items are no longer restricted by a schema",
            },
          ]),
    );
  return found;
}

/** The values of records and catch-alls, and the items of a tuple that becomes an array. */
function ofUnnamed(inner: JsonSchema, outer: JsonSchema, path: string): Narrowing[] {
  const { additionalProperties: others = {}, properties: named = {} } = inner;
  const { additionalProperties: allowed, properties, items } = outer;
  const found = isObject(others) && isObject(allowed) ? narrowings(others, allowed, `${path}/*`) : [];
  // Fields that a schema ignores may be given a meaning later.
  if (isObject(others) && Object.keys(others).length > 0 && isObject(properties))
    for (const [name, schema] of Object.entries(properties))
      if (!Object.hasOwn(named as JsonObject, name))
        found.push(...narrowings(others, schema as JsonSchema, `${path}/${name}`));
  if (isObject(items) && outer.prefixItems === undefined)
    for (const [at, item] of listOf(inner.prefixItems).entries())
      found.push(...narrowings(item as JsonSchema, items, `${path}/${at}`));
  return found;
}

/** Keywords whose subschemas are compared one by one. A reference then means the same on both sides. */
const PAIRED: ReadonlySet<string> = new Set(["prefixItems", "allOf", "$defs", "propertyNames"]);

/** Unsupported keywords must be equal. */
function ofRest(inner: JsonSchema, outer: JsonSchema, path: string): Narrowing[] {
  return Object.keys(plain(outer))
    .filter((key) => !UNDERSTOOD.has(key) && textOf(inner[key]) !== textOf(outer[key]))
    .flatMap(
      (key) =>
        (PAIRED.has(key) ? ofPairs(key, inner[key], outer[key], path) : undefined) ?? {
          path,
          message: `${key} changed`,
          reversed: `${key} changed`,
        },
    );
}

/** Undefined if the subschemas do not pair up. */
function ofPairs(key: string, inner: unknown, outer: unknown, path: string): Narrowing[] | undefined {
  if (typeof inner !== "object" || inner === null || typeof outer !== "object" || outer === null) return undefined;
  if (key === "propertyNames") return narrowings(inner as JsonSchema, outer as JsonSchema, `${path}/(key)`);
  if (Object.keys(inner).sort().join() !== Object.keys(outer).sort().join()) return undefined;
  return Object.entries(inner).flatMap(([name, schema]) =>
    narrowings(schema, (outer as JsonObject)[name] as JsonSchema, key === "prefixItems" ? `${path}/${name}` : path),
  );
}

/**
 * Projects a value written by a newer version onto an older schema, dropping unknown fields if the schema forbids them.
 * Only top-level fields are dropped, because that is where versions usually add them.
 */
export function projected(schema: JsonSchema, value: unknown): unknown {
  if (!isObject(value) || schema.additionalProperties !== false || !isObject(schema.properties)) return value;
  const known = schema.properties;
  return Object.fromEntries(Object.entries(value).filter(([name]) => Object.hasOwn(known, name)));
}

/** Checks that every value of `newer`, minus the fields unknown to `older`, is valid under `older`. */
export const readableBy = (older: JsonSchema, newer: JsonSchema): Pick<Narrowing, "path" | "message">[] =>
  unreadable(older, newer).map(({ path, reversed }) => ({ path, message: reversed }));

/** Like {@link readableBy}, for a reader that ignores unknown fields at every depth, as a client does in a reply. */
export function replyProblems(older: JsonSchema, newer: JsonSchema): Pick<Narrowing, "path" | "message">[] {
  if (unreadable(older, newer).length === 0) return [];
  return narrowings(newer, opened(older)).map(({ path, reversed }) => ({ path, message: reversed }));
}

function opened(schema: JsonSchema): JsonSchema {
  const { additionalProperties, ...rest } = mapSchemas(schema, opened);
  return additionalProperties ? { ...rest, additionalProperties } : rest;
}

function unreadable(older: JsonSchema, newer: JsonSchema): Narrowing[] {
  const properties = isObject(older.properties) ? older.properties : undefined;
  if (!properties || older.additionalProperties !== false || !isObject(newer.properties))
    return narrowings(newer, older);
  const kept = Object.fromEntries(Object.entries(newer.properties).filter(([name]) => Object.hasOwn(properties, name)));
  const required = listOf(newer.required).filter((name) => Object.hasOwn(properties, String(name)));
  return narrowings({ ...newer, properties: kept, required, additionalProperties: false }, older);
}

export const isSameSchema = (left: JsonSchema, right: JsonSchema): boolean =>
  textOf(plain(left)) === textOf(plain(right));
