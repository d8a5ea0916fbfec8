/**
 * Generates valid requests that target existing objects, so that most of them have an effect; random customer numbers
 * would always be refused. Some keep a key or a filter as it was generated.
 */
import * as fc from "fast-check";
import { inputProblems } from "../../engine/accounts/input-problems.ts";
import { fieldValue } from "../../engine/indexes/index-entries.ts";
import {
  type AccessTemplate,
  type ContractJson,
  type JsonSchema,
  type OperationContract,
  operationOf,
} from "../../model/contract/contract-json.ts";
import { publicUrlFields } from "../../model/contract/http-contract.ts";
import { isReserved, typeOfObject } from "../../model/names/names.ts";
import { namesNoObject } from "./admission.ts";
import { arbitraryOf, type ArbitraryOptions } from "./arbitraries.ts";
import { sample } from "./sample.ts";
import { withLeaf } from "./leaves.ts";

export interface RequestsOptions extends ArbitraryOptions {
  /** The objects that requests aim at, such as a `TestKit`. Default: those of `genesis`. */
  readonly state?: { objects(): readonly string[]; value(object: string): unknown };
  /** Restricts the targets to these objects. Fewer objects interact more often. */
  readonly objects?: readonly string[];
  /** Ids of the end users who call. Default: those that an object is named after through `{$user}`, else two invented ones. */
  readonly users?: readonly string[];
  /** Default: all of the application's own. */
  readonly operations?: readonly string[];
}

/** `kit.run(operation, input, { user })` runs it. */
export interface GeneratedRequest {
  readonly operation: string;
  readonly input: unknown;
  /** Absent when no end user calls. */
  readonly user?: string;
}

/** One place of the input that is part of an object's name, or a filter. */
interface KeyPlace {
  /** Field names; `[]` at the end of one: every item. */
  readonly steps: readonly string[];
  readonly part: number;
}

/** The values that some places of the input may get together. Undefined: as they were generated. */
interface KeyChoice {
  readonly places: readonly KeyPlace[];
  readonly keys: readonly (readonly unknown[] | undefined)[];
}

interface Existing {
  /** A few objects of one type. */
  of(type: string): readonly string[];
  value(object: string): unknown;
}

/** The number of objects targeted by default. */
const OBJECTS_MAX = 6;
const INVENTED_USERS = ["user-1", "user-2"];

/** Inputs of an operation. Throws for an operation that is not in the contract. */
export function inputsOf(
  contract: ContractJson,
  operation: string,
  options: RequestsOptions = {},
): fc.Arbitrary<unknown> {
  const found = operationOf(contract, operation);
  if (!found) throw new Error(`the contract has no operation "${operation}"`);
  const existing = existingOf(contract, options);
  const choices = found.access.flatMap((entry) => choicesOf(entry, existing)).filter(({ keys }) => keys.length > 0);
  const pick = fc.oneof({ weight: 1, arbitrary: fc.constant(undefined) }, { weight: 7, arbitrary: fc.nat() });
  const picks = fc.array(pick, {
    minLength: choices.length * OBJECTS_MAX,
    maxLength: choices.length * OBJECTS_MAX,
  });
  // A client cannot invent a cursor, and the regulator fills in the public URL.
  const cursors = found.access.flatMap(({ query }) => placeOf(query?.after, 0)).map(({ steps }) => steps);
  const omitted = [...cursors, ...publicUrlFields(found.input).map((name) => [name])];
  const isValid = (input: unknown): boolean => inputProblems(contract, operation, input).length === 0;
  const inputs = fc.tuple(arbitraryOf(found.input, options), picks).map(([generated, drawn]) => {
    const input = omitted.reduce((value, path) => withLeaf(value, path, undefined), generated);
    return [withKeys(found, input, choices, drawn), input].find(isValid) ?? generated;
  });
  if (found.access.some(({ object }) => !object.includes("[]"))) return inputs;
  const namesObjects = (input: unknown): boolean => !namesNoObject(contract, operation, input);
  // A filter that nothing passes would never end.
  return sample(inputs, 1, 50).some(namesObjects) ? inputs.filter(namesObjects) : inputs;
}

/** An operation of the contract with an input for it, and the end user who calls it where the operation admits users. */
export function requestsOf(contract: ContractJson, options: RequestsOptions = {}): fc.Arbitrary<GeneratedRequest> {
  const names = options.operations ?? Object.keys(contract.operations).filter((name) => !isReserved(name));
  const users = options.users ?? usersOf(contract, existingOf(contract, options));
  return fc.oneof(
    ...names.map((operation) => {
      const requests = inputsOf(contract, operation, options).map((input) => ({ operation, input }));
      const allow = contract.users && users.length > 0 ? (operationOf(contract, operation)?.allow ?? []) : [];
      const byUsers = (): fc.Arbitrary<GeneratedRequest> =>
        fc.tuple(requests, fc.constantFrom(...users)).map(([request, user]) => ({ ...request, user }));
      if (allow.includes("anonymous")) return fc.oneof(requests, byUsers());
      return allow.includes("user") ? byUsers() : requests;
    }),
  );
}

