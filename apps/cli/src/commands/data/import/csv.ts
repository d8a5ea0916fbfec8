/** Reads a CSV file, or one in PostgreSQL's text format. A first pass finds the notation of each column. */
import { NULL_CELL, protectedTitle, SHORTENED_NUMBER, unprotectCell } from "@redoubt/shared";
import { CsvError } from "csv-parse";
import { CommandFailure } from "../../../failure.ts";
import { allowsEmptyText, type Field } from "./cells.ts";
import { Column, unreadCell } from "./column.ts";
import { type Cell, type Notation, RowProblem } from "./notation.ts";
import { ERROR_COLUMN, OBJECT_COLUMN, plainName, type Source, type SourceOptions, type SourceRow } from "./source.ts";
import { ColumnSurvey, isTotalRow } from "./survey.ts";
import { openTable, rowsOf, type Table, type TableRow } from "./table.ts";
import type { Target, Values } from "./target.ts";

const FENCE = "```";
const EMPTY: Cell = { text: "", isQuoted: false };
/** Ends the reason of a rejected row, so that a correction such as 1.250 is not taken for a fraction. */
const COMMA_REMARK = " (the file has decimal commas)";

function columnsOf(names: readonly string[], { fields }: Target): { field: Field; at: number }[] {
  return fields.flatMap((field) => {
    const exact = names.flatMap((name, at) => (name === field.name ? at : []));
    const isAlike = (name: string): boolean =>
      plainName(name) === plainName(field.name) && !fields.some((other) => other.name === name);
    const [at, another] = [...exact, ...names.flatMap((name, index) => (isAlike(name) ? index : []))];
    if (another !== undefined) throw new CommandFailure(`the file has two columns for ${field.name}`, 2);
    if (at === undefined && field.isRequired)
      throw new CommandFailure(
        `the file has no column ${field.name}${field.isInRow ? "" : `; add it, or give --set ${field.name}=VALUE`}`,
        2,
      );
    return at === undefined ? [] : { field, at };
  });
}

function notationOf({ names, titles, delimiter, syntax }: Table, at: number, options: SourceOptions): Notation {
  if (syntax === "postgres") return { text: "exact", null: NULL_CELL, ...options, isPointUsual: true };
  const [isExport, isProtected] = [names.includes(OBJECT_COLUMN), titles[at] === protectedTitle(names[at] ?? "")];
  const isOwn = isExport || isProtected || names.includes(ERROR_COLUMN);
  // Redoubt has its own marks for null, also in the rejected rows of a file that had another.
  return {
    ...options,
    ...(isProtected && { null: undefined }),
    isExport,
    isProtected,
    isOwn,
    isPointUsual: delimiter === ",",
  };
}

/** Whether a last row holds no data: totals, psql's count of rows, or the end of a Markdown code block. */
function isFooter(
  { cells }: TableRow,
  above: number,
  table: Table,
  surveys: ReadonlyMap<number, ColumnSurvey>,
): boolean {
  const texts = cells.map(({ text }) => text.trim());
  if (table.start.startsWith(FENCE)) return texts.join() === FENCE;
  if (texts.join() === `(${above} ${above === 1 ? "row" : "rows"})`) return true;
  const [object, error] = [OBJECT_COLUMN, ERROR_COLUMN].map((name) => texts[table.names.indexOf(name)]);
  const isData = table.syntax === "postgres" || object?.includes("/") || error?.startsWith("line ");
  return !isData && isTotalRow(texts, surveys);
}

interface Layout {
  readonly table: Table;
  /** By position. */
  readonly columns: ReadonlyMap<number, Column>;
  /** The line of a last row that holds no data. */
  readonly footer: number | undefined;
  readonly count: number;
  readonly hasDecimalCommas: boolean;
  /** Columns of an export in which a spreadsheet may have turned `""` into an empty cell. */
  readonly doubtful: readonly string[];
}

async function layoutOf(table: Table, target: Target, options: SourceOptions): Promise<Layout> {
  const found = columnsOf(table.names, target);
  const surveys = new Map(found.map(({ field, at }) => [at, new ColumnSurvey(field, notationOf(table, at, options))]));
  const errorAt = table.names.indexOf(ERROR_COLUMN);
  const width = widthOf(table);
  let last: TableRow | undefined;
  let [count, hasDecimalCommas] = [0, false];
  try {
    for await (last of rowsOf(table)) {
      count++;
      hasDecimalCommas ||= last.cells[errorAt]?.text.endsWith(COMMA_REMARK) === true;
      // Cells that have slipped into other columns say nothing about those.
      if (!isTooWide(last.cells, width)) for (const [at, survey] of surveys) survey.see(last.cells[at] ?? EMPTY);
    }
  } catch (error) {
    if (!(error instanceof CsvError)) throw error;
    if (table.syntax === "strict") return layoutOf({ ...table, syntax: "lenient" }, target, options);
    const hint = table.delimiter === "\t" ? "; if PostgreSQL's COPY wrote it, give --format postgres" : "";
    throw new CommandFailure(`${table.file} is not valid CSV: ${error.message}${hint}`);
  }
  hasDecimalCommas ||= [...surveys.values()].some(({ notation }) => notation.decimal === "comma");
  const columns = new Map<number, Column>();
  for (const [at, { field, notation, isFragile }] of surveys)
    columns.set(at, new Column(field, hasDecimalCommas ? { ...notation, isPointUsual: false } : notation, isFragile));
  const footer = last && isFooter(last, count - 1, table, surveys) ? last.line : undefined;
  const doubtful = [...surveys].flatMap(([at, { field, notation, hasEmptyCell, hasEmptyText }]) => {
    const mayHaveLost = notation.isExport && !notation.isProtected && hasEmptyCell && !hasEmptyText;
    return mayHaveLost && allowsEmptyText(field.schema) && columns.get(at)?.read(EMPTY) !== "" ? field.name : [];
  });
  return { table, columns, footer, count: footer === undefined ? count : count - 1, hasDecimalCommas, doubtful };
}

