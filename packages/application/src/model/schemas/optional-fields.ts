/**
 * A type may gain optional fields without a new schema version. Its stored objects then stay valid, but an earlier
 * application version meets fields that it does not know, during a deployment and after a rollback. So application code
 * does not see unknown fields, and writes keep them (carried-fields.ts).
 */
import { type ContractJson, type JsonSchema, objectContractOf } from "../contract/contract-json.ts";
import { isReserved } from "../names/names.ts";
import { isObject, type JsonObject } from "../values/json-values.ts";
import { memoized } from "../values/memoized.ts";
import { isSameSchema } from "./schema-inclusion.ts";
import { mapSchemas } from "./schema-walk.ts";

/** In a path: every item of an array, or every value of a record. */
const EACH = "*";

export interface DeclaredField {
  readonly path: readonly string[];
  readonly schema: JsonSchema;
  /** It may be absent from a stored value, which a field with a default may not. */
  readonly isOptional: boolean;
  /** It belongs to an item of an array, or to something in one. */
  readonly isInArray: boolean;
}

/** Undefined unless no other field can be stored, as with `z.strictObject` and `z.object`. */
const closedFields = ({ properties, additionalProperties, patternProperties, allOf }: JsonSchema) =>
  isObject(properties) && !additionalProperties && !patternProperties && !allOf
    ? (properties as Readonly<Record<string, JsonSchema>>)
    : undefined;

/** The schema of all items of an array, or all values of a record. */
function elementOf({ items, prefixItems, properties, additionalProperties }: JsonSchema): JsonSchema | undefined {
  const element = prefixItems || properties ? undefined : (items ?? additionalProperties);
  return isObject(element) ? element : undefined;
}

/** Other unions are not entered, because a value does not say which member it belongs to. */
function nonNull(schema: JsonSchema): JsonSchema {
  const others = ((schema.anyOf ?? []) as JsonSchema[]).filter(({ type }) => type !== "null");
  return others.length === 1 ? nonNull(others[0] as JsonSchema) : schema;
}

/** The fields of closed objects, at any depth, by their paths joined with `/`. */
export function declaredFields(root: JsonSchema): ReadonlyMap<string, DeclaredField> {
  const found = new Map<string, DeclaredField>();
  const visit = (outer: JsonSchema, above: readonly string[], isInArray: boolean): void => {
    const element = elementOf(outer);
    if (element) visit(nonNull(element), [...above, EACH], isInArray || outer.items !== undefined);
    for (const [name, schema] of Object.entries(closedFields(outer) ?? {})) {
      const path = [...above, name];
      const isRequired = (outer.required as string[] | undefined)?.includes(name);
      found.set(path.join("/"), {
        path,
        schema,
        isInArray,
        isOptional: !(isRequired || "default" in schema || "default" in nonNull(schema)),
      });
      visit(nonNull(schema), path, isInArray);
    }
  };
  visit(nonNull(root), [], false);
  return found;
}

/** `schema` without the optional fields that `known` lacks, and the paths of those. */
export function withoutAddedFields(known: JsonSchema, schema: JsonSchema): { rest: JsonSchema; added: string[] } {
  // Readers do not follow a reference back to the root, so they would miss a field at the deeper levels.
  if (JSON.stringify(schema).includes('"$ref":"#"')) return { rest: schema, added: [] };
  const [old, all] = [declaredFields(known), declaredFields(schema)];
  const added: string[] = [];
  const strip = (outer: JsonSchema, prefix: string): JsonSchema => {
    if (nonNull(outer) !== outer) return mapSchemas(outer, (each) => strip(each, prefix));
    const element = elementOf(outer);
    if (element) return mapSchemas(outer, (each) => (each === element ? strip(each, `${prefix}${EACH}/`) : each));
    const fields = closedFields(outer);
    if (!fields) return outer;
    const kept = Object.entries(fields).flatMap(([name, field]) => {
      const path = prefix + name;
      if (old.has(path) || !all.get(path)?.isOptional) return [[name, strip(field, `${path}/`)]];
      added.push(path);
      return [];
    });
    return { ...outer, properties: Object.fromEntries(kept) };
  };
  return { rest: strip(schema, ""), added };
}

/** The paths of the new optional fields, or undefined if anything else differs. */
export function addedOptionalFields(before: JsonSchema, after: JsonSchema): string[] | undefined {
  const { rest, added } = withoutAddedFields(before, after);
  return isSameSchema(before, rest) ? added : undefined;
}

export function hasFieldAt(value: unknown, [step, ...rest]: readonly string[]): boolean {
  if (step === undefined) return true;
  if (typeof value !== "object" || value === null) return false;
  return Object.entries(value).some(([name, inner]) => (step === EACH || step === name) && hasFieldAt(inner, rest));
}

/** Returns its argument if nothing is dropped, which is the case for nearly every value that is read. */
type Drop = (value: unknown) => unknown;

function dropOf(nullable: JsonSchema): Drop | null {
  const schema = nonNull(nullable);
  const [fields, element] = [closedFields(schema), elementOf(schema)];
  const ofEach = element && dropOf(element);
  if (!fields && !ofEach) return null;
  const byName = new Map(Object.entries(fields ?? {}).map(([name, field]) => [name, dropOf(field)]));
  return (value) => {
    if (typeof value !== "object" || value === null) return value;
    let copy: object | undefined;
    for (const name of Object.keys(value)) {
      const drop = ofEach ?? byName.get(name);
      if (drop === null) continue;
      const inner = (value as JsonObject)[name];
      const kept = drop?.(inner);
      if (kept === inner) continue;
      copy ??= Array.isArray(value) ? [...value] : { ...value };
      if (drop) Reflect.set(copy, name, kept);
      else Reflect.deleteProperty(copy, name);
    }
    return copy ?? value;
  };
}

const knownDropOf = memoized(dropOf);

export const withoutUnknownFields = (schema: JsonSchema, value: unknown): unknown =>
  knownDropOf(schema)?.(value) ?? value;

/** An object's value as application code of this contract sees it. */
export function knownValue(contract: ContractJson, object: string, value: unknown): unknown {
  const type = value === null || isReserved(object) ? undefined : objectContractOf(contract, object);
  return type ? withoutUnknownFields(type.schema, value) : value;
}
