/** What a later version of an application changes about where and how objects are stored, indexed and looked up. */
import { indexedFields } from "../../engine/indexes/index-entries.ts";
import {
  type ContractJson,
  type JsonSchema,
  type ObjectContract,
  objectContractOf,
  type OperationContract,
} from "../../model/contract/contract-json.ts";
import { alternativesOf, fieldSchemas, itemsOf, requires, typesOf } from "../../model/contract/json-schema.ts";
import type { PathStep } from "../../model/names/template.ts";
import { literalsOf } from "../../model/schemas/schema-path.ts";
import { lookupPathsInto, pathOf } from "../definition/compile-lookups.ts";

/** The indexed fields in which a stored object may have other values for one version than for the other. */
export function changedFields(one: ObjectContract, other: ObjectContract): ReadonlySet<string> {
  if (one.version === other.version) return new Set();
  const [older, newer] = one.version < other.version ? [one, other] : [other, one];
  const upgraded = Object.entries(newer.upgradedFields ?? {}).filter(([version]) => Number(version) > older.version);
  const narrowed = indexedFields(older).filter((field) =>
    losesValues(valuesOf(older.schema, field), valuesOf(newer.schema, field)),
  );
  return new Set([...upgraded.flatMap(([, fields]) => fields), ...narrowed]);
}

export function compareStorage(
  before: ObjectContract,
  after: ObjectContract,
  problem: (field: string, message: string) => void,
): void {
  if (before.anyKey && !after.anyKey && !after.linked)
    problem("anyKey", "cannot be removed: objects with escaped keys may exist");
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
    const isSet = requires(parent, name) || "default" in schema;
    mayBeNull ||= !isSet || typesOf(schema).has("null");
  }
  return { schemas: alternativesOf(itemsOf(schema) ?? schema).filter(({ type }) => type !== "null"), mayBeNull };
}

/** Whether an upgrade has to replace some kind of stored value. Bounds and patterns may narrow, since no value need break them. */
function losesValues(before: IndexedValues, after: IndexedValues): boolean {
  if (before.mayBeNull && !after.mayBeNull) return true;
  const types = typesOf({ anyOf: after.schemas });
  const isKept = (type: string): boolean =>
    type === "null" || types.has(type) || (type === "integer" && types.has("number"));
  const isAllowed = (value: unknown): boolean =>
    after.schemas.some((each) => literalsOf(each)?.includes(value) ?? true);
  const literals = before.schemas.flatMap((each) => literalsOf(each) ?? []);
  return ![...typesOf({ anyOf: before.schemas })].every(isKept) || !literals.every(isAllowed);
}

/** All its objects are in the linked object cluster, so that is its home whatever it accesses. */
export const isAllLinked = (contract: ContractJson, { access }: OperationContract): boolean =>
  access.length > 0 && access.every(({ object }) => objectContractOf(contract, object)?.linked);

/** An upgrade has to fill in a field that becomes required, and lookups would not see that. */
export function compareLookups(
  before: ContractJson,
  after: ContractJson,
  problem: (where: string, field: string, message: string) => void,
): void {
  for (const type of Object.values(after.objects)) {
    const old = objectContractOf(before, `${type.type}/`);
    const added =
      old &&
      lookupPathsInto(after, type).find((steps) => isAlwaysSet(type.schema, steps) && !isAlwaysSet(old.schema, steps));
    if (added)
      problem(
        `object ${type.type}`,
        "lookups",
        `stored objects may lack "${pathOf(added)}", and a lookup reads it as it is stored, without upgrades. Keep the field that they have, make this one optional, or declare a new object type and copy the objects into it`,
      );
  }
}

function isAlwaysSet(schema: JsonSchema, [step, ...rest]: readonly PathStep[]): boolean {
  const name = step?.name;
  if (name === undefined) return !typesOf(schema).has("null");
  return alternativesOf(schema).every((each) => {
    const field = fieldSchemas(each).get(name);
    const isRequired = requires(each, name);
    return field !== undefined && (isRequired || "default" in field) && isAlwaysSet(field, rest);
  });
}
