/** Reads the rows of a CSV or JSON Lines file as a stream, and writes rejected ones in a form that it can read again. */
import { createReadStream } from "node:fs";
import { pipeline, Readable } from "node:stream";
import { parse } from "csv-parse";
import { parse as parseAll } from "csv-parse/sync";
import { CommandFailure } from "../../../failure.ts";
import { cellReader, type Field, parseExactly } from "./cells.ts";
import { type Notation, RowProblem } from "./notation.ts";
import { type Cells, ColumnSurvey, isTotalRow } from "./survey.ts";
import type { Target, Values } from "./target.ts";

/** One row of a file that is imported. @limit Sizes */
const ROW_CHARACTERS_MAX = 1024 * 1024;
const HEADER_ROWS_MAX = 30;
const ERROR_COLUMN = "$error";
const OBJECT_COLUMN = "$object";
const FENCE = "```";

export interface SourceRow {
  readonly line: number;
  /** Throws a RowProblem. */
  readonly values: () => Values;
  /** Its line in the file of rejected rows. */
  readonly rejected: (reason: string) => string;
}

export interface Source {
  readonly rows: () => AsyncGenerator<SourceRow, void>;
  readonly rejectedHeader: string;
  /** What was ignored in the rows read so far. */
  readonly notes: Set<string>;
}

export interface SourceOptions extends Pick<Notation, "decimal" | "dateOrder"> {
  readonly encoding?: string | undefined;
}

/** A byte-order mark wins over `encoding`. */
async function* textOf(file: string, encoding = "utf-8"): AsyncGenerator<string, void> {
  let decoder: InstanceType<typeof TextDecoder> | undefined;
  try {
    for await (const chunk of createReadStream(file) as AsyncIterable<Buffer>) {
      const marked = { fffe: "utf-16le", feff: "utf-16be", efbb: "utf-8" }[chunk.toString("hex", 0, 2)];
      decoder ??= new TextDecoder(marked ?? encoding, { fatal: true });
      yield decoder.decode(chunk, { stream: true });
    }
    yield decoder?.decode() ?? "";
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== "ERR_ENCODING_INVALID_ENCODED_DATA") throw error;
    throw new CommandFailure(
      `${file} is not ${decoder?.encoding}; name its encoding, such as --encoding windows-1252`,
      2,
    );
  }
}

const DIALECT = { record_delimiter: ["\r\n", "\n", "\r"], trim: true, relax_quotes: true, relax_column_count: true };
const plainName = (name: string): string =>
  name
    .normalize()
    .toLowerCase()
    .replace(/[\s_-]/g, "");
const quoted = (text: string): string => `"${text.replaceAll('"', '""')}"`;

/** The row and delimiter that name the most fields. */
function headerOf(start: string, { fields }: Target): { delimiter: string; index: number; names: string[] } {
  const known = new Set(fields.map(({ name }) => plainName(name)));
  let best = { delimiter: ",", index: 0, names: [] as string[], matches: 0 };
  for (const delimiter of [",", ";", "\t", "|"]) {
    const records = parseAll(start, { ...DIALECT, delimiter, to: HEADER_ROWS_MAX, skip_records_with_error: true });
    for (const [index, names] of records.entries()) {
      const matches = new Set(names.map(plainName).filter((name) => known.has(name))).size;
      if (matches > best.matches) best = { delimiter, index, names, matches };
    }
  }
  if (best.matches > 0) return best;
  throw new CommandFailure(
    `the file has no header row; expected columns: ${fields.map(({ name }) => name).join(", ")}`,
    2,
  );
}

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

interface CsvRecord {
  readonly line: number;
  readonly cells: Cells;
  readonly text: string;
}

/** The rows below the header that are not empty. */
async function* recordsOf(
  file: string,
  { encoding }: SourceOptions,
  { delimiter, index }: ReturnType<typeof headerOf>,
): AsyncGenerator<CsvRecord, void> {
  const cast = (cell: string, { quoting }: { quoting: boolean }) => (cell === "" && !quoting ? null : cell);
  const parser = parse({ ...DIALECT, delimiter, raw: true, cast, max_record_size: ROW_CHARACTERS_MAX });
  // An error reaches the loop, because it destroys the parser.
  pipeline(Readable.from(textOf(file, encoding)), parser, () => undefined);
  let [count, next] = [0, 1];
  for await (const { record, raw } of parser as AsyncIterable<{ record: Cells; raw: string }>) {
    const text = raw.replace(/^[\r\n]+|[\r\n]+$/g, "");
    const line = next;
    next += text.split(/\r\n?|\n/).length;
    if (count++ > index && record.some(Boolean)) yield { line, cells: record, text };
  }
}

/** Returns the line of a last row that holds no data: totals, or the end of a Markdown code block. */
async function surveyRecords(
  records: AsyncIterable<CsvRecord>,
  surveys: ReadonlyMap<number, ColumnSurvey>,
  isFenced: boolean,
): Promise<number | undefined> {
  let last: CsvRecord | undefined;
  for await (last of records) for (const [at, survey] of surveys) survey.see(last.cells[at]?.trim() ?? "");
  return last && (isFenced ? last.text.trim() === FENCE : isTotalRow(last.cells, surveys)) ? last.line : undefined;
}

