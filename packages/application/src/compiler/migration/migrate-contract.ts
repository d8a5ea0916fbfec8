/**
 * Converts the `contract.json` of a stored bundle, of any release, to the current shape. What a release left unsaid is written
 * out, so that no other code needs to know who compiled a contract. Each step changes only what lacks its result.
 */
import { LIMITS, REHASH_OPERATION } from "@redoubt/shared";
import { z } from "zod";
import type {
  AccessTemplate,
  ContractJson,
  ObjectContract,
  OperationContract,
  QueryOrder,
} from "../../model/contract/contract-json.ts";
import { typeOfObject } from "../../model/names/names.ts";
import { withAddressChanges } from "../definition/compile-codes.ts";
import { compileContract } from "../definition/compile-contract.ts";
import { collationsOf } from "../definition/compile-scope.ts";
import { withLocalIndexes } from "../definition/local-indexes.ts";
import { serializeJsonSchema } from "./serialize-json-schema.ts";

/** Each said what the workers in its bundle could do. The installation's can do all of it. */
const CAPABILITIES = [
  "compactIndexes",
  "derivesInTestThread",
  "buildsIndexes",
  "dropsUnknownFields",
  "keepsUnknownFields",
  "verifiesFailures",
];

const without = <Value extends object>(value: Value, names: readonly string[]): Value =>
  Object.fromEntries(Object.entries(value).filter(([name]) => !names.includes(name))) as Value;

const mapValues = <Value>(values: Readonly<Record<string, Value>>, change: (value: Value) => Value) =>
  Object.fromEntries(Object.entries(values).map(([name, value]) => [name, change(value)]));

/** @param stored has passed the compiler of its release */
export function migrateContract(stored: ContractJson): ContractJson {
  const objects = mapValues(stored.objects, migrateObject);
  const operations = mapValues(stored.operations, (operation) => migrateOperation(operation, objects));
  const contract = withLocalIndexes({ ...without(stored, CAPABILITIES), objects, operations });
  if (!contract.users) return contract;
  operations[REHASH_OPERATION] ??= rehashOperation();
  return Object.values(operations).some(({ addresses }) => addresses) ? contract : withAddressChanges(contract);
}

const migrateObject = (type: ObjectContract): ObjectContract => ({
  ...type,
  rules: type.rules ?? serializeJsonSchema(type.schema, ""),
});

function migrateOperation(operation: OperationContract, objects: ContractJson["objects"]): OperationContract {
  const { input, output, access, onQuarantine, holdMs = LIMITS.defaultHoldMs } = operation;
  return {
    ...operation,
    // Only the patterns of inputs were read as Unicode.
    rules: operation.rules ?? { input: serializeJsonSchema(input, "u"), output: serializeJsonSchema(output, "") },
    access: access.map((entry) => migrateEntry(entry, objects[typeOfObject(entry.object)] as ObjectContract)),
    ...(onQuarantine === "hold" && { holdMs }),
  };
}

function migrateEntry(entry: AccessTemplate, type: ObjectContract): AccessTemplate {
  const { query, distinct } = entry;
  if (distinct) return { ...entry, distinct: without(distinct, ["exact"]) };
  if (!query) return entry;
  const { collations = collationsOf(type, query.order) }: Partial<QueryOrder> = query;
  return { ...entry, query: { ...without(query, ["exactCount"]), collations } };
}

/** It is the same in every contract with end users. */
function rehashOperation(): OperationContract {
  const none = { title: "None", input: z.strictObject({}), output: z.null(), access: [] };
  const compiled = compileContract({
    name: "none",
    title: "None",
    version: 1,
    users: {},
    objects: {},
    operations: { none },
  });
  return (compiled.ok && compiled.value.operations[REHASH_OPERATION]) as OperationContract;
}
