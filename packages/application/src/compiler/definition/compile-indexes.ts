/** Compiles the indexes and unique fields of an object type, and adds the index objects of the initial state. */
import type { ObjectDefinition } from "../../authoring/define-contract.ts";
import { deriveIndexWrites } from "../../engine/constraints/index-writes.ts";
import { hasSeveralSpellings } from "../../engine/indexes/collation.ts";
import { indexedFields, orderPath } from "../../engine/indexes/index-entries.ts";
import type {
  ContractJson,
  GenesisObject,
  IndexContract,
  JsonSchema,
  ObjectContract,
} from "../../model/contract/contract-json.ts";
import { alternativesOf, typesOf } from "../../model/contract/json-schema.ts";
import type { Report } from "../../model/contract/problems.ts";
import { fieldsOfUnique, type UniqueDeclarations, uniqueEntriesOf } from "../../model/contract/unique-entries.ts";
import { CONSTRAINT_NAME, isReserved, typeOfObject } from "../../model/names/names.ts";
import { isScalarSchema, itemsOf, objectField } from "../../model/schemas/schema-path.ts";
import { compileUnique } from "./compile-unique.ts";

const FIELD = /^(?=.{1,64}$)[A-Za-z_]\w*(\.[A-Za-z_]\w*)*$/;
/** Indexes and unique constraints per object type. @limit Contracts and queries */
const INDEXES_MAX = 16;
/**
 * Fields of one index or unique constraint. With more, a full page could exceed the object size limit.
 * @limit Contracts and queries
 */
const FIELDS_MAX = 4;
/** Values in the `where` of one unique constraint, over all its fields. @limit Contracts and queries */
const CONDITION_VALUES_MAX = 100;
/**
 * Parts of a key that may hold any text. With more, an escaped name could exceed the name limit.
 * @limit Contracts and queries
 */
const KEY_PARTS_MAX = 3;

export function compileIndexes(
  type: string,
  object: ObjectDefinition,
  schema: JsonSchema | undefined,
  report: Report,
): Pick<ObjectContract, "indexes" | "upgradedFields" | "linked" | "anyKey"> & UniqueDeclarations {
  const indexes: Record<string, IndexContract> = {};
  for (const [name, { by = [], order = [], sum = [], exclusion }] of Object.entries(object.indexes ?? {})) {
    indexes[name] = { by, order, ...(sum.length > 0 && { sum }), ...(exclusion && { exclusion, uncounted: true }) };
    const reportIndex = (message: string): void => report(exclusion ? "noOverlap" : "indexes", `${name}: ${message}`);
    if (!CONSTRAINT_NAME.test(name)) reportIndex("the name must be letters, digits and dashes");
    const fields = [...by, ...order.map(orderPath)];
    if (schema) {
      checkFields(schema, fields, by, reportIndex);
      checkEquality(schema, by, reportIndex);
      checkOrder(schema, order.map(orderPath), reportIndex);
      checkSums(schema, sum, reportIndex);
    }
    for (const { field } of object.confidential ?? [])
      if (fields.includes(field) || sum.includes(field) || Object.hasOwn(exclusion?.where ?? {}, field))
        reportIndex(`"${field}" is confidential, but index pages store their values in clear text`);
  }
  const reportUnique = (message: string): void => report("unique", message);
  const declarations = compileUnique(object, reportUnique);
  const unique = uniqueEntriesOf(declarations);
  for (const entry of unique) {
    const condition = Object.values(entry.where ?? {});
    if (entry.fields.length === 0) reportUnique("each entry must name at least one field");
    if (condition.flat().length > CONDITION_VALUES_MAX)
      reportUnique(`${entry.name}: where may have at most ${CONDITION_VALUES_MAX} values`);
    if (schema) checkFields(schema, entry.fields, [], reportUnique);
    if (schema) checkEquality(schema, fieldsOfUnique(entry), reportUnique);
  }
  const indexCount = Object.keys(indexes).length;
  if (indexCount + unique.length > INDEXES_MAX)
    report("indexes", `at most ${INDEXES_MAX} indexes and unique entries are allowed`);
  const linked = indexCount + unique.length > 0 || object.linked === true || isReserved(type);
  if ((linked || object.anyKey) && object.key.split("/").length > KEY_PARTS_MAX)
    report("key", `a key that may hold any text has at most ${KEY_PARTS_MAX} parts`);
  return {
    ...(indexCount > 0 ? { indexes } : {}),
    ...declarations,
    ...(object.reindex
      ? { upgradedFields: { [object.version ?? 1]: indexedFields({ indexes, ...declarations }) } }
      : {}),
    ...(linked ? { linked } : {}),
    ...(object.anyKey ? { anyKey: true } : {}),
  };
}

