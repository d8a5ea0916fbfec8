/** Formats audit entries as CSV. Pure. */
import { csvLines } from "../../../adapters/csv-writer.ts";
import type { AuditEntry } from "./types.ts";

const columns = [
  ...["number", "at", "actor", "role", "via", "action", "subject", "reason", "detail", "previousHash", "hash"],
  "summary",
  "outcome",
  "error",
] as readonly (keyof AuditEntry)[];

export const csvOf = (entries: readonly AuditEntry[]): string =>
  csvLines([columns]) +
  csvLines(
    entries.map((entry) => columns.map((column) => entry[column] ?? "")),
    { quotesAllText: true },
  );
