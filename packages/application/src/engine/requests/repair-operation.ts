/**
 * The built-in operation that writes a part of a repair. Its input lists the exact values, so the ticket covers them. It
 * needs only the contract, and therefore works with every deployed version.
 */
import {
  canonicalJson,
  composeStored,
  fail,
  FIRST_SCHEMA_VERSION,
  isAbsent,
  LIMITS,
  ok,
  parseStored,
  type Result,
} from "@redoubt/shared";
import { z } from "zod";
import { type ContractJson, type ObjectContract, objectContractOf } from "../../model/contract/contract-json.ts";
import { readersOf, valueProblem } from "../../model/schemas/contract-readers.ts";
import { knownValue } from "../../model/schemas/optional-fields.ts";
import { nameHash } from "../../model/values/name-hash.ts";
import { maintainedPrefixesOf, NOTHING_LINKED, type Reach } from "../scope/plan.ts";

const writeSchema = z.strictObject({
  object: z.string().max(LIMITS.objectNameBytesMax),
  /** The digest of the value that is replaced; null if the object is absent. */
  before: z.string().nullable(),
  schema: z.int().min(FIRST_SCHEMA_VERSION).max(999_999),
  /** Null deletes the object. */
  value: z.unknown(),
});
const inputSchema = z.strictObject({
  repair: z.int(),
  writes: z.array(writeSchema).min(1).max(LIMITS.objectsPerRequestMax),
});

export type RepairWrite = z.output<typeof writeSchema>;
export type RepairInput = z.output<typeof inputSchema>;

export interface RepairOutput {
  /** `body`: canonical JSON text. */
  readonly reply: { readonly status: number; readonly body: string };
  /** Stored bytes, without the writes to indexes. */
  readonly writes: readonly { readonly object: string; readonly value: string }[];
}

const CONFLICT = 409;

function digestOf(bytes: string | null): string | null {
  if (bytes === null || isAbsent(bytes)) return null;
  const { schemaVersion, text } = parseStored(bytes);
  return nameHash(composeStored(schemaVersion, canonicalJson(JSON.parse(text))));
}

/** The entry that changes an object from these stored bytes to those. */
export function repairWriteOf(object: string, before: string | null, after: string | null): RepairWrite {
  const { schemaVersion: schema, text } = parseStored(after ?? "null");
  return { object, before: digestOf(before), schema, value: JSON.parse(text) };
}

/** The objects that the input names, and the indexes of their types. */
export function declareRepair(
  contract: ContractJson,
  input: unknown,
): Result<readonly (Reach | { readonly object: string; readonly mode: "write" })[], string> {
  const parsed = inputSchema.safeParse(input);
  if (!parsed.success) return fail("writes: a list of objects with their values expected");
  const objects = new Set(parsed.data.writes.map(({ object }) => object));
  if (objects.size < parsed.data.writes.length) return fail("writes: each object once expected");
  const indexed = new Set<ObjectContract>();
  for (const object of objects) {
    const type = objectContractOf(contract, object);
    if (!type) return fail(`writes: the contract has no type for ${object}`);
    indexed.add(type);
  }
  const indexes = [...indexed].flatMap(maintainedPrefixesOf);
  return ok([
    ...[...objects].map((object) => ({ object, mode: "write" as const })),
    ...(indexes.length > 0 ? [NOTHING_LINKED] : []),
    ...indexes.map((object): Reach => ({ object, mode: "write", prefix: "index" })),
  ]);
}

/**
 * Writes all values or none. An object that has its new value already is skipped, so a part can be sent again after a
 * crash. {@link declareRepair} has accepted the input.
 */
export function runRepair(
  contract: ContractJson,
  input: RepairInput,
  read: (object: string) => string | null,
): RepairOutput {
  const writes: { object: string; value: string }[] = [];
  for (const write of input.writes) {
    const { object, before, schema, value } = write;
    const bytes = composeStored(schema, canonicalJson(value));
    const current = digestOf(read(object));
    if (current === digestOf(bytes)) continue;
    const problem = current === before ? schemaProblem(contract, write) : "it has changed since the repair was planned";
    if (problem !== undefined) {
      const body = canonicalJson({ title: "The repair was refused", detail: `${object}: ${problem}` });
      return { reply: { status: CONFLICT, body }, writes: [] };
    }
    writes.push({ object, value: bytes });
  }
  return { reply: { status: 200, body: canonicalJson({ written: writes.length }) }, writes };
}

/** A value in another schema version is checked when it is read and upgraded. The problem does not quote the value. */
function schemaProblem(contract: ContractJson, { object, schema, value }: RepairWrite): string | undefined {
  const type = objectContractOf(contract, object);
  if (value === null || type?.version !== schema) return undefined;
  // A restored value may have an optional field of a version that was rolled back.
  const known = knownValue(contract, object, value);
  const isValid = valueProblem(readersOf(contract).object(type.type), known) === undefined;
  return isValid ? undefined : "its new value does not match the schema";
}
