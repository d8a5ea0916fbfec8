/**
 * Conflicts as text. Execution servers report one in this form where testers cannot verify it: in a dry run, or if its evidence does not fit into an entry.
 */
import { type Conflict, duplicateReport, type Failure, invariantReport, isDuplicate } from "@redoubt/shared";
import type { CheckFailure } from "../../authoring/define-acceptance.ts";
import type { ContractJson } from "../../model/contract/contract-json.ts";
import { uniqueEntriesOf, type UniqueEntry } from "../../model/contract/unique-entries.ts";
import { invariantsOf, keyConflict } from "./constraints.ts";

/** @param message of the error that found it */
export const conflictFailure = (conflict: Conflict, message: string): Failure => ({
  kind: "conflict",
  conflict,
  detail: isDuplicate(conflict) ? duplicateReport(message) : message,
});

export const policyFailure = ({ check, detail }: CheckFailure): Failure => ({ kind: "bug", check, detail });

export const takenValueMessage = (type: string, { fields, name }: UniqueEntry): string =>
  `has the same ${fields.join(" and ")} as another ${type}${name === fields.join("+") ? "" : ` (${name})`}`;

/** The rule of this contract that a report names. No other part of an execution server's text may reach a client. */
export function reportedConflict({ objects }: ContractJson, report: string): Conflict | undefined {
  for (const type of Object.values(objects)) {
    const objectType = type.type;
    const invariant = invariantsOf(type).find(({ name }) => report.includes(invariantReport(name, `${objectType}/`)));
    if (invariant) return invariant;
    if (!report.includes(duplicateReport(`${objectType}/`))) continue;
    const unique = uniqueEntriesOf(type).find((entry) => report.endsWith(takenValueMessage(objectType, entry)));
    return unique ? { kind: "unique", objectType, name: unique.name } : keyConflict(objectType);
  }
  return undefined;
}
