/** What a later version of an application may not change about where and how objects are indexed. */
import { canonicalJson } from "@redoubt/shared";
import type { ContractJson, JsonSchema, ObjectContract, OperationContract } from "../contract/contract-json.ts";
import { objectContractOf } from "../contract/contract-json.ts";
import { alternativesOf, fieldSchemas, itemsOf, typesOf } from "../contract/http-contract.ts";
import { indexedFields } from "./indexes/index-entries.ts";

export function compareIndexes(
  before: ObjectContract,
  after: ObjectContract,
  problem: (field: string, message: string) => void,
): void {
  const remedy = "stored objects are not indexed again, so declare a new object type and copy the objects into it";
  if (before.linked !== after.linked)
    problem("linked", `linked cannot be turned on or off for an existing type: ${remedy}`);
  else
    for (const field of ["indexes", "unique"] as const)
      if (canonicalJson(before[field]) !== canonicalJson(after[field])) problem(field, `must not change: ${remedy}`);
  for (const field of indexedFields(before)) {
    const lost = lostValue(valuesOf(before.schema, field), valuesOf(after.schema, field));
    if (lost !== undefined)
      problem("schema", `"${field}" is indexed or unique, so it must still allow ${lost}: ${remedy}`);
  }
  if (before.anyKey && !after.anyKey) problem("anyKey", "cannot be removed: objects with escaped keys may exist");
  if (before.deletable && !after.deletable)
    problem(
      "deletable",
      "objects of this type may have been deleted: add deletable: true, so that they can be created again",
    );
}

/** What a field can contribute to an index. */
interface IndexedValues {
  /** The schemas of its values or items, without null. */
  readonly schemas: readonly JsonSchema[];
  readonly mayBeNull: boolean;
}

function valuesOf(object: JsonSchema, field: string): IndexedValues {
  let schema = object;
  let mayBeNull = false;
  for (const name of field.split(".")) {
    const parent = alternativesOf(schema).find(({ type }) => type === "object") ?? {};
    schema = fieldSchemas(parent).get(name) ?? {};
    const isSet = (Array.isArray(parent.required) && parent.required.includes(name)) || "default" in schema;
    mayBeNull ||= !isSet || typesOf(schema).has("null");
  }
  return { schemas: alternativesOf(itemsOf(schema) ?? schema).filter(({ type }) => type !== "null"), mayBeNull };
}

const literalsOf = (schema: JsonSchema): unknown[] | undefined =>
  "const" in schema ? [schema.const] : (schema.enum as unknown[] | undefined);

/** A kind of stored value that an upgrade would have to replace. Bounds and patterns may narrow, since no value need break them. */
function lostValue(before: IndexedValues, after: IndexedValues): string | undefined {
  if (before.mayBeNull && !after.mayBeNull) return "null or no value";
  const types = typesOf({ anyOf: after.schemas });
  const isKept = (type: string): boolean =>
    type === "null" || types.has(type) || (type === "integer" && types.has("number"));
  const type = [...typesOf({ anyOf: before.schemas })].find((each) => !isKept(each));
  if (type !== undefined) return `values of the type ${type}`;
  const isAllowed = (value: unknown): boolean =>
    after.schemas.some((each) => literalsOf(each)?.includes(value) ?? true);
  const literal = before.schemas.flatMap((each) => literalsOf(each) ?? []).find((value) => !isAllowed(value));
  return literal === undefined ? undefined : JSON.stringify(literal);
}

/** All its objects are in the linked object cluster, so that is its home whatever it accesses. */
export const isAllLinked = (contract: ContractJson, { access }: OperationContract): boolean =>
  access.length > 0 && access.every(({ object }) => objectContractOf(contract, object)?.linked);
