/**
 * The state of a test without a cluster. As in a cluster, it is stored as canonical JSON and parsed on every read, so
 * an acceptance test sees exactly what it will see on a replica, including key order.
 */
import { createHash } from "node:crypto";
import { canonicalJson, composeStored, FIRST_SCHEMA_VERSION, inCanonicalOrder } from "@redoubt/shared";
import { ConflictError, InvariantViolated, withConflict } from "../../authoring/conflict-errors.ts";
import { storedOutput, type StoredOutput } from "../../engine/execution/stored-output.ts";
import type { AcceptanceRecord, OperationResult } from "../../engine/records/record.ts";
import { recordOfStored } from "../../engine/records/stored-record.ts";
import { StoredData } from "../../engine/requests/stored-data.ts";
import { type ContractJson, objectContractOf } from "../../model/contract/contract-json.ts";
import { normalizedInput } from "../../model/schemas/contract-readers.ts";

export const sha256 = (text: string): string => createHash("sha256").update(text).digest("hex");

/** Bytes of a value in the contract's schema version; null for an object that does not exist. */
export const storedBytes = (contract: ContractJson, object: string, value: unknown): string | null =>
  value === null || value === undefined
    ? null
    : composeStored(objectContractOf(contract, object)?.version ?? FIRST_SCHEMA_VERSION, canonicalJson(value));

/** The input as a handler receives it. */
export const inputAsExecuted = (contract: ContractJson, operation: string, input: unknown): unknown =>
  inCanonicalOrder(normalizedInput(contract, operation, input));

/** Who asked for what, and when. */
export type RequestFacts = Omit<AcceptanceRecord, "reads" | "writes" | "reply">;

/** The index writes that an execution server adds at commit. Throws where the server would fail the request. */
export function indexWritesOf(
  contract: ContractJson,
  writes: StoredOutput["writes"],
  storedOf: (object: string) => string | null,
): Pick<StoredOutput, "reads" | "writes"> {
  const derived = new StoredData(contract).deriveIndexWrites(writes, storedOf);
  if (derived.kind !== "failed") return derived;
  const { failure, detail } = derived;
  if (failure?.kind !== "conflict") throw new Error(detail);
  const { conflict } = failure;
  throw withConflict(conflict.kind === "unique" ? new ConflictError(detail) : new InvariantViolated(detail), conflict);
}

/** The record that members build from a result. */
export function recordOfResult(
  contract: ContractJson,
  { operation, applicationVersion, input, principal, now, seed }: RequestFacts,
  result: OperationResult,
  storedOf: (object: string) => string | null,
): AcceptanceRecord {
  const own = storedOutput(contract, operation, result, storedOf);
  const index = indexWritesOf(contract, own.writes, storedOf);
  const { reply } = own;
  const reads = [...new Set([...own.reads, ...index.reads])];
  const writes = [...own.writes, ...index.writes];
  const record = recordOfStored(contract, {
    operation,
    applicationVersion,
    input: canonicalJson(input),
    principal,
    now,
    seed,
    reads: reads.map((object) => ({ object, bytes: storedOf(object) })),
    writes: writes.map(({ object, value }) => ({ object, before: storedOf(object), after: value })),
    reply: `{"body":${reply.body},"status":${reply.status}}`,
  });
  if (!record) throw new Error("a stored value in the test kit is not valid JSON");
  return record;
}
