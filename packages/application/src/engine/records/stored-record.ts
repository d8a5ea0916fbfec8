/**
 * Builds a change record from stored canonical JSON, in which keys are sorted whatever order the application wrote them
 * in. Replicas, acceptance test servers and the test kit all use it.
 */
import type { Draft } from "@redoubt/shared";
import { type ContractJson, objectContractOf, operationOf } from "../../model/contract/contract-json.ts";
import { parseObject, type ParseObject } from "./parsed-objects.ts";
import type { AcceptanceRecord, RecordedAccess, RecordedRead, RecordedWrite } from "./record.ts";

/** A change as JSON strings; null means that the object does not exist. */
export interface StoredRecord {
  readonly operation: string;
  readonly applicationVersion: string;
  readonly input: string;
  readonly principal: string;
  readonly now: number;
  readonly seed?: string;
  readonly reads: readonly { readonly object: string; readonly bytes: string | null }[];
  readonly writes: readonly { readonly object: string; readonly before: string | null; readonly after: string }[];
  readonly accesses?: readonly RecordedAccess[];
  /** See {@link AcceptanceRecord.isPast}. */
  readonly isPast?: boolean | undefined;
  /** The JSON of {status, body}. */
  readonly reply: string;
}

/** Undefined when the reply or the state is not valid JSON. `parse` is used for scoped operations. */
export function recordOfStored(
  contract: ContractJson,
  stored: StoredRecord,
  parse: ParseObject = parseObject,
): AcceptanceRecord | undefined {
  try {
    // Other operations mostly replace the few objects that they read, so caching those would not pay.
    return parseRecord(contract, stored, operationOf(contract, stored.operation)?.scoped ? parse : parseObject);
  } catch {
    return undefined;
  }
}

function parseRecord(contract: ContractJson, stored: StoredRecord, parse: ParseObject): AcceptanceRecord | undefined {
  /** Includes the stored schema version if it differs from the contract's. */
  const readOf = (object: string, bytes: string | null, parser = parse): RecordedRead => {
    if (bytes === null) return { object, value: null };
    const { value, schemaVersion } = parser(object, bytes);
    const isCurrent = schemaVersion === (objectContractOf(contract, object)?.version ?? schemaVersion);
    return isCurrent ? { object, value } : { object, value, schema: schemaVersion };
  };
  const reads = stored.reads.map(({ object, bytes }) => readOf(object, bytes));
  // Most written objects were also read.
  const positions = new Map(stored.writes.length > 0 ? reads.map(({ object }, at) => [object, at]) : []);
  const writes = stored.writes.map(({ object, before, after }): RecordedWrite => {
    const at = positions.get(object) ?? reads.length;
    const earlier = stored.reads[at]?.bytes === before ? (reads[at] as RecordedRead) : readOf(object, before);
    // Most new objects are not read again soon, and a cached one has to survive the young generation.
    const later = readOf(object, after, before === null ? parseObject : parse);
    const write: Draft<RecordedWrite> = { object, before: earlier.value, after: later.value };
    if (earlier.schema !== undefined) write.beforeSchema = earlier.schema;
    if (later.schema !== undefined) write.afterSchema = later.schema;
    return write;
  });
  const { operation, applicationVersion, principal, now, accesses } = stored;
  const { status, body } = (JSON.parse(stored.reply) ?? {}) as { status?: unknown; body?: unknown };
  if (typeof status !== "number") return undefined;
  const record: Draft<AcceptanceRecord> = {
    operation,
    applicationVersion,
    input: JSON.parse(stored.input) as unknown,
    principal,
    now,
    reads,
    writes,
    reply: { status, body },
  };
  if (stored.seed !== undefined) record.seed = stored.seed;
  if (accesses) record.accesses = accesses;
  if (stored.isPast) record.isPast = true;
  return record;
}
