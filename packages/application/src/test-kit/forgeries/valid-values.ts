/**
 * Changes one part of a value so that its schema still accepts it. A forgery that the schema rejects never reaches the
 * application's own test, and says nothing about it.
 */
import { type ContractJson, type JsonSchema, objectContractOf } from "../../model/contract/contract-json.ts";
import { readersOf, valueProblem } from "../../model/schemas/contract-readers.ts";
import { definitionName, mapSchemas } from "../../model/schemas/schema-walk.ts";
import { isObject, jsonEqual, valueAt } from "../../model/values/json-values.ts";
import { arbitraryOf, schemasOf } from "../cluster/arbitraries.ts";
import { sample } from "../cluster/sample.ts";
import { named, type Path, withLeaf } from "../cluster/leaves.ts";

export interface ValidVariant {
  /** The whole value. */
  readonly value: unknown;
  /** Such as `member.role = "staff"`. */
  readonly what: string;
}

interface Candidate {
  readonly path: Path;
  readonly part: unknown;
  /** The schema lists it, so the report can name it. */
  readonly isListed?: true;
}

const SAMPLES = 3;
/** Values tried at one place, besides those that the schema lists. */
const UNLISTED_MAX = 3;
/** Items of a list, and entries of a record, that are changed. */
const ITEMS_MAX = 2;

/** @param name what the report calls the value */
export function validVariants(
  name: string,
  schema: JsonSchema,
  value: unknown,
  isValid: (value: unknown) => boolean = () => true,
): ValidVariant[] {
  const tried = new Map<string, unknown[]>();
  return candidatesOf(schema, value, [], schema).flatMap(({ path, part, isListed }) => {
    const earlier = tried.get(path.join()) ?? [];
    if (!isListed && earlier.length >= UNLISTED_MAX) return [];
    if ([valueAt(value, path), ...earlier].some((other) => other !== undefined && jsonEqual(other, part))) return [];
    const changed = withLeaf(value, path, part);
    if (!isValid(changed)) return [];
    tried.set(path.join(), [...earlier, part]);
    return [
      { value: changed, what: `${named(name, path)} = ${isListed ? JSON.stringify(part) : "another valid value"}` },
    ];
  });
}

export function validObjects(contract: ContractJson, object: string, value: unknown): ValidVariant[] {
  const type = objectContractOf(contract, object);
  if (!type || value === null) return [];
  const reader = readersOf(contract).object(type.type);
  return validVariants(type.type, type.schema, value, (other) => valueProblem(reader, other) === undefined);
}

export function validReplies(contract: ContractJson, operation: string, body: unknown): ValidVariant[] {
  const reader = readersOf(contract).output(operation);
  const schema = contract.operations[operation]?.output ?? {};
  return validVariants("reply", schema, body, (other) => valueProblem(reader, other) === undefined);
}

/** Not all of them are valid. `value` is undefined for a field or an item that is absent. */
function candidatesOf(schema: JsonSchema, value: unknown, path: Path, root: JsonSchema): Candidate[] {
  const definition = isObject(root.$defs) ? root.$defs[definitionName(schema) ?? ""] : undefined;
  const target = schema.$ref === "#" ? root : definition;
  if (isObject(target)) return value === undefined ? [] : candidatesOf(target, value, path, root);
  const listed = "const" in schema ? [schema.const] : schema.enum;
  if (Array.isArray(listed)) return listed.map((part: unknown) => ({ path, part, isListed: true }));
  const samples = (of: JsonSchema): Candidate[] => samplesOf(of, root).map((part) => ({ path, part }));
  const choices = schemasOf(schema.anyOf ?? schema.oneOf ?? schema.allOf);
  if (choices.length > 0)
    return [
      ...choices.flatMap((choice) => samples(choice).slice(0, 1)),
      ...choices.flatMap((choice) => candidatesOf(choice, value, path, root)),
    ];
  const parts = partsOf(schema, value);
  if (parts.length > 0)
    return parts.flatMap(([step, inner]) => candidatesOf(inner, valueAt(value, [step]), [...path, step], root));
  return [...neighboursOf(schema, value).map((part) => ({ path, part })), ...samples(schema)];
}

/** The fields or items of a value with their schemas, including those that it could have in addition. */
function partsOf(schema: JsonSchema, value: unknown): (readonly [string | number, JsonSchema])[] {
  const { properties, additionalProperties: others, items } = schema;
  if (Array.isArray(value)) {
    const first = schemasOf(schema.prefixItems);
    if (first.length > 0 || !isObject(items)) return [...first.entries()];
    return [...[...value.keys()].slice(0, ITEMS_MAX), value.length].map((index) => [index, items]);
  }
  if (!isObject(value)) return [];
  const fields = Object.entries(isObject(properties) ? properties : {}) as [string, JsonSchema][];
  if (!isObject(others)) return fields;
  const keys = Object.keys(value).filter((key) => !fields.some(([name]) => name === key));
  const invented =
    isObject(schema.propertyNames) && Array.isArray(schema.propertyNames.enum) ? schema.propertyNames.enum : ["forged"];
  return [...fields, ...[...keys.slice(0, ITEMS_MAX), ...invented].map((key) => [String(key), others] as const)];
}

/** Values near this one, which keep a length, a format or a step that random values would miss. */
function neighboursOf({ multipleOf }: JsonSchema, value: unknown): unknown[] {
  if (typeof value === "boolean") return [!value];
  if (typeof value === "number") return typeof multipleOf === "number" ? [value + multipleOf, value - multipleOf] : [];
  if (typeof value !== "string") return [];
  const other = (letter: string): string => {
    const [first, second] = /\d/.test(letter) ? "12" : /[a-z]/.test(letter) ? "ab" : "AB";
    return String(letter === first ? second : first);
  };
  return [value.replace(/[a-z\d]/i, other), value.replace(/[a-z\d](?=[^a-z\d]*$)/i, other)];
}

const sampled = new WeakMap<JsonSchema, readonly unknown[]>();

function samplesOf(schema: JsonSchema, { $defs }: JsonSchema): readonly unknown[] {
  let samples = sampled.get(schema);
  if (!samples) {
    try {
      samples = sample(arbitraryOf(withoutPatternLengths({ $defs, ...schema })), 1, SAMPLES);
    } catch {
      // Such as a pattern with a lookahead. The value's neighbours are still tried.
      samples = [];
    }
    sampled.set(schema, samples);
  }
  return samples;
}

/** The generator would search for ever for a match of an unlikely length. */
function withoutPatternLengths(schema: JsonSchema): JsonSchema {
  const { minLength: _least, maxLength: _most, ...rest } = schema;
  return mapSchemas(schema.pattern === undefined ? schema : rest, withoutPatternLengths);
}
