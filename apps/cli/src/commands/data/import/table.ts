/** Finds the header and the format of a table, and splits its rows into cells. */
import { pipeline, Readable } from "node:stream";
import { nameOfTitle } from "@redoubt/shared";
import { parse } from "csv-parse";
import { parse as parseAll } from "csv-parse/sync";
import { CommandFailure } from "../../../failure.ts";
import type { Cell } from "./notation.ts";
import { copyCells, END_OF_COPY } from "./postgres.ts";
import {
  ERROR_COLUMN,
  linesOf,
  OBJECT_COLUMN,
  plainName,
  ROW_CHARACTERS_MAX,
  type SourceOptions,
  textOf,
} from "./source.ts";
import type { Target } from "./target.ts";

const HEADER_ROWS_MAX = 30;
const DELIMITERS = [",", ";", "\t", "|"];
const STRICT = { record_delimiter: ["\r\n", "\n", "\r"], relax_column_count: true };
const LENIENT = { ...STRICT, trim: true, relax_quotes: true };
/** The line below the header of a table that psql has aligned for the screen. */
const RULE = /^-+(\+-+)+$/;

interface Header {
  readonly delimiter: string;
  /** The number of rows above it, or -1 if it is not in the file. */
  readonly index: number;
  /** As written, with the apostrophes of protected columns. */
  readonly titles: readonly string[];
}

export interface Table extends Header {
  readonly file: string;
  readonly encoding: string | undefined;
  readonly names: readonly string[];
  /** The first part of the file. */
  readonly start: string;
  /** "strict" is RFC 4180. "lenient" takes stray quotes and spaces around quotes, but drops the spaces around all cells. */
  readonly syntax: "strict" | "lenient" | "postgres";
}

export interface TableRow {
  readonly line: number;
  readonly cells: readonly Cell[];
}

const firstRows = (start: string, delimiter: string): string[][] =>
  parseAll(start, { ...LENIENT, delimiter, to: HEADER_ROWS_MAX, skip_records_with_error: true });

/** The row and delimiter that name the most fields. */
function findHeader(start: string, { fields }: Target): Header | undefined {
  const known = new Set(fields.map(({ name }) => plainName(name)));
  let [best, most]: [Header | undefined, number] = [undefined, 0];
  for (const delimiter of DELIMITERS)
    for (const [index, titles] of firstRows(start, delimiter).entries()) {
      const matches = new Set(
        titles
          .map(nameOfTitle)
          .map(plainName)
          .filter((name) => known.has(name)),
      ).size;
      if (matches > most) [best, most] = [{ delimiter, index, titles }, matches];
    }
  return best;
}

function headerOf(start: string, target: Target, { columns, format }: SourceOptions): Header {
  const found = findHeader(start, target);
  const titles = columns?.split(",").map((name) => name.trim());
  // The rejected rows of a file without a header have one.
  if (found && (!titles || found.titles.includes(ERROR_COLUMN))) return found;
  if (!titles) {
    const expected = target.fields.map(({ name }) => name).join(", ");
    throw new CommandFailure(`the file has no header row; add one or give --columns; expected columns: ${expected}`, 2);
  }
  if (found && titles.every((name) => found.titles.map(plainName).includes(plainName(name))))
    throw new CommandFailure("--columns: the file has a header row", 2);
  const fits = (each: string): boolean => firstRows(start, each)[0]?.length === titles.length;
  const hasTabs = format === "postgres" || start.split("\n", 1)[0]?.split("\t").length === titles.length;
  const delimiter = hasTabs ? "\t" : DELIMITERS.find(fits);
  if (!delimiter) throw new CommandFailure(`--columns: the first row does not have ${titles.length} cells`, 2);
  return { delimiter, index: -1, titles };
}

