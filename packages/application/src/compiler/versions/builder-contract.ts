/** The contract under which a change of indexes runs: an application's own, with the two built-in operations added. */
import { INDEX_BUILD_OPERATION, INDEX_DROP_OPERATION, LIMITS } from "@redoubt/shared";
import { z } from "zod";
import { BATCH_OBJECT, conflictsName, conflictsPrefix } from "../../engine/constraints/build-batch.ts";
import { recordsOf } from "../../engine/indexes/stored-names.ts";
import type {
  AccessTemplate,
  ContractJson,
  ObjectContract,
  OperationContract,
} from "../../model/contract/contract-json.ts";
import { countsPrefix, holdersPrefix, recordsPrefix, treeName } from "../../model/names/names.ts";
import { type CompiledSchema, compileSchema } from "../schemas/compile-schema.ts";
import type { ChangedPart, IndexChange } from "./index-change.ts";

const DEADLINE_MS = 8_000;

/** Name prefixes. */
export interface BuildScope {
  /** The objects to index. */
  readonly scanned: readonly string[];
  /** The index objects that nothing needs once the version is active, and once the deployment has been given up. */
  readonly obsolete: readonly string[];
  readonly abandoned: readonly string[];
}

const prefixesOf = ({ kind, type, stored }: ChangedPart): string[] =>
  kind === "index" ? [treeName(type, stored), countsPrefix(type, stored)] : [holdersPrefix(type, stored)];

const recordsIn = (types: Iterable<ObjectContract>): string[] =>
  [...types].flatMap(({ type, recordedBuilds = {} }) =>
    Object.keys(recordedBuilds).map((build) => recordsPrefix(type, build)),
  );

export function buildScopeOf(
  stored: ReadonlyMap<string, ObjectContract>,
  { contract, built, dropped, madeLocal, checked }: IndexChange,
  build: number,
): BuildScope {
  // Replicas build a local index themselves. They only need the records of upgraded values.
  const needsObjects = ({ kind, type, stored: name }: ChangedPart): boolean => {
    const next = contract.objects[type] as ObjectContract;
    return kind !== "index" || !next.indexes?.[name]?.local || recordsOf(next, name) !== undefined;
  };
  const types = [...new Set([...built.filter(needsObjects).map(({ type }) => type), ...checked])];
  const own = types.flatMap((type) => [recordsPrefix(type, build), conflictsPrefix(build)]);
  const earlier = recordsIn(Object.keys(contract.objects).flatMap((type) => stored.get(type) ?? []));
  const kept = recordsIn(Object.values(contract.objects));
  const unneeded = [...own, ...earlier].filter((prefix) => !kept.includes(prefix));
  return {
    scanned: types.map((type) => `${type}/`),
    obsolete: [...new Set([...[...dropped, ...madeLocal].flatMap(prefixesOf), ...unneeded])],
    abandoned: [...new Set([...built.flatMap(prefixesOf), ...own])],
  };
}

function compiled(schema: z.ZodType): CompiledSchema {
  return compileSchema(schema, "input", (_field, message) => {
    throw new Error(message);
  }) as CompiledSchema;
}

function ownType(type: string): ObjectContract {
  const { json: schema, rules } = compiled(z.unknown());
  const title = "Step of an index build";
  return { type, title, version: 1, key: "{id}", correlation: "id", schema, rules, confidential: [], linked: true };
}

function ownOperation(name: string, title: string, field: string, access: AccessTemplate[]): OperationContract {
  const names = z.array(z.string().max(LIMITS.objectNameBytesMax)).max(LIMITS.objectsPerRequestMax);
  const [input, output] = [compiled(z.strictObject({ [field]: names })), compiled(z.unknown())];
  return {
    name,
    title,
    description: "",
    input: input.json,
    output: output.json,
    rules: { input: input.rules, output: output.rules },
    access: [{ object: BATCH_OBJECT, mode: "upsert", complete: true }, ...access],
    scoped: true,
    derived: true,
    readOnly: false,
    deadlineMs: DEADLINE_MS,
    onQuarantine: "reject",
    allow: [],
    route: null,
    home: null,
    refusals: {},
  };
}

/**
 * @param base has the indexes to build, if there are any
 * @param movesObjects objects are indexed in the linked object cluster while the active version writes them in others
 */
export function builderContract(
  base: ContractJson,
  { scanned, obsolete, abandoned }: BuildScope,
  build: number,
  movesObjects: boolean,
): ContractJson {
  const indexing = ownOperation(INDEX_BUILD_OPERATION, "Index objects for a deployment", "objects", [
    { object: conflictsName(build), mode: "read", complete: false, as: "conflicts" },
    ...scanned.map((prefix): AccessTemplate => ({ object: `${prefix}*`, mode: "read", complete: false, listed: true })),
  ]);
  const dropping = ownOperation(INDEX_DROP_OPERATION, "Delete unused index objects", "drop", []);
  return {
    ...base,
    indexBuild: build,
    objects: { ...base.objects, $build: ownType("$build"), $indexed: ownType("$indexed") },
    operations: {
      ...base.operations,
      [indexing.name]: { ...indexing, indexPrefixes: abandoned, ...(movesObjects && { spansClusters: true }) },
      [dropping.name]: { ...dropping, indexPrefixes: [...obsolete, ...abandoned] },
    },
  };
}