function checkFields(
  schema: JsonSchema,
  fields: readonly string[],
  mayBeArrays: readonly string[],
  report: (message: string) => void,
): void {
  if (fields.length > FIELDS_MAX) report(`at most ${FIELDS_MAX} fields are allowed`);
  if (new Set(fields).size < fields.length) report("a field is listed twice");
  let arrays = 0;
  for (const field of fields) {
    const found = objectField(schema, field);
    if (!FIELD.test(field)) report(`"${field}" is not a field name such as title or author.name`);
    else if (!found.ok) report(`${found.error} in the schema`);
    else {
      const items = mayBeArrays.includes(field) ? itemsOf(found.value.schema) : undefined;
      if (items && ++arrays > 1) report("at most one field may be an array");
      if (!isScalarSchema(items ?? found.value.schema)) report(`"${field}" must be a string, a number or a boolean`);
    }
  }
}

/** Adding and subtracting fractions would let a sum drift from its rows. */
function checkSums(schema: JsonSchema, fields: readonly string[], report: (message: string) => void): void {
  checkFields(schema, fields, [], report);
  for (const field of fields) {
    const found = objectField(schema, field);
    if (found.ok && [...typesOf(found.value.schema)].some((type) => type !== "integer" && type !== "null"))
      report(`"${field}" must be an integer to be summed, such as z.int(); store amounts in their smallest unit`);
  }
}

/** Groups and unique values are stored by their spelling. */
function checkEquality(schema: JsonSchema, fields: readonly string[], report: (message: string) => void): void {
  for (const field of fields) {
    const found = objectField(schema, field);
    if (found.ok && hasSeveralSpellings(itemsOf(found.value.schema) ?? found.value.schema))
      report(
        `"${field}" allows several spellings of one time, which would count as different values; allow only one, as z.iso.datetime({ precision: 3 }) does, or store a number`,
      );
  }
}

/** Formats whose values do not sort as their text does. */
const UNORDERED_FORMATS: ReadonlySet<unknown> = new Set(["duration", "ipv4", "ipv6", "cidrv4", "cidrv6"]);

function checkOrder(schema: JsonSchema, fields: readonly string[], report: (message: string) => void): void {
  for (const field of fields) {
    const found = objectField(schema, field);
    if (!found.ok) continue;
    const format = alternativesOf(found.value.schema).find((each) => UNORDERED_FORMATS.has(each.format))?.format;
    if (format)
      report(
        `"${field}" has the format ${format}, which cannot be sorted; store a number, or use z.string() to sort it as text`,
      );
    const types = typesOf(found.value.schema);
    const kinds = [types.has("string"), types.has("boolean"), types.has("number") || types.has("integer")];
    if (kinds.filter(Boolean).length > 1)
      report(`"${field}" has values of several types, which cannot be sorted; allow only one`);
  }
}

/** The genesis objects, followed by the index objects that they need. */
export function withIndexObjects(
  contract: ContractJson,
  genesis: readonly GenesisObject[],
  report: Report,
): GenesisObject[] {
  const indexObjects = new Map<string, unknown>();
  for (const { object, value } of genesis) {
    const change = { object, before: null, after: value };
    const derived = deriveIndexWrites(contract, [change], (name) => indexObjects.get(name) ?? null);
    if (derived.kind === "failed") report(object, derived.detail);
    else for (const write of derived.writes) indexObjects.set(write.object, write.value);
  }
  return [...genesis, ...[...indexObjects].map(([object, value]) => ({ object, value }))];
}

/** Marks the indexes whose groups no query counts, so that a write to one of them changes only its page. */
export function withUncounted(contract: ContractJson): ContractJson {
  const counting = Object.values(contract.operations)
    .flatMap(({ access }) => access)
    .filter(({ query }) => query?.count);
  // A query whose optional filters are absent uses an index with fewer fields.
  const isCounted = (type: string, { by, sum }: IndexContract): boolean =>
    sum !== undefined ||
    counting.some(
      ({ object, query }) => typeOfObject(object) === type && by.every((field) => field in (query?.where ?? {})),
    );
  const marked = (object: ObjectContract): ObjectContract => {
    const indexes = Object.entries(object.indexes ?? {}).map(([name, index]) => [
      name,
      isCounted(object.type, index) ? index : { ...index, uncounted: true },
    ]);
    return object.indexes ? { ...object, indexes: Object.fromEntries(indexes) } : object;
  };
  const objects = Object.entries(contract.objects).map(([type, object]) => [type, marked(object)]);
  return { ...contract, objects: Object.fromEntries(objects) };
}
