/** Parses each stored version once per process. Callers share the values and must not change them. */
import {
  type AcceptanceRecord,
  type ContractJson,
  ParsedObjects,
  recordOfStored,
  type StoredRecord,
} from "@redoubt/application/internal";
import { LARGE_INPUT_LENGTH, parseInput } from "./parsed-inputs.ts";

/** The main thread's cache, for all application versions. */
export const PARSED_OBJECTS: ParsedObjects = new ParsedObjects();

/** Undefined if the change is not JSON. A large input has usually been parsed already, when the change was examined. */
export function parsedRecordOf(contract: ContractJson, stored: StoredRecord): AcceptanceRecord | undefined {
  if (stored.input.length < LARGE_INPUT_LENGTH) return recordOfStored(contract, stored, PARSED_OBJECTS.parse);
  const input = parseInput(stored.input);
  if (input === undefined) return undefined;
  const record = recordOfStored(contract, { ...stored, input: "null" }, PARSED_OBJECTS.parse);
  return record && { ...record, input };
}