function existingOf({ genesis }: ContractJson, { state, objects }: RequestsOptions): Existing {
  const names = objects ?? state?.objects() ?? genesis.map(({ object }) => object);
  return {
    of: (type) => names.filter((object) => object.startsWith(`${type}/`)).slice(0, OBJECTS_MAX),
    value: (object) => (state ? state.value(object) : genesis.find((each) => each.object === object)?.value),
  };
}

function usersOf({ operations }: ContractJson, existing: Existing): readonly string[] {
  const templates = new Set(Object.values(operations).flatMap(({ access }) => access.map(({ object }) => object)));
  const users = [...templates].flatMap((template) => {
    const at = template.split("/").indexOf("{$user}");
    return at < 0 ? [] : existing.of(typeOfObject(template)).flatMap((object) => object.split("/")[at] ?? []);
  });
  return users.length > 0 ? [...new Set(users)] : INVENTED_USERS;
}

/** Paths into the ticket or an earlier result are not input fields, so nothing is set there. */
function placeOf(expression: unknown, part: number): KeyPlace[] {
  const path = typeof expression === "string" ? /^\{([^{}$]+)\}$/.exec(expression)?.[1] : undefined;
  return path === undefined ? [] : [{ steps: path.split("."), part }];
}

function choicesOf({ object: template, find, query }: AccessTemplate, existing: Existing): KeyChoice[] {
  const [type = "", ...parts] = template.split("/");
  const objects = existing.of(type);
  const where = (find ?? query)?.where;
  if (!where) {
    const places = parts.flatMap(placeOf);
    return places.length === 0
      ? []
      : [{ places, keys: objects.map((object) => object.split("/").slice(1).map(unescaped)) }];
  }
  const rows = objects.map((object, at) =>
    Object.keys(where).map((field) => {
      const value = fieldValue(existing.value(object), field);
      return Array.isArray(value) ? value[at % value.length] : value;
    }),
  );
  // A lookup may also be the check that a value is still free.
  const free = find ? rows.slice(rows.length / 2).map(() => undefined) : [];
  return [
    { places: Object.values(where).flatMap(placeOf), keys: [...rows, ...free] },
    { places: placeOf(query?.limit, 0), keys: [[1], [2], [3], [10]] },
    { places: placeOf(query?.offset, 0), keys: [[0], [0], [0], [1], [2]] },
  ].filter(({ places }) => places.length > 0);
}

/** A hashed key cannot be converted back to its original string. */
function unescaped(key: string): string | undefined {
  return key.startsWith("%%") ? undefined : decodeURIComponent(key);
}

function withKeys(
  operation: OperationContract,
  input: unknown,
  choices: readonly KeyChoice[],
  drawn: readonly (number | undefined)[],
): unknown {
  const copy = structuredClone(input);
  let at = 0;
  for (const { places, keys } of choices) {
    const draw = (): readonly unknown[] | undefined => {
      const index = drawn[at++ % drawn.length];
      return index === undefined ? undefined : keys[index % keys.length];
    };
    const hasItems = places.some(({ steps }) => steps.some((step) => step.endsWith("[]")));
    const one = hasItems ? undefined : draw();
    for (const { steps, part } of places) setKey(copy, steps, operation.input, () => (hasItems ? draw() : one)?.[part]);
  }
  return copy;
}

function setKey(value: unknown, steps: readonly string[], schema: JsonSchema, next: () => unknown): void {
  const [step = "", ...rest] = steps;
  const each = step.endsWith("[]");
  const name = each ? step.slice(0, -2) : step;
  if (typeof value !== "object" || value === null || !Object.hasOwn(value, name)) return;
  const holder = value as Record<string, unknown>;
  const field = fieldSchema(schema, name);
  if (each && Array.isArray(holder[name])) {
    const items = fieldSchema(field, "items", field);
    for (const [index, item] of (holder[name] as unknown[]).entries())
      if (rest.length > 0) setKey(item, rest, items, next);
      else (holder[name] as unknown[])[index] = keyValue(items, next()) ?? item;
  } else if (rest.length > 0) setKey(holder[name], rest, field, next);
  else holder[name] = keyValue(field, next()) ?? holder[name];
}

function fieldSchema(schema: JsonSchema, name: string, fields: unknown = schema.properties): JsonSchema {
  const found = typeof fields === "object" && fields !== null && (fields as Record<string, unknown>)[name];
  return typeof found === "object" && found !== null ? (found as JsonSchema) : {};
}

const keyValue = (schema: JsonSchema, key: unknown): unknown =>
  typeof key === "string" && schema.type === "integer" ? Number(key) : key;
