/**
 * Builds a change record from stored canonical JSON, in which keys are sorted whatever order the application wrote them
 * in. Replicas, acceptance test servers and the test kit all use it.
 */
import { type Draft, parseStored } from "@redoubt/shared";
import type { ContractJson } from "../contract/contract-json.ts";
import { objectContractOf } from "../contract/contract-json.ts";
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
  /** The JSON of {status, body}. */
  readonly reply: string;
}

type Parsed = { readonly ok: true; readonly value: unknown; readonly schema?: number } | { readonly ok: false };

function parse(bytes: string | null): Parsed {
  if (bytes === null) return { ok: true, value: null };
  try {
    return { ok: true, value: JSON.parse(bytes) };
  } catch {
    return { ok: false };
  }
}

/** Includes the stored schema version if it differs from the contract's. */
function parseObject(contract: ContractJson, object: string, bytes: string | null): Parsed {
  if (bytes === null) return { ok: true, value: null };
  const { schemaVersion, text } = parseStored(bytes);
  const parsed = parse(text);
  const isCurrent = schemaVersion === (objectContractOf(contract, object)?.version ?? schemaVersion);
  return !parsed.ok || isCurrent ? parsed : { ...parsed, schema: schemaVersion };
}

/** Undefined when the reply or the state is not valid JSON. */
export function recordOfStored(contract: ContractJson, stored: StoredRecord): AcceptanceRecord | undefined {
  const reply = parse(stored.reply);
  const input = parse(stored.input);
  if (!reply.ok || !input.ok || typeof reply.value !== "object" || reply.value === null) return undefined;
  const reads: RecordedRead[] = [];
  // Cache the parsed reads: most written objects were also read.
  const read = new Map<string, { readonly bytes: string | null; readonly value: Parsed }>();
  for (const { object, bytes } of stored.reads) {
    const value = parseObject(contract, object, bytes);
    read.set(object, { bytes, value });
    if (!value.ok) return undefined;
    reads.push(
      value.schema === undefined
        ? { object, value: value.value }
        : { object, value: value.value, schema: value.schema },
    );
  }
  const writes: RecordedWrite[] = [];
  for (const { object, before, after } of stored.writes) {
    const known = read.get(object);
    // An upgrade is the developer's code, and may change the value it is given.
    const isShared = known?.bytes === before && known.value.ok && known.value.schema === undefined;
    const earlier = isShared ? known.value : parseObject(contract, object, before);
    const later = parseObject(contract, object, after);
    if (!earlier.ok || !later.ok) return undefined;
    const write: Draft<RecordedWrite> = { object, before: earlier.value, after: later.value };
    if (earlier.schema !== undefined) write.beforeSchema = earlier.schema;
    if (later.schema !== undefined) write.afterSchema = later.schema;
    writes.push(write);
  }
  const { operation, applicationVersion, principal, now, accesses } = stored;
  const { status, body } = reply.value as { status?: unknown; body?: unknown };
  if (typeof status !== "number") return undefined;
  const record: Draft<AcceptanceRecord> = {
    operation,
    applicationVersion,
    input: input.value,
    principal,
    now,
    reads,
    writes,
    reply: { status, body },
  };
  if (stored.seed !== undefined) record.seed = stored.seed;
  if (accesses) record.accesses = accesses;
  return record;
}