const widthOf = ({ names }: Table): number => names.findLastIndex((name) => name !== "") + 1;
const isTooWide = (cells: readonly Cell[], width: number): boolean =>
  cells.slice(width).some(({ text }) => text.trim() !== "");

function* notesOn({ table, columns, footer, doubtful }: Layout, given: SourceOptions): Generator<string, void> {
  for (const [at, name] of table.names.entries())
    if (/^[^$]/.test(name) && !columns.has(at)) yield `column ${name} is ignored`;
  if (table.index > 0) yield `${table.index} row(s) above the header are ignored`;
  if (footer !== undefined) yield `line ${footer} ends the table and is ignored`;
  if (table.syntax === "postgres" && !given.format) yield "the file is read in PostgreSQL's text format";
  if (table.syntax === "lenient") yield "the file has irregular quotes, so spaces around unquoted cells are removed";
  if (doubtful.length > 0)
    yield `empty cells of ${doubtful.join(", ")} have no value; empty text survives a spreadsheet only if exported with --spreadsheet`;
  for (const { field, notation } of columns.values()) {
    const { decimal, dateOrder, currency } = notation;
    if (decimal === "comma" && !given.decimal) yield `column ${field.name} has decimal commas`;
    if (dateOrder && !given.dateOrder) yield `column ${field.name} has dates in the order ${dateOrder}`;
    if (currency) yield `${currency} in column ${field.name} is ignored`;
  }
}

/** A spreadsheet drops zeros at either end, and keeps fifteen digits. Any other difference is a person's edit. */
function isConverted(written: string, text: string): boolean {
  if (text === written || text === "" || !/^[+-]?[\d.]+(e\d+)?$/i.test(written)) return false;
  if (SHORTENED_NUMBER.test(text)) return true;
  if (written.length <= 15) return Number(text.replace(",", ".")) === Number(written);
  const digits = written.replace(/^0+/, "");
  return text === digits.slice(0, 15).padEnd(digits.length, "0");
}

function checkKey(object: string, values: Values, target: Target): void {
  for (const [name, written] of target.keyOf(object)) {
    const value = values[name];
    if (typeof value === "string" && isConverted(written, value))
      throw new RowProblem(
        `${name}: "${value}" was "${written}" before a spreadsheet made it a number; correct it, or clear ${OBJECT_COLUMN}`,
      );
  }
}

function rejectedWriter({ table, columns, hasDecimalCommas }: Layout) {
  const { delimiter, names, titles } = table;
  const quoted = (text: string): Cell => ({ text, isQuoted: true });
  const written = ({ text, isQuoted }: Cell): string =>
    isQuoted || text.includes(delimiter) || /["\r\n]/.test(text) ? `"${text.replaceAll('"', '""')}"` : text;
  const lineOf = (error: string, cells: readonly Cell[]): string =>
    `${[quoted(error), ...cells].map(written).join(delimiter)}\r\n`;
  const header = titles.map((title, at) =>
    columns.get(at)?.needsProtection ? protectedTitle(names[at] ?? "") : title,
  );
  return {
    header: `\ufeff${lineOf(ERROR_COLUMN, header.map(quoted).map(unreadCell))}`,
    row: (reason: string, cells: readonly Cell[], fits: boolean): string =>
      lineOf(
        hasDecimalCommas ? reason + COMMA_REMARK : reason,
        cells.map((cell, at) => (fits ? columns.get(at)?.rewrite(cell) : undefined) ?? unreadCell(cell)),
      ),
  };
}

export async function openCsv(file: string, target: Target, options: SourceOptions): Promise<Source> {
  const layout = await layoutOf(await openTable(file, target, options), target, options);
  const { table, columns, footer } = layout;
  const notes = new Set(notesOn(layout, options));
  const [width, objectAt] = [widthOf(table), table.names.indexOf(OBJECT_COLUMN)];
  const fits = (cells: readonly Cell[]): boolean => cells.length >= width && !isTooWide(cells, width);
  const valuesOf = (cells: readonly Cell[]): Values => {
    if (!fits(cells)) throw new RowProblem(`the row has ${cells.length} cells, and the header ${width}`);
    const values: Values = {};
    for (const [at, column] of columns) {
      const [{ name }, cell] = [column.field, cells[at] ?? EMPTY];
      const value = column.read(cell);
      if (column.isText && !column.notation.isOwn && !options.text && typeof value === "string" && value !== cell.text)
        notes.add(`text in column ${name} is trimmed, unescaped or normalized; --text exact keeps it`);
      values[name] = value;
    }
    checkKey(unprotectCell(cells[objectAt]?.text ?? ""), values, target);
    return values;
  };
  const writer = rejectedWriter(layout);
  async function* rows(): AsyncGenerator<SourceRow, void> {
    for await (const { line, cells } of rowsOf(table))
      if (line !== footer)
        yield { line, values: () => valuesOf(cells), rejected: (reason) => writer.row(reason, cells, fits(cells)) };
  }
  return { rows, count: layout.count, notes, rejectedHeader: writer.header };
}
