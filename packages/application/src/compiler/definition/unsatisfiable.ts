/**
 * Finds operations that no request can carry out although every part of their definition is well formed. It reports only
 * what is certain: an operation that works for some input, or that can at least refuse, is left alone.
 */
import { LIMITS } from "@redoubt/shared";
import {
  type AccessTemplate,
  type ContractJson,
  type JsonSchema,
  objectContractOf,
  type OperationContract,
} from "../../model/contract/contract-json.ts";
import type { Report } from "../../model/contract/problems.ts";
import { PLAIN_KEY } from "../../model/names/names.ts";
import { parseTemplate, type PathStep } from "../../model/names/template.ts";
import { isObject } from "../../model/values/json-values.ts";

/** Name of a role. @limit Contracts and queries */
const ROLE_LENGTH_MAX = 63;
/** Every string of these formats has a character that a plain key cannot have. */
const FORMATS_WITHOUT_KEYS: ReadonlySet<unknown> = new Set(["email", "uri", "date-time", "ipv6", "cidrv4", "cidrv6"]);
/** One part of an object's key, unless the type has `anyKey`. @limit Contracts and queries */
const KEY_LENGTH_MAX = 128;

export function reportUnsatisfiable(contract: ContractJson, reportIn: (where: string) => Report): void {
  for (const operation of Object.values(contract.operations)) {
    const report = reportIn(`operation ${operation.name}`);
    const input = impossibility(operation.input, LIMITS.inputBytesMax);
    if (input) report("input", `no request can satisfy it: ${input}`);
    const { allow, access, refusals } = operation;
    if (allow.length > 0 && allow.every((role) => role === "" || role.length > ROLE_LENGTH_MAX))
      report("allow", `no client can have any of these roles: a role has 1 to ${ROLE_LENGTH_MAX} characters`);
    for (const entry of access) {
      const problem = unusable(contract, operation, entry);
      if (problem) report("access", `no request can satisfy "${entry.object}": ${problem}`);
    }
    if (Object.keys(refusals).length === 0) reportUnanswerable(contract, operation, report);
  }
}

/** For an operation that must succeed, because it has no refusal. */
function reportUnanswerable(contract: ContractJson, operation: OperationContract, report: Report): void {
  const output = impossibility(operation.output, LIMITS.replyBytesMax);
  if (output) report("output", `no reply can satisfy it: ${output}`);
  for (const { object, mode, complete } of operation.scoped ? [] : operation.access) {
    const type = objectContractOf(contract, object);
    if (!type || !complete || mode === "read" || object.includes("[]")) continue;
    const value = impossibility(type.schema, LIMITS.objectBytesMax);
    if (value) report("access", `"${object}" must be written, but no value satisfies its schema: ${value}`);
    if (mode === "create" && !type.deletable && contract.genesis.some((first) => first.object === object))
      report("access", `"${object}" must be created, but genesis has created it already; use mode "write"`);
  }
}

/** Why every request is refused because of this template. */
function unusable(contract: ContractJson, operation: OperationContract, entry: AccessTemplate): string | undefined {
  const template = parseTemplate(entry.object);
  const type = objectContractOf(contract, entry.object);
  if (!template.ok || !type || type.linked || entry.when !== undefined || entry.unless !== undefined) return undefined;
  const fields = template.value.parts.flatMap((part) =>
    part.kind === "field" ? [{ path: part.path, ...requiredAt(operation.input, part.steps) }] : [],
  );
  const countMin = fields.reduce((product, { count }) => product * count, 1);
  if (countMin === 0) return undefined;
  if (entry.object.split("/").includes("")) return "a part of its key is empty";
  if (entry.object.replace(/\{[^}]*\}/g, "x").length > LIMITS.objectNameBytesMax)
    return `an object's name has at most ${LIMITS.objectNameBytesMax} characters`;
  for (const { path, schema } of type.anyKey ? [] : fields) {
    if (isNeverPlainKey(schema))
      return `no value of {${path}} is 1 to ${KEY_LENGTH_MAX} letters, digits and . _ ~ -; add anyKey: true to the object type ${type.type}`;
    if (!operation.scoped && schema.type === "integer" && rangeOf(schema).most < 0)
      return `{${path}} is always negative, and a key must not be`;
  }
  if (operation.scoped) return undefined;
  if (countMin > LIMITS.objectsPerRequestMax)
    return `it names at least ${countMin} objects, and a request may name ${LIMITS.objectsPerRequestMax}`;
  return countMin > 1 && operation.home === entry.object
    ? `it is the home, but names at least ${countMin} objects`
    : undefined;
}

