/** Every role sees why a test failed, so the reason must not quote a sensitive or confidential value. */
import { failureIn, isNestedWithin, LIMITS, splitMismatch } from "@redoubt/shared";
import type { CheckFailure } from "../../authoring/define-acceptance.ts";
import type { ContractJson } from "../../model/contract/contract-json.ts";
import { fieldSchemas, typesOf } from "../../model/contract/json-schema.ts";
import type { AcceptanceRecord } from "../records/record.ts";
import { recordOfStored, type StoredRecord } from "../records/stored-record.ts";
import { maskText } from "./mask-text.ts";
import { MASK, maskedNames } from "./masked-fields.ts";

/** Their details name fields and quote no values, and other servers parse them. */
const WITHOUT_VALUES: ReadonlySet<string> = new Set([
  "results-in",
  "only-changes",
  "unchanged",
  "reply-derived",
  "emits",
  "invariant",
]);
const SUMS = /^the sum over (\S+) objects must be -?\d+, not -?\d+$/;

/** The sum over a few objects nearly is their value. */
function hasSensitiveAmounts({ objects }: ContractJson, type: string): boolean {
  const { schema = {}, sensitive = [] } = objects[type] ?? {};
  return sensitive.some((field) => !typesOf(fieldSchemas(schema).get(field) ?? {}).has("string"));
}

/** An appended mismatch stays, because the manager masks it for each reader. */
export const maskedDetail = (contract: ContractJson, stored: StoredRecord, failure: CheckFailure): string =>
  maskedFailure(contract, failure, () => recordOfStored(contract, withWanted(stored)));

/** The writes that a handler wanted may have failed the test, too. */
function withWanted(stored: StoredRecord): StoredRecord {
  const given = failureIn(stored.reply)?.wanted?.writes ?? [];
  const wanted = given.filter(({ value }) => isNestedWithin(value, LIMITS.valueDepthMax));
  const writes = [...stored.writes, ...wanted.map(({ object, value }) => ({ object, before: null, after: value }))];
  return { ...stored, writes, reply: '{"status":200}' };
}

export function maskedFailure(
  contract: ContractJson,
  failure: CheckFailure,
  recordOf: () => AcceptanceRecord | undefined,
): string {
  if (WITHOUT_VALUES.has(failure.check) || maskedNames([contract]).size === 0) return failure.detail;
  const [, summed] = SUMS.exec(failure.detail) ?? [];
  if (summed !== undefined)
    return hasSensitiveAmounts(contract, summed) ? failure.detail.replace(/ -?\d+/g, ` ${MASK}`) : failure.detail;
  const { input, reads = [], writes = [] } = recordOf() ?? {};
  const objects = [
    ...reads.map(({ object, value }) => [object, value] as const),
    ...writes.map(({ object, before, after }) => [object, [before, after]] as const),
  ];
  const split = splitMismatch(failure.detail);
  const { detail } = split.mismatch ? split : failure;
  return maskText(detail, contract, input, objects) + failure.detail.slice(detail.length);
}
