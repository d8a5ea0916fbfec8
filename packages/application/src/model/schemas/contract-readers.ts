/** Parsers for a contract's inputs, replies and objects. */
import { inCanonicalOrder } from "@redoubt/shared";
import { type ContractJson, operationOf } from "../contract/contract-json.ts";
import type { SerializedSchema } from "../contract/serialized-schema.ts";
import { jsonEqual } from "../values/json-values.ts";
import { memoized } from "../values/memoized.ts";
import { deserializeSchema, type ValueReader } from "./deserialize-schema.ts";
import { problemSentence } from "./expected.ts";

export interface ContractReaders {
  /** Undefined for an operation that is not in the contract. */
  input(operation: string): ValueReader | undefined;
  output(operation: string): ValueReader | undefined;
  object(type: string): ValueReader | undefined;
}

/** The parser of a serialized schema. It is created on first use. */
export const readerOf = memoized(deserializeSchema);

const readerIfAny = (schema: SerializedSchema | undefined): ValueReader | undefined => schema && readerOf(schema);

export const readersOf = memoized(
  (contract: ContractJson): ContractReaders => ({
    input: (name) => readerIfAny(operationOf(contract, name)?.rules?.input),
    output: (name) => readerIfAny(operationOf(contract, name)?.rules?.output),
    object: (type) => readerIfAny(Object.hasOwn(contract.objects, type) ? contract.objects[type]?.rules : undefined),
  }),
);

/**
 * Parses an input by the contract, applying defaults and dropping stripped fields. Everything that inspects an input
 * uses this; hashing, storage and comparison use the string as sent.
 */
export function normalizedInput(contract: ContractJson, operation: string, input: unknown): unknown {
  const reader = readersOf(contract).input(operation);
  if (!reader?.alters) return input;
  const read = reader.read(input);
  // Use canonical key order, like every other value.
  return read.ok ? inCanonicalOrder(read.value) : input;
}

/** Parses a value that an operation produced. An invalid one is left for the acceptance test to reject. */
export function normalizedValue(reader: ValueReader | undefined, value: unknown): unknown {
  if (!reader?.alters) return value;
  const read = reader.read(value);
  return read.ok ? read.value : value;
}

/** Validates a value that is to be stored or sent: parsing it with its schema must leave it unchanged. */
export function valueProblem(reader: ValueReader | undefined, value: unknown): string | undefined {
  const read = reader?.read(value);
  if (!read) return "the contract has no schema for it";
  if (!read.ok) return problemSentence(read.problems);
  if (!reader?.alters || jsonEqual(read.value, value)) return undefined;
  return "it is not in the form that its schema produces: a default is missing, or it has a field or string that the schema would change";
}