const schemaOf = (value: unknown): JsonSchema => (isObject(value) ? value : {});
const numberOf = (value: unknown, otherwise: number): number => (typeof value === "number" ? value : otherwise);
const requiredOf = ({ required }: JsonSchema): readonly string[] => (Array.isArray(required) ? required : []);

/** The schema at a path, and how many values every valid input has there. */
function requiredAt(input: JsonSchema, steps: readonly PathStep[]): { schema: JsonSchema; count: number } {
  let schema = input;
  let count = 1;
  for (const { name, each } of steps) {
    const field = schemaOf(schemaOf(schema.properties)[name]);
    // A default is not checked against its schema.
    if (!requiredOf(schema).includes(name) || "default" in field) return { schema: {}, count: 0 };
    if (each) count *= numberOf(field.minItems, 0);
    schema = each ? schemaOf(field.items) : field;
  }
  return { schema, count };
}

function isNeverPlainKey(schema: JsonSchema): boolean {
  if (schema.type !== "string") return false;
  const values = "const" in schema ? [schema.const] : schema.enum;
  if (Array.isArray(values)) return !values.some((value) => PLAIN_KEY.test(String(value)));
  return (
    FORMATS_WITHOUT_KEYS.has(schema.format) || numberOf(schema.minLength, 0) > KEY_LENGTH_MAX || schema.maxLength === 0
  );
}

/** The least and the greatest value of an integer schema. */
function rangeOf({ minimum, maximum, exclusiveMinimum, exclusiveMaximum }: JsonSchema): {
  least: number;
  most: number;
} {
  return {
    least: Math.max(Math.ceil(numberOf(minimum, -Infinity)), Math.floor(numberOf(exclusiveMinimum, -Infinity)) + 1),
    most: Math.min(Math.floor(numberOf(maximum, Infinity)), Math.ceil(numberOf(exclusiveMaximum, Infinity)) - 1),
  };
}

/** Why no value of at most `bytesMax` bytes satisfies the schema; undefined when one might. */
function impossibility(schema: JsonSchema, bytesMax: number, path = ""): string | undefined {
  if ("default" in schema) return undefined;
  const own = ownImpossibility(schema, bytesMax);
  if (own) return path === "" ? own : `${path} ${own}`;
  const choices = schema.anyOf ?? schema.oneOf;
  if (Array.isArray(choices)) {
    const reasons = choices.map((choice) => impossibility(schemaOf(choice), bytesMax, path));
    return reasons.includes(undefined) ? undefined : reasons[0];
  }
  if (numberOf(schema.minItems, 0) > 0) return impossibility(schemaOf(schema.items), bytesMax, `${path}[]`);
  return requiredOf(schema)
    .map((name) =>
      impossibility(schemaOf(schemaOf(schema.properties)[name]), bytesMax, path === "" ? name : `${path}.${name}`),
    )
    .find((reason) => reason !== undefined);
}

function ownImpossibility(schema: JsonSchema, bytesMax: number): string | undefined {
  const isNever = isObject(schema.not) && Object.keys(schema.not).length === 0;
  if (isNever || (Array.isArray(schema.enum) && schema.enum.length === 0)) return "allows no value";
  for (const [unit, min, max] of [
    ["characters", schema.minLength, schema.maxLength],
    ["items", schema.minItems, schema.maxItems],
  ]) {
    const [least, most] = [numberOf(min, 0), numberOf(max, Infinity)];
    if (least > most) return `needs at least ${least} and at most ${most} ${unit}`;
    if (least > bytesMax) return `needs at least ${least} ${unit}, and the whole may have ${bytesMax} bytes`;
  }
  const { least, most } =
    schema.type === "integer"
      ? rangeOf(schema)
      : {
          least: numberOf(schema.minimum ?? schema.exclusiveMinimum, -Infinity),
          most: numberOf(schema.maximum ?? schema.exclusiveMaximum, Infinity),
        };
  return least > most ? `must be at least ${least} and at most ${most}` : undefined;
}