function notesOn(name: string, { decimal, dateOrder, currency }: Notation, given: SourceOptions): string[] {
  return [
    ...(decimal === "comma" && !given.decimal ? [`column ${name} has decimal commas`] : []),
    ...(dateOrder && !given.dateOrder ? [`column ${name} has dates in the order ${dateOrder}`] : []),
    ...(currency ? [`${currency} in column ${name} is ignored`] : []),
  ];
}

export async function openCsv(file: string, target: Target, options: SourceOptions): Promise<Source> {
  let start = "";
  for await (start of textOf(file, options.encoding)) break;
  const header = headerOf(start, target);
  const { delimiter, index, names } = header;
  const given: Notation = { ...options, delimiter, isExport: names.includes(OBJECT_COLUMN) };
  const found = columnsOf(names, target);
  const surveys = new Map(given.isExport ? [] : found.map(({ field, at }) => [at, new ColumnSurvey(field, given)]));
  const footer = given.isExport
    ? undefined
    : await surveyRecords(recordsOf(file, options, header), surveys, start.startsWith(FENCE));
  const unread = names.filter((name, at) => /^[^$]/.test(name) && !found.some((column) => column.at === at));
  const notes = new Set(unread.map((name) => `column ${name} is ignored`));
  if (index > 0) notes.add(`${index} row(s) above the header are ignored`);
  if (footer !== undefined) notes.add(`line ${footer} ends the table and is ignored`);
  const columns = found.map(({ field, at }) => {
    const notation = surveys.get(at)?.notation ?? given;
    for (const text of notesOn(field.name, notation, options)) notes.add(text);
    return { name: field.name, at, read: cellReader(field, notation), isSecret: field.schema.writeOnly === true };
  });
  const width = names.findLastIndex((name) => name !== "") + 1;
  const valuesOf = (cells: Cells): Values => {
    if (cells.length < width || cells.slice(width).some(Boolean))
      throw new RowProblem(`the row has ${cells.length} cells, and the header ${width}`);
    const values: Values = {};
    for (const { name, at, read, isSecret } of columns)
      try {
        values[name] = read(cells[at] ?? null);
      } catch (error) {
        if (!(error instanceof RowProblem)) throw error;
        throw new RowProblem(
          `${name}: ${isSecret ? "the value" : JSON.stringify(cells[at]?.slice(0, 40))} ${error.message}`,
        );
      }
    return values;
  };
  async function* rows(): AsyncGenerator<SourceRow, void> {
    for await (const { line, cells, text } of recordsOf(file, options, header))
      if (line !== footer)
        yield { line, values: () => valuesOf(cells), rejected: (reason) => `${quoted(reason)}${delimiter}${text}\r\n` };
  }
  return { rows, notes, rejectedHeader: `\ufeff${[ERROR_COLUMN, ...names].map(quoted).join(delimiter)}\r\n` };
}

export function openJsonLines(file: string, { fields }: Target, options: SourceOptions): Source {
  const notes = new Set<string>();
  const known = new Map(fields.map((field) => [field.name, field]));
  const valuesOf = (text: string): Values => {
    const values = parseExactly(text) as Values;
    if (!text.startsWith("{")) throw new RowProblem("is not a JSON object");
    const key = typeof values[OBJECT_COLUMN] === "string" ? values[OBJECT_COLUMN].split("/") : [];
    for (const [name, value] of Object.entries(values)) {
      const field = known.get(name);
      if (!field && !name.startsWith("$") && notes.size < 100) notes.add(`field ${name} is ignored`);
      // An export writes the parts of a key as text.
      if (field?.schema.type === "integer" && key.includes(value as string)) values[name] = Number(value);
    }
    return values;
  };
  const rowOf = (text: string, line: number): SourceRow => ({
    line,
    values: () => valuesOf(text),
    rejected(reason) {
      const rest = text.replace(/^\{("\$error":"(?:[^"\\]|\\.)*",?)?/, "");
      const error = `{"${ERROR_COLUMN}":${JSON.stringify(reason)}`;
      return text.startsWith("{") ? `${error}${/^\s*\}/.test(rest) ? "" : ","}${rest}\n` : `${text}\n`;
    },
  });
  async function* rows(): AsyncGenerator<SourceRow, void> {
    let [rest, line] = ["", 0];
    for await (const chunk of textOf(file, options.encoding)) {
      const lines = (rest + chunk).split("\n");
      rest = lines.pop() ?? "";
      for (const text of lines) if (++line && text.trim() !== "") yield rowOf(text.trim(), line);
      if (rest.length > ROW_CHARACTERS_MAX)
        throw new CommandFailure(`line ${line + 1} has more than ${ROW_CHARACTERS_MAX} characters`, 2);
    }
    if (rest.trim() !== "") yield rowOf(rest.trim(), line + 1);
  }
  return { rows, notes, rejectedHeader: "" };
}
