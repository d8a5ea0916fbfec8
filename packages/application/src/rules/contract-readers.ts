/**
 * Parsers for a contract's inputs, replies and objects. Each schema's parser is created on first use and cached with
 * the contract.
 */
import { inCanonicalOrder } from "@redoubt/shared";
import { z } from "zod";
import { jsonEqual } from "../acceptance/json-values.ts";
import type { ContractJson, JsonSchema } from "../contract/contract-json.ts";
import { operationOf } from "../contract/contract-json.ts";
import { expectedOf, problemSentence, problemsOf } from "./expected.ts";
import { openRules, type ValueReader } from "./open-rules.ts";
import type { ValueRules } from "./value-rules.ts";

export interface ContractReaders {
  /** Undefined for an operation that is not in the contract, and in bundles without rules. */
  input(operation: string): ValueReader | undefined;
  output(operation: string): ValueReader | undefined;
  object(type: string): ValueReader | undefined;
}

const known = new WeakMap<ContractJson, ContractReaders>();

export function readersOf(contract: ContractJson): ContractReaders {
  let readers = known.get(contract);
  if (!readers) {
    readers = makeReaders(contract);
    known.set(contract, readers);
  }
  return readers;
}

/** Names that the contract lacks are not kept: anybody can make them up. */
function keptByName(make: (name: string) => ValueReader | undefined): (name: string) => ValueReader | undefined {
  const made = new Map<string, ValueReader>();
  return (name) => {
    const kept = made.get(name);
    if (kept) return kept;
    const reader = make(name);
    if (reader) made.set(name, reader);
    return reader;
  };
}

const makeReaders = (contract: ContractJson): ContractReaders => ({
  input: keptByName((name) => {
    const rules = operationOf(contract, name)?.rules;
    return rules && openRules(rules.input);
  }),
  output: keptByName((name) => {
    const operation = operationOf(contract, name);
    return operation && readerOf(operation.rules?.output, operation.output);
  }),
  object: keptByName((type) => {
    const object = Object.hasOwn(contract.objects, type) ? contract.objects[type] : undefined;
    return object && readerOf(object.rules, object.schema);
  }),
});

/** Bundles of before rules were written down have the JSON Schema alone. */
function readerOf(rules: ValueRules | undefined, schema: JsonSchema): ValueReader {
  if (rules) return openRules(rules);
  const parsed = z.fromJSONSchema(schema);
  return {
    alters: false,
    read(value) {
      const result = parsed.safeParse(value, { error: expectedOf });
      return result.success ? { ok: true, value } : { ok: false, problems: problemsOf(result.error.issues, value) };
    },
  };
}

/**
 * What an input means by the contract: with its defaults, without fields that are dropped. Everybody who looks into an input
 * does it by this; the text that was sent stays what is hashed, stored and compared.
 */
export function meantInput(contract: ContractJson, operation: string, input: unknown): unknown {
  const reader = readersOf(contract).input(operation);
  if (!reader?.alters) return input;
  const read = reader.read(input);
  // Its keys are in the order of every other value.
  return read.ok ? inCanonicalOrder(read.value) : input;
}

/** What a schema makes of a value that an operation gave; one that does not fit is left for the acceptance test to refuse. */
export function meantValue(reader: ValueReader | undefined, value: unknown): unknown {
  if (!reader?.alters) return value;
  const read = reader.read(value);
  return read.ok ? read.value : value;
}

/** What is wrong with a value that is to be stored or sent: it must be exactly what its schema makes of it. */
export function valueProblem(reader: ValueReader | undefined, value: unknown): string | undefined {
  const read = reader?.read(value);
  if (!read) return "the contract has no schema for it";
  if (!read.ok) return problemSentence(read.problems);
  if (!reader?.alters || jsonEqual(read.value, value)) return undefined;
  return "it is not in the form that its schema produces: a default is missing, or it has a field or string that the schema would change";
}
