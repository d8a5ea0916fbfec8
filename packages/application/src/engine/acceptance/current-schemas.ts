/** Upgrades every value of a change record to the current schema, using the acceptance tests' own upgrade functions. */
import type { CheckFailure } from "../../authoring/define-acceptance.ts";
import { type ContractJson, objectContractOf } from "../../model/contract/contract-json.ts";
import { withCarriedFields } from "../../model/schemas/carried-fields.ts";
import { knownValue } from "../../model/schemas/optional-fields.ts";
import { jsonEqual } from "../../model/values/json-values.ts";
import type { AcceptanceApplication } from "../records/application.ts";
import type { AcceptanceRecord, RecordedRead, RecordedWrite } from "../records/record.ts";
import { valueNow } from "../records/upgrades.ts";
import type { TestedChange } from "./tested-change.ts";

/** New versions must be written in this application version's schema, and keep the fields that it does not know. */
export function checkSchemaVersions({ contract, stored: record }: TestedChange): CheckFailure | undefined {
  if (record.isPast) return undefined;
  for (const write of record.writes) {
    const { object, after } = write;
    const type = objectContractOf(contract, object);
    if (!type) continue;
    const carried = carriedBy(contract, write);
    const [expected, actual] = [carried?.schemaVersion ?? type.version, write.afterSchema ?? type.version];
    if (actual !== expected)
      return { check: "object-schema", detail: `${object} is written in schema ${actual}, not ${expected}` };
    if (carried && !jsonEqual(carried.value, after))
      return { check: "object-schema", detail: `${object} does not keep the fields of a later version as they were` };
  }
  return undefined;
}

function carriedBy(contract: ContractJson, { object, before, beforeSchema, after }: RecordedWrite) {
  const type = objectContractOf(contract, object);
  if (!type || knownValue(contract, object, before) === before) return undefined;
  const stored = { schemaVersion: beforeSchema ?? type.version, value: before };
  return withCarriedFields(type, stored, knownValue(contract, object, after));
}

/** Throws when an upgrade is missing or throws. */
export function inCurrentSchemas(
  { contract, upgrades }: AcceptanceApplication,
  record: AcceptanceRecord,
): AcceptanceRecord {
  const now = (object: string, value: unknown, schemaVersion: number | undefined): unknown =>
    knownValue(
      contract,
      object,
      schemaVersion === undefined ? value : valueNow(contract, upgrades, object, { schemaVersion, value }),
    );
  const hasUnknown = (object: string, value: unknown): boolean => knownValue(contract, object, value) !== value;
  const isOld = ({ object, value, schema }: RecordedRead): boolean => schema !== undefined || hasUnknown(object, value);
  const hasOld = ({ object, before, beforeSchema, afterSchema }: RecordedWrite): boolean =>
    (beforeSchema ?? afterSchema) !== undefined || hasUnknown(object, before);
  if (!record.isPast && !record.reads.some(isOld) && !record.writes.some(hasOld)) return record;
  return {
    ...record,
    reads: record.reads.map(({ object, value, schema }) => ({ object, value: now(object, value, schema) })),
    writes: record.writes.map((write) => {
      const { object, before, beforeSchema, after, afterSchema } = write;
      // In any other write, an unknown field fails the schema.
      const hidesUnknown = record.isPast || carriedBy(contract, write) !== undefined;
      return {
        object,
        before: now(object, before, beforeSchema),
        after: hidesUnknown ? now(object, after, afterSchema) : after,
      };
    }),
  };
}
