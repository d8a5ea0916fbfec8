/** Upgrades every value of a change record to the current schema, using the acceptance tests' own upgrade functions. */
import { objectContractOf } from "../contract/contract-json.ts";
import { knownValue } from "../contract/schema/optional-fields.ts";
import { valueNow } from "../contract/upgrades.ts";
import type { CheckFailure } from "./define-acceptance.ts";
import type { AcceptanceApplication } from "./prepare-acceptance.ts";
import type { AcceptanceRecord, RecordedRead, RecordedWrite } from "./record.ts";

/** New versions must be written in this application version's schema, or readers would misinterpret them. */
export function schemaFailure({ contract }: AcceptanceApplication, record: AcceptanceRecord): CheckFailure | undefined {
  if (record.isPast) return undefined;
  for (const { object, afterSchema } of record.writes) {
    const expected = objectContractOf(contract, object)?.version;
    if (afterSchema !== undefined && expected !== undefined && afterSchema !== expected)
      return { check: "object-schema", detail: `${object} is written in schema ${afterSchema}, not ${expected}` };
  }
  return undefined;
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
    writes: record.writes.map(({ object, before, beforeSchema, after, afterSchema }) => ({
      object,
      before: now(object, before, beforeSchema),
      after: record.isPast ? now(object, after, afterSchema) : after,
    })),
  };
}
