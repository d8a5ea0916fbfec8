/** Formats audit entries as CSV. Pure. */
import type { AuditEntry } from "./types.ts";

const columns = [
  ...["number", "at", "actor", "role", "via", "action", "subject", "reason", "detail", "previousHash", "hash"],
  "summary",
  "outcome",
  "error",
] as readonly (keyof AuditEntry)[];

/** Spreadsheets evaluate a cell with this prefix as a formula, even if quoted. Includes the full-width forms. */
const startsFormula = /^\s*[=+\-@\t\r＝＋－＠]/;

function cellOf(value: string | number | null): string {
  if (typeof value === "number") return String(value);
  const text = value ?? "";
  return `"${startsFormula.test(text) ? "'" : ""}${text.replaceAll('"', '""')}"`;
}

/** RFC 4180, with a header row. Text that a spreadsheet would evaluate is prefixed with an apostrophe. */
export const csvOf = (entries: readonly AuditEntry[]): string =>
  [columns.join(","), ...entries.map((entry) => columns.map((column) => cellOf(entry[column])).join(","))]
    .map((line) => `${line}\r\n`)
    .join("");
