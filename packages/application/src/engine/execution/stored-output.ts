/**
 * Converts an operation's result to the form that is sent and stored: parsed by its schemas, as canonical JSON, tagged
 * with the contract's schema version. Execution servers and the test kit both use it.
 */
import { canonicalJson, composeStored, FIRST_SCHEMA_VERSION, parseStored } from "@redoubt/shared";
import { type ContractJson, type ObjectContract, objectContractOf } from "../../model/contract/contract-json.ts";
import { withCarriedFields } from "../../model/schemas/carried-fields.ts";
import { normalizedValue, readersOf } from "../../model/schemas/contract-readers.ts";
import { knownValue } from "../../model/schemas/optional-fields.ts";
import { keepingAccountPart } from "../accounts/account-part.ts";
import type { OperationResult } from "../records/record.ts";

export interface StoredOutput {
  /** `body`: canonical JSON text. */
  readonly reply: { readonly status: number; readonly body: string };
  readonly reads: readonly string[];
  /** `value`: stored bytes. */
  readonly writes: readonly { readonly object: string; readonly value: string }[];
}

/** @param storedOf the bytes of an object before the request */
export function storedOutput(
  contract: ContractJson,
  operation: string,
  { reply, reads, writes }: OperationResult,
  storedOf: (object: string) => string | null | undefined,
): StoredOutput {
  const readers = readersOf(contract);
  const normalizedReply = (given: unknown): unknown => normalizedValue(readers.output(operation), given);
  const body = reply.status === 200 ? keepingAccountPart(contract, operation, reply.body, normalizedReply) : reply.body;
  return {
    reply: { status: reply.status, body: canonicalJson(body) },
    reads,
    writes: writes.map(({ object, value }) => {
      const type = objectContractOf(contract, object);
      const normalized = value === null ? null : normalizedValue(type && readers.object(type.type), value);
      const carried = type && carriedFrom(type, storedOf(object), normalized);
      const schemaVersion = carried?.schemaVersion ?? type?.version ?? FIRST_SCHEMA_VERSION;
      return { object, value: composeStored(schemaVersion, canonicalJson(carried?.value ?? normalized)) };
    }),
  };
}

function carriedFrom(type: ObjectContract, bytes: string | null | undefined, value: unknown) {
  if (!bytes) return undefined;
  const { schemaVersion, text } = parseStored(bytes);
  return withCarriedFields(type, { schemaVersion, value: JSON.parse(text) }, value);
}

/** The bytes that a write would have if its object were new. Any that are not JSON stay as they are. */
export function withoutCarriedFields(contract: ContractJson, object: string, bytes: string): string {
  try {
    const value = knownValue(contract, object, JSON.parse(parseStored(bytes).text));
    return composeStored(objectContractOf(contract, object)?.version ?? FIRST_SCHEMA_VERSION, canonicalJson(value));
  } catch {
    return bytes;
  }
}