/** A file with tabs is from COPY if it has a null, and no backslash that COPY would not write. */
async function isFromCopy(file: string, encoding: string | undefined): Promise<boolean> {
  let [hasNull, escaped] = [false, 0];
  for await (const { line, text } of linesOf(file, encoding)) {
    if (!text.includes("\\") || text === END_OF_COPY) continue;
    const cells = copyCells(text);
    if (!cells) return false;
    hasNull ||= cells.some(({ isQuoted }) => !isQuoted);
    escaped ||= line;
  }
  if (hasNull || escaped === 0) return hasNull;
  throw new CommandFailure(
    `line ${escaped} has a backslash, which may be text or PostgreSQL's escape; give --format csv or --format postgres`,
    2,
  );
}

export async function openTable(file: string, target: Target, options: SourceOptions): Promise<Table> {
  const { encoding, format } = options;
  let start = "";
  for await (start of textOf(file, encoding)) break;
  const header = headerOf(start, target, options);
  const names = header.titles.map(nameOfTitle);
  const isOwn = header.titles.some((title) => [ERROR_COLUMN, OBJECT_COLUMN].includes(title) || title.startsWith("'"));
  const hasTabs = header.delimiter === "\t";
  if (format === "postgres" && !isOwn && !hasTabs && names.length > 1)
    throw new CommandFailure("--format postgres: expected tabs between the columns; for CSV, give --text exact", 2);
  const isCopy = !isOwn && (format ? format === "postgres" : hasTabs && (await isFromCopy(file, encoding)));
  return { ...header, file, encoding, names, start, syntax: isCopy ? "postgres" : "strict" };
}

/** The rows below the header that are not empty. */
export const rowsOf = (table: Table): AsyncGenerator<TableRow, void> =>
  table.syntax === "postgres" ? copyRows(table) : csvRows(table);

async function* copyRows({ file, encoding, index }: Table): AsyncGenerator<TableRow, void> {
  for await (const { line, text } of linesOf(file, encoding)) {
    if (line <= index + 1 || text === END_OF_COPY) continue;
    const cells = copyCells(text);
    if (!cells) throw new CommandFailure(`line ${line} has a backslash that PostgreSQL's COPY does not write`, 2);
    yield { line, cells };
  }
}

async function* csvRows({ file, encoding, delimiter, index, names, syntax }: Table): AsyncGenerator<TableRow, void> {
  const cast = (text: string, { quoting }: { quoting: boolean }): Cell => ({ text, isQuoted: quoting });
  const dialect = syntax === "strict" ? STRICT : LENIENT;
  const parser = parse({ ...dialect, delimiter, cast, max_record_size: ROW_CHARACTERS_MAX });
  // An error reaches the loop, because it destroys the parser.
  pipeline(Readable.from(textOf(file, encoding)), parser, () => undefined);
  const objectAt = names.indexOf(OBJECT_COLUMN);
  let [count, next, quotesAll, isPadded, isAligned] = [0, 1, false, false, false];
  for await (const record of parser as AsyncIterable<Cell[]>) {
    const [line, below] = [next, count++ - index];
    next += record.reduce((sum, { text }) => sum + (text.match(/\r\n?|\n/g)?.length ?? 0), 1);
    if (record.reduce((sum, { text }) => sum + text.length, 0) > ROW_CHARACTERS_MAX)
      throw new CommandFailure(`line ${line} has more than ${ROW_CHARACTERS_MAX} characters`, 2);
    if (below === 0) {
      quotesAll = record.every(({ text, isQuoted }) => isQuoted || text === "");
      isPadded = record.some(({ text }) => text.startsWith(" "));
    }
    if (below === 1) isAligned = record.length === 1 && RULE.test(record[0]?.text ?? "");
    if (below <= (isAligned ? 1 : 0) || record.every(({ text }) => text.trim() === "")) continue;
    if (isAligned && record.some(({ text }) => text.endsWith("+")))
      throw new CommandFailure(`line ${line} may continue on the next one; write the table with psql --csv`, 2);
    // A program that quotes everything writes "" for null too.
    const hasQuotedNulls = quotesAll && record[objectAt]?.isQuoted !== false;
    const cells = record.map(({ text, isQuoted }) => ({
      text: isPadded && !isQuoted ? text.trim() : text,
      isQuoted: isQuoted && !(hasQuotedNulls && text === ""),
    }));
    yield { line, cells };
  }
}
