/**
 * One step of an index build. Its handler writes a single object, the batch, which holds the indexed values of some objects as
 * the new version reads them, or the names of index objects to delete. Testers compute the batch again with their own
 * upgrades. Everything else that the step writes is derived from it, like any index write (batch-writes.ts).
 */
import { type ContractJson, type ObjectContract, objectContractOf } from "../../model/contract/contract-json.ts";
import type { Predicates } from "../../model/contract/invariant-contract.ts";
import { jsonBytes } from "../../model/contract/outbox.ts";
import { fieldValue, scalarOf } from "../indexes/index-entries.ts";
import { entriesOf } from "../indexes/object-entries.ts";
import {
  buildOf,
  holderOf,
  type IndexPart,
  type IndexRecord,
  partsOf,
  uniqueEntryOf,
} from "../indexes/stored-names.ts";
import { violatedBy } from "./check-values.ts";

export const BATCH_OBJECT = "$build/batch";

export const conflictsPrefix = (build: number): string => `$indexed/conflicts/${build}/`;

export const conflictsName = (build: number): string => `${conflictsPrefix(build)}all`;

/** The record is null for an object that does not exist, or is only checked. */
export type BatchRow = readonly [object: string, record: IndexRecord | null];

export interface Batch {
  /** Equals the version number of the batch object, by which the manager finds this step in a master's database. */
  readonly serial: number;
  readonly rows: readonly BatchRow[];
  readonly drop: readonly string[];
  /** By object: the invariant that its value violates. */
  readonly violations?: Readonly<Record<string, string>>;
}

export interface BatchInput {
  readonly objects?: readonly string[];
  readonly drop?: readonly string[];
}

/** What one batch may hold, well within the limits of an object and of a change. */
const BYTES_MAX = 200_000;
const INDEX_OBJECTS_MAX = 1_500;

/** The indexes and unique entries of a type that this contract's build fills. */
export const partsBeingBuilt = ({ indexBuild }: ContractJson, type: ObjectContract): IndexPart[] =>
  partsOf(type).filter(({ stored }) => buildOf(stored) === indexBuild);

/** Takes as many of the objects as fit. `read` gives values in the current schema. */
export function nextBatch(
  contract: ContractJson,
  { objects = [], drop = [] }: BatchInput,
  read: (object: string) => unknown,
  predicates?: Predicates,
): Batch {
  const violations: Record<string, string> = {};
  const rows: BatchRow[] = [];
  let [bytes, indexObjects] = [0, 0];
  for (const object of objects) {
    const type = objectContractOf(contract, object);
    if (!type) throw new Error(`${object} is of no type of the contract`);
    const parts = partsBeingBuilt(contract, type);
    const value = read(object);
    const row: BatchRow = [object, value === null || parts.length === 0 ? null : recordOf(type, parts, value)];
    const violated =
      type.checkedAt === contract.indexBuild ? violatedBy({ contract, predicates }, object, value) : undefined;
    bytes += jsonBytes(violated ? [row, object, violated] : row);
    indexObjects += parts.reduce((sum, part) => sum + costOf(type, part, value), 1);
    // Two objects with the same unique value must fit into one batch.
    if (rows.length >= 2 && (bytes > BYTES_MAX || indexObjects > INDEX_OBJECTS_MAX)) break;
    rows.push(row);
    if (violated) violations[object] = violated;
  }
  return {
    serial: ((read(BATCH_OBJECT) as Batch | null)?.serial ?? 0) + 1,
    rows,
    drop,
    ...(Object.keys(violations).length > 0 && { violations }),
  };
}

/** An entry takes a leaf, perhaps its parent, and a count. */
function costOf({ indexes }: ObjectContract, { kind, stored }: IndexPart, value: unknown): number {
  const index = kind === "index" ? indexes?.[stored] : undefined;
  return index ? 3 * entriesOf(index, "", value).length : 2;
}

function recordOf(type: ObjectContract, parts: readonly IndexPart[], value: unknown): IndexRecord {
  const holders = parts.flatMap((part) => {
    const entry = uniqueEntryOf(type, part);
    const holder = entry && holderOf(type, entry, value);
    return holder === undefined ? [] : [[part.stored, holder]];
  });
  const paths = parts.flatMap(({ kind, fields }) => (kind === "index" ? fields.map((field) => field.split(".")) : []));
  return { values: reducedTo(paths, value), holders: Object.fromEntries(holders) };
}

function reducedTo(paths: readonly (readonly string[])[], value: unknown): Record<string, unknown> {
  const fields = paths.map(([name = "", ...rest]) => {
    const field = fieldValue(value, name);
    if (rest.length === 0) return [name, Array.isArray(field) ? field.map(scalarOf) : scalarOf(field)];
    const below = paths.filter(([first]) => first === name).map((path) => path.slice(1));
    return [name, reducedTo(below, field)];
  });
  return Object.fromEntries(fields);
}
