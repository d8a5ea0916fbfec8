/**
 * Makes the ordinary inputs with which the regulator compares a failing one (docs/security/sanctions.md). They have the same
 * fields, because another set of fields takes another path through the handler. Values come from verified inputs, or are
 * made up from the schema. Undeclared fields are dropped, lists are shortened, and sealed secrets stay.
 */
import type { JsonSchema, OperationContract } from "@redoubt/application/internal";
import type { OrdinaryInputs } from "@redoubt/protocol";
import { canonicalJson } from "@redoubt/shared";
import { sampleValue } from "./sample-values.ts";

/** Verified inputs from which values are taken. One more input has only made-up values. */
const EXAMPLES_MAX = 2;
const DEFINITION = "#/$defs/";

interface Rewriting {
  readonly root: JsonSchema;
  /** Paths such as `lines[].account` whose values stay. */
  readonly kept: readonly string[];
  readonly nonce: string;
}

type JsonObject = Readonly<Record<string, unknown>>;

const isObject = (value: unknown): value is JsonObject =>
  typeof value === "object" && value !== null && !Array.isArray(value);
const own = (object: unknown, key: string): unknown =>
  isObject(object) && Object.hasOwn(object, key) ? object[key] : undefined;
const typeOf = (value: unknown): string => (Array.isArray(value) ? "array" : value === null ? "null" : typeof value);

export function ordinaryInputsOf(
  { input: root, access, home, secrets }: OperationContract,
  inputText: string,
  examples: readonly string[],
  nonce: string,
): OrdinaryInputs {
  const references = [...JSON.stringify([access, home]).matchAll(/\{([\w.[\]-]+)\}/g)].map(([, path = ""]) => path);
  const input: unknown = JSON.parse(inputText);
  const [first, ...others] = examples.slice(0, EXAMPLES_MAX).map((text): unknown => JSON.parse(text));
  // An attacker can get inputs verified too, so the made-up one is never the last to be tried.
  const sources = first === undefined ? [undefined] : [first, undefined, ...others];
  const seen = new Set([canonicalJson(input)]);
  const keeping = (kept: readonly string[]): string[] =>
    sources.flatMap((example) => {
      const text = canonicalJson(rewrite({ root, kept, nonce }, root, "", input, example));
      if (seen.has(text)) return [];
      seen.add(text);
      return [text];
    });
  const sealed = secrets?.fields ?? [];
  return { onSameObjects: keeping([...sealed, ...references]), onOtherObjects: keeping(sealed) };
}

/** Recurses no deeper than the input, whose nesting admission has limited. */
function rewrite(how: Rewriting, declared: unknown, path: string, value: unknown, example: unknown): unknown {
  if (how.kept.includes(path) || value === null) return value;
  const schema = branchOf(how.root, declared, value);
  if (isObject(value) && isObject(schema.properties)) {
    const { properties } = schema;
    const field = (key: string): unknown =>
      rewrite(how, properties[key], path === "" ? key : `${path}.${key}`, value[key], own(example, key));
    return Object.fromEntries(
      Object.keys(value).flatMap((key) => (Object.hasOwn(properties, key) ? [[key, field(key)]] : [])),
    );
  }
  if (Array.isArray(value) && schema.type === "array") {
    const { prefixItems, items, minItems } = schema;
    const tuple: unknown[] = Array.isArray(prefixItems) ? prefixItems : [];
    const examples: unknown[] = Array.isArray(example) ? example : [];
    const namesObjects = how.kept.some((kept) => kept.startsWith(`${path}[]`));
    const length = namesObjects ? value.length : Math.max(1, tuple.length, Number(minItems ?? 0));
    if (value.length === 0 && !namesObjects) return examples.slice(0, 1);
    return value
      .slice(0, length)
      .map((item, index) => rewrite(how, tuple[index] ?? items, `${path}[]`, item, examples[index] ?? examples[0]));
  }
  if (how.kept.some((kept) => path === "" || kept.startsWith(`${path}.`) || kept.startsWith(`${path}[]`))) return value;
  if ("const" in schema) return value;
  return example ?? sampleValue(schema, value, how.nonce);
}

/** Follows a reference, and picks the member of a union that the value belongs to. */
function branchOf(root: JsonSchema, declared: unknown, value: unknown): JsonSchema {
  const schema = resolved(root, declared);
  const { anyOf, oneOf, type: types } = schema;
  const union = Array.isArray(types) ? types.map((type: unknown) => ({ ...schema, type })) : (anyOf ?? oneOf);
  if (!Array.isArray(union)) return schema;
  const branches = union.map((branch) => resolved(root, branch));
  const fits = ({ type, properties }: JsonSchema): boolean =>
    (type === "integer" ? "number" : type) === typeOf(value) &&
    Object.entries(isObject(properties) ? properties : {}).every(
      ([key, inner]) => own(inner, "const") === undefined || own(inner, "const") === own(value, key),
    );
  return branches.find(fits) ?? branches[0] ?? {};
}

function resolved(root: JsonSchema, declared: unknown): JsonSchema {
  if (!isObject(declared)) return {};
  const { $ref } = declared;
  if (typeof $ref !== "string") return declared;
  const target = $ref === "#" ? root : own(root.$defs, $ref.slice(DEFINITION.length));
  return isObject(target) ? target : {};
}
