/** Checks the invariants that a contract declares for an object type. */
import { z } from "zod";
import type { ConditionDefinition, NoOverlapDefinition, ObjectDefinition } from "../../authoring/define-contract.ts";
import { collationOf } from "../../engine/indexes/collation.ts";
import { conditionOf } from "../../engine/indexes/index-entries.ts";
import type { IndexContract, JsonSchema, Scalar } from "../../model/contract/contract-json.ts";
import type { InvariantsContract, Transitions } from "../../model/contract/invariant-contract.ts";
import { alternativesOf, typesOf } from "../../model/contract/json-schema.ts";
import type { Report } from "../../model/contract/problems.ts";
import { isScalarSchema, literalsOf, objectField } from "../../model/schemas/schema-path.ts";

type ReportOne = (message: string) => void;

const scalarShape = () => z.union([z.string(), z.number(), z.boolean(), z.null()], "a constant");

export const conditionShape = () =>
  z.record(z.string(), z.union([scalarShape(), z.array(scalarShape())], "a constant or a list of them"));

export function invariantShapes() {
  const text = z.string();
  const scalars = z.array(scalarShape());
  const transitions = z.strictObject({ initial: scalars.optional(), next: z.record(text, scalars) });
  const noOverlap = z.strictObject({
    by: z.array(text).optional(),
    range: z.array(text).length(2, "two fields, the start and the end"),
    inclusive: z.boolean().optional(),
    where: conditionShape().optional(),
  });
  return {
    immutable: z.array(text).optional(),
    transitions: z.record(text, transitions).optional(),
    noOverlap: z.record(text, noOverlap).optional(),
  };
}

export function compileInvariants(
  object: ObjectDefinition,
  schema: JsonSchema | undefined,
  report: Report,
): InvariantsContract {
  const { immutable, transitions, noOverlap = {}, indexes = {} } = object;
  if (!schema) return {};
  for (const field of immutable ?? []) fieldOf(schema, field, (message) => report("immutable", message));
  for (const [field, each] of Object.entries(transitions ?? {}))
    checkTransitions(schema, field, each, (message) => report("transitions", message));
  for (const [name, each] of Object.entries(noOverlap)) {
    if (Object.hasOwn(indexes, name)) report("noOverlap", `${name}: an index has this name too`);
    checkNoOverlap(schema, each, (message) => report("noOverlap", `${name}: ${message}`));
  }
  for (const each of object.unique ?? [])
    if ("fields" in each) checkCondition(schema, each.where ?? {}, (message) => report("unique", message));
  return { ...(immutable && { immutable }), ...(transitions && { transitions }) };
}

/** The type with an index for each `noOverlap` entry, after its own. */
export function withRangeIndexes(object: ObjectDefinition): ObjectDefinition {
  const added = Object.entries(object.noOverlap ?? {}).map(
    ([name, { by = [], range, inclusive = false, where = {} }]) => {
      const index: IndexContract = {
        by,
        order: range,
        exclusion: { name, inclusive, where: conditionOf(where) },
      };
      return [name, index];
    },
  );
  return { ...object, indexes: { ...object.indexes, ...Object.fromEntries(added) } };
}

function fieldOf(schema: JsonSchema, field: string, report: ReportOne): JsonSchema | undefined {
  const found = objectField(schema, field);
  if (!found.ok) report(`${found.error} in the schema`);
  return found.ok ? found.value.schema : undefined;
}

const nonNull = (schema: JsonSchema): JsonSchema[] => alternativesOf(schema).filter(({ type }) => type !== "null");

/** Without null. Undefined unless the schema lists them. */
function valuesOf(schema: JsonSchema): unknown[] | undefined {
  const isBoolean = (each: JsonSchema): boolean =>
    [...typesOf(each)].filter((type) => type !== "null").join() === "boolean";
  const lists = nonNull(schema).map((each) => literalsOf(each) ?? (isBoolean(each) ? [false, true] : undefined));
  return lists.includes(undefined) ? undefined : lists.flat();
}

/** A misspelt value would silently switch an invariant off. */
function checkValues(schema: JsonSchema, field: string, given: readonly Scalar[], report: ReportOne): void {
  const [values, types] = [valuesOf(schema), typesOf(schema)];
  const hasType = (value: Scalar): boolean =>
    types.has(typeof value) || (types.has("integer") && Number.isInteger(value));
  for (const value of new Set(given))
    if (value !== null && !(values ? values.includes(value) : hasType(value)))
      report(`${JSON.stringify(value)} is not a value of "${field}"`);
}

function checkTransitions(
  object: JsonSchema,
  field: string,
  { initial = [], next }: Transitions,
  report: ReportOne,
): void {
  const schema = fieldOf(object, field, report);
  const values = schema && valuesOf(schema);
  if (schema && !values) report(`"${field}" must be an enum or a boolean`);
  if (!schema || !values) return;
  const unknown = Object.keys(next).filter((key) => ![null, ...values].map(String).includes(key));
  checkValues(schema, field, [...unknown, ...initial, ...Object.values(next).flat()], report);
}

/** Bounds of the same kind can be compared. */
function kindOf(schema: JsonSchema): "number" | "date" | "time of day" | undefined {
  const types = typesOf(schema);
  if (types.has("number") || types.has("integer")) return "number";
  if (collationOf(schema) === "plain") return undefined;
  // Only the patterns of dates have a year.
  return JSON.stringify(schema).includes("d{4}") ? "date" : "time of day";
}

/** Its `by` and `range` fields are also checked as those of an index. */
function checkNoOverlap(object: JsonSchema, { range, where = {} }: NoOverlapDefinition, report: ReportOne): void {
  const [start, end] = range
    .map((field) => fieldOf(object, field, () => undefined))
    .map((each) => each && kindOf(each));
  if (start === undefined || start !== end)
    report(`"${range[0]}" and "${range[1]}" must both be numbers, both ISO dates or timestamps, or both ISO times`);
  checkCondition(object, where, report);
}

function checkCondition(object: JsonSchema, where: ConditionDefinition, report: ReportOne): void {
  for (const [field, given] of Object.entries(where)) {
    const [schema, values] = [fieldOf(object, field, report), [given].flat()];
    if (values.length === 0) report(`where: "${field}" needs at least one value`);
    if (schema && !isScalarSchema(schema)) report(`"${field}" must be a string, a number or a boolean`);
    else if (schema) checkValues(schema, field, values, report);
  }
}
