/** Reads JSON Lines, and JSON arrays of objects. */
import { typesOf } from "@redoubt/application/internal";
import { type Field, JSON_TOKENS, parseExactly, parseJson, refuseMask, timeSchemaOf } from "./cells.ts";
import { elementsOf, needsSplitting } from "./json-elements.ts";
import { exactNumber, RowProblem, shortestFloat } from "./notation.ts";
import {
  ERROR_COLUMN,
  linesOf,
  OBJECT_COLUMN,
  plainName,
  type Source,
  type SourceOptions,
  type SourceRow,
  textOf,
} from "./source.ts";
import type { Target, Values } from "./target.ts";
import { timeOf } from "./times.ts";

const NOTES_MAX = 100;

/** Converts what a database writes for types that it lacks. A value that fits the field stays as it is. */
function valueReader({ schema, isRequired }: Field, options: SourceOptions): (value: unknown) => unknown {
  const types = typesOf(schema);
  const isOnly = (...some: string[]): boolean => [...types].every((type) => type === "null" || some.includes(type));
  const [isFlag, isNested, time] = [isOnly("boolean"), isOnly("array", "object"), timeSchemaOf(schema)];
  return (value) => {
    refuseMask(value);
    if (value === null) return isRequired || types.has("null") || types.has("any") ? null : undefined;
    if (isFlag && (value === 0 || value === 1)) return value === 1;
    if (typeof value !== "string") return value;
    if (isNested && /^[[{]/.test(value)) return refuseMask(parseExactly(value));
    return time?.format === "date-time" ? timeOf(value, time, options) : value;
  };
}

const STRUCTURE = new RegExp(`${JSON_TOKENS.source}|[{}[\\]:]`, "gi");
/** Only such a number can be rounded. */
const LONG_NUMBER = /[\d.]{16}|\de/i;

/** The numbers in an object's text that may not be exact, by the top-level field that holds them. */
function longNumbersByField(text: string): ReadonlyMap<string, readonly string[]> {
  const found = new Map<string, string[]>();
  if (!LONG_NUMBER.test(text)) return found;
  let [depth, previous, field] = [0, "", ""];
  for (const [token] of text.matchAll(STRUCTURE)) {
    if (token === "{" || token === "[") depth++;
    else if (token === "}" || token === "]") depth--;
    else if (token === ":" && depth === 1) field = JSON.parse(previous);
    else if (token[0] !== '"' && LONG_NUMBER.test(token)) {
      const numbers = found.get(field) ?? [];
      numbers.push(token);
      found.set(field, numbers);
    }
    previous = token;
  }
  return found;
}

export function openJsonLines(file: string, { fields }: Target, options: SourceOptions): Source {
  const notes = new Set<string>();
  const readers = fields.map((field) => ({ ...field, read: valueReader(field, options) }));
  const exact = new Map(readers.map((field) => [field.name, field]));
  const alike = new Map(readers.map((field) => [plainName(field.name), field]));
  const valuesOf = (text: string): Values => {
    const given = parseJson(text) as Values;
    if (!text.startsWith("{")) throw new RowProblem("is not a JSON object");
    const key = typeof given[OBJECT_COLUMN] === "string" ? given[OBJECT_COLUMN].split("/") : [];
    const values: Values = {};
    const numbers = longNumbersByField(text);
    for (const [name, value] of Object.entries(given)) {
      const field = exact.get(name) ?? alike.get(plainName(name));
      if (!field || (field.name !== name && [given, values].some((each) => Object.hasOwn(each, field.name)))) {
        if (!name.startsWith("$") && notes.size < NOTES_MAX) notes.add(`field ${name} is ignored`);
        continue;
      }
      // An export writes the parts of a key as text.
      const isKeyNumber = field.schema.type === "integer" && key.includes(value as string);
      try {
        for (const number of numbers.get(name) ?? []) exactNumber(number);
        values[field.name] = isKeyNumber ? Number(value) : field.read(value);
      } catch (error) {
        throw error instanceof RowProblem ? new RowProblem(`${name}: the value ${error.message}`) : error;
      }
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
    const { encoding } = options;
    let beginning = "";
    for await (beginning of textOf(file, encoding)) break;
    if (needsSplitting(beginning))
      for await (const { line, text } of elementsOf(textOf(file, encoding)))
        yield rowOf(text.replace(JSON_TOKENS, shortestFloat), line);
    else
      for await (const { line, text } of linesOf(file, encoding))
        if (text.trim() !== "") yield rowOf(text.trim(), line);
  }
  // Rejected rows are UTF-8, which the mark says to an import that is given the same --encoding.
  return { rows, notes, rejectedHeader: options.encoding === undefined ? "" : "\ufeff" };
}
