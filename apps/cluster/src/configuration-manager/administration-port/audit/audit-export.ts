/** Entries of the audit log as a table for spreadsheets. Pure. */
import type { AuditEntry } from "../../administration/index.ts";

const columns = [
  ...["number", "at", "actor", "role", "via", "action", "subject", "reason", "detail", "previousHash", "hash"],
  "summary",
  "outcome",
  "error",
] as readonly (keyof AuditEntry)[];

/** A cell that begins so is run by spreadsheets, quoted or not (also in the wide forms of East Asian scripts). */
const startsFormula = /^\s*[=+\-@\t\r＝＋－＠]/;

function cellOf(value: string | number | null): string {
  if (typeof value === "number") return String(value);
  const text = value ?? "";
  return `"${startsFormula.test(text) ? "'" : ""}${text.replaceAll('"', '""')}"`;
}

/** RFC 4180, with a first line of names. Text that a spreadsheet would run has an apostrophe before it. */
export const csvOf = (entries: readonly AuditEntry[]): string =>
  [columns.join(","), ...entries.map((entry) => columns.map((column) => cellOf(entry[column])).join(","))]
    .map((line) => `${line}\r\n`)
    .join("");
