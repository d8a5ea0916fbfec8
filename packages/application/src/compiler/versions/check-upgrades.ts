/**
 * Tries each upgrade function on sample objects, to find the indexed fields that it changes: a deployment indexes those again.
 * References and lookups see objects as they are stored, so an upgrade must leave their fields alone. Samples cannot prove that a function
 * is harmless, so `valueNow` also checks every real object.
 */
import { canonicalJson, fail, ok, type Result } from "@redoubt/shared";
import { differsIn, indexedFields } from "../../engine/indexes/index-entries.ts";
import { stepOf } from "../../engine/records/upgrades.ts";
import { type Path, pathsOf, planOf, setPathsOf, type Step } from "../../engine/scope/plan.ts";
import type { ContractJson, JsonSchema, ObjectContract } from "../../model/contract/contract-json.ts";
import { alternativesOf, fieldSchemas, itemsOf, requires, typesOf } from "../../model/contract/json-schema.ts";
import type { ContractProblem } from "../../model/contract/problems.ts";
import { valuesAt } from "../../model/names/paths.ts";
import type { PathStep } from "../../model/names/template.ts";
import { literalsOf } from "../../model/schemas/schema-path.ts";
import { attempt } from "../../model/values/attempt.ts";
import { lookupPathsInto } from "../definition/compile-lookups.ts";

/** Strings and numbers that are taken from an application's source. */
const WORDS_MAX = 3_000;
const RUNS_MAX = 300;
const DEPTH_MAX = 5;
const TEXTS = [
  " Mixed-Case_é 1 ",
  "",
  "Ada@Example.org",
  "2024-02-29",
  "2024-02-29T23:30:00+01:00",
  "long ".repeat(300),
];
const NUMBERS = [7, 0, -3, 1_234_567_890_123];

interface Samples {
  readonly texts: readonly string[];
  readonly numbers: readonly number[];
  /** The schema is that of the upgrade's argument, so its alternatives, listed values and bounds apply. */
  readonly isExact?: true;
}

/**
 * The contract with its `upgradedFields`.
 * @param source the application's code. Its literals are tried as values, because an upgrade may single one out.
 */
export function checkUpgrades(
  contract: ContractJson,
  upgrades: unknown,
  source: string,
): Result<ContractJson, readonly ContractProblem[]> {
  const problems: ContractProblem[] = [];
  const objects = { ...contract.objects };
  for (const type of Object.values(contract.objects)) {
    const upgradedFields = { ...type.upgradedFields };
    const references = referencesOf(contract, type, pathsOf);
    const lookups = [...lookupPathsInto(contract, type), ...referencesOf(contract, type, setPathsOf)];
    let movedReference: ObjectContract["movedReference"];
    for (let version = 2; version <= type.version; version++) {
      const step = stepOf(upgrades, type.type, version);
      if (!step || indexedFields(type).length + references.length + lookups.length === 0) continue;
      const samples = samplesIn(`${String(step)}\n${source}`);
      const { fields, reference } = findChanges(type, references, step, samples);
      const moved =
        (lookups.length > 0 ? findChanges(type, lookups, step, samples).reference : undefined) ??
        filledIn(type, [...references, ...lookups], step, samples);
      if (moved !== undefined) movedReference ??= { version, field: moved };
      if (fields.length > 0) upgradedFields[version] ??= fields;
      if (reference !== undefined)
        problems.push({
          where: `object ${type.type}`,
          field: "upgrades",
          message: `the upgrade to version ${version} changes "${reference}", which an access list reads from the stored object as a reference. Leave that field as it is, or declare a new object type and copy the objects into it`,
        });
    }
    if (Object.keys(upgradedFields).length > 0) objects[type.type] = { ...type, upgradedFields };
    if (movedReference) objects[type.type] = { ...type, ...objects[type.type], movedReference };
  }
  return problems.length > 0 ? fail(problems) : ok({ ...contract, objects });
}

/** Values in the shape of a schema, made of the literals in `source`. Patterns and lengths are ignored. */
export function sampleObjects(schema: JsonSchema, source: string): unknown[] {
  const samples: Samples = { ...samplesIn(source), isExact: true };
  const runs = Math.min(RUNS_MAX, samples.texts.length * samples.numbers.length);
  return Array.from({ length: 2 * runs }, (_, at) => {
    let fields = 0;
    return JSON.parse(JSON.stringify(sampleOf(schema, samples, () => (at >> 1) + (at % 2) * fields++, 0)));
  });
}

function samplesIn(source: string): Samples {
  const found = (pattern: RegExp): string[] =>
    [...new Set(Array.from(source.matchAll(pattern), (match) => match.at(-1) ?? ""))].slice(0, WORDS_MAX);
  const numbers = found(/\b\d[\d_]*(?:\.\d+)?/g).map((text) => Number(text.replaceAll("_", "")));
  return {
    texts: [...TEXTS, ...found(/(["'`])(.{1,200}?)\1/g), ...found(/[\p{L}_][\p{L}\d_]{0,63}/gu)],
    numbers: [...NUMBERS, ...numbers.flatMap((number) => [number, -number])],
  };
}

/** Those of the paths in access lists that lead into objects of this type. */
function referencesOf(contract: ContractJson, type: ObjectContract, pathsIn: (step: Step) => Path[]): Path[] {
  return Object.values(contract.operations).flatMap((operation) => {
    const steps = operation.scoped ? planOf(contract, operation).steps : [];
    const results = steps.filter((step) => step.type === type && !step.entry.distinct).map(({ entry }) => entry.as);
    return steps.flatMap(pathsIn).flatMap(([root, ...path]) => (results.includes(root?.name) ? [path] : []));
  });
}

/** A reference that the step takes from a field of an older schema if it is missing, as `{ org: old.tenant, ...old }` does. */
function filledIn(
  type: ObjectContract,
  references: readonly Path[],
  step: (value: unknown) => unknown,
  samples: Samples,
): string | undefined {
  const upgraded = ([root]: Path, removed: unknown): unknown => {
    const { [root?.name ?? ""]: _, ...rest } = JSON.parse(JSON.stringify(sampleOf(type.schema, samples, () => 0, 0)));
    const get = (older: object, key: string | symbol) => (key === root?.name ? undefined : Reflect.get(older, key));
    return upgradedBy(step, new Proxy(withRemovedFields(rest, removed) as object, { get }));
  };
  const path = references.find((each) => changesReference(each, upgraded(each, undefined), upgraded(each, ANYTHING)));
  return path?.map(({ name }) => name).join(".");
}

function findChanges(
  type: ObjectContract,
  references: readonly (readonly PathStep[])[],
  step: (value: unknown) => unknown,
  samples: Samples,
): { readonly fields: string[]; readonly reference?: string } {
  const indexed = indexedFields(type);
  const unchanged = new Set(indexed);
  for (let run = 0; run < Math.max(samples.texts.length, samples.numbers.length); run++)
    for (const stride of [0, 1]) {
      let fields = 0;
      const before = sampleOf(type.schema, samples, () => run + stride * fields++, 0);
      for (const removed of [undefined, ANYTHING, samples.texts[run]]) {
        const after = upgradedBy(step, withRemovedFields(JSON.parse(JSON.stringify(before)), removed));
        if (after === undefined) continue;
        const reference = references.find((path) => changesReference(path, before, after));
        if (reference) return { fields: [], reference: reference.map(({ name }) => name).join(".") };
        for (const field of unchanged) if (differsIn(field, before, after)) unchanged.delete(field);
      }
    }
  return { fields: indexed.filter((field) => !unchanged.has(field)) };
}

/** A new reference that the upgrade leaves empty matches nothing, as it does in a stored object. */
function changesReference(path: readonly PathStep[], before: unknown, after: unknown): boolean {
  const [old, now] = [before, after].map((value) => (valuesAt(value, path) ?? []).filter((each) => each !== null));
  return now?.length !== 0 && canonicalJson(old) !== canonicalJson(now);
}

/** Undefined when the sample is nothing that the function could have been given. */
const upgradedBy = (step: (value: unknown) => unknown, sample: unknown): unknown =>
  attempt(() => JSON.parse(JSON.stringify(step(sample))));

/** Where only the newest schema is known, strings and numbers ignore its constraints. */
function sampleOf(given: JsonSchema, samples: Samples, next: () => number, depth: number): unknown {
  const turn = next();
  const pick = <Value>(values: readonly Value[]): Value | undefined => values[turn % values.length];
  const schema = (samples.isExact && pick(alternativesOf(given))) || given;
  const types = typesOf(schema);
  const items = itemsOf(schema);
  const object = alternativesOf(schema).find(({ type }) => type === "object");
  if (depth > DEPTH_MAX) return null;
  const exact = samples.isExact && exactSamples(schema, samples, (inner) => sampleOf(inner, samples, next, depth + 1));
  if (exact) return exact[Math.floor(turn / alternativesOf(given).length) % exact.length] ?? null;
  if (items) return [sampleOf(items, samples, next, depth + 1)];
  if (object)
    return Object.fromEntries(
      [...fieldSchemas(object)].map(([name, field]) => {
        const value = sampleOf(field, samples, next, depth + 1);
        if (turn !== 1) return [name, value];
        // One sample leaves everything empty that may be.
        const isRequired = requires(object, name);
        return [name, typesOf(field).has("null") ? null : isRequired || "default" in field ? value : undefined];
      }),
    );
  if (types.has("string")) return pick(samples.texts);
  if (types.has("number")) return pick([0.125, ...samples.numbers]);
  return types.has("integer") ? pick(samples.numbers.filter(Number.isInteger)) : pick([true, false]);
}

/** Undefined where the schema says no more than its type. */
function exactSamples(
  schema: JsonSchema,
  { numbers }: Samples,
  of: (inner: JsonSchema) => unknown,
): unknown[] | undefined {
  const { type, prefixItems, properties, additionalProperties: values, minimum, maximum } = schema;
  const literals = type === "null" ? [null] : literalsOf(schema);
  if (literals) return literals;
  if (Array.isArray(prefixItems)) return [prefixItems.map(of)];
  if (!properties && typeof values === "object") return [{ key: of(values as JsonSchema) }];
  if (type !== "integer" && type !== "number") return undefined;
  const typed = type === "integer" ? numbers.filter(Number.isInteger) : [0.125, ...numbers];
  return typed.map((each) => Math.min(Number(maximum ?? Infinity), Math.max(Number(minimum ?? each), each)));
}

/** Survives whatever a function does with a field whose type is not known. */
const ANYTHING: unknown = new Proxy(() => undefined, {
  get(_target, key) {
    if (key === Symbol.iterator) return () => [ANYTHING].values();
    return key === Symbol.toPrimitive || key === "toJSON" ? () => "1" : ANYTHING;
  },
  apply: () => ANYTHING,
});

/** Fields that only an older schema had read as `removed`. */
function withRemovedFields(value: unknown, removed: unknown): unknown {
  if (removed === undefined || typeof value !== "object" || value === null || Array.isArray(value)) return value;
  const fields = Object.entries(value).map(([name, field]) => [name, withRemovedFields(field, removed)]);
  return new Proxy(Object.fromEntries(fields), {
    get: (target, key) =>
      typeof key === "symbol" || key === "toJSON" || key in target ? Reflect.get(target, key) : removed,
  });
}
