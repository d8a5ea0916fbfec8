/** Converts the cell of a table to the value that a schema expects. What is ambiguous is an error. Pure. */
import { alternativesOf, type JsonSchema, typesOf, EXPORT_MASK } from "@redoubt/application/internal";
import {
  BOOLEAN_CELLS,
  NULL_CELL,
  isNestedWithin,
  LIMITS,
  SHORTENED_NUMBER,
  unescapeCell,
  unprotectCell,
} from "@redoubt/shared";
import { type Cell, dateOf, exactNumber, type Notation, numberOf, RowProblem, SHORTENED } from "./notation.ts";
import { type ArrayItem, arrayItems } from "./postgres.ts";
import { timeOf } from "./times.ts";

export interface Field {
  readonly name: string;
  readonly schema: JsonSchema;
  readonly isRequired: boolean;
  /** Of a row in a batch, and not of the input itself. */
  readonly isInRow: boolean;
}

const wordsOf = (schema: JsonSchema): unknown[] =>
  alternativesOf(schema).flatMap((each) => (each.enum as unknown[] | undefined) ?? each.const ?? []);

/** The members of a union that take text other than fixed words. */
const textSchemasOf = (schema: JsonSchema): JsonSchema[] =>
  alternativesOf(schema).filter(
    (each) => wordsOf(each).length === 0 && (typesOf(each).has("string") || typesOf(each).has("any")),
  );

/** Defined if the field's text can only be a date, or only a time. */
export function timeSchemaOf(schema: JsonSchema): JsonSchema | undefined {
  const [text, another] = textSchemasOf(schema);
  return !another && (text?.format === "date" || text?.format === "date-time") ? text : undefined;
}

export const isFreeText = (schema: JsonSchema): boolean => textSchemasOf(schema).length > 0 && !timeSchemaOf(schema);

export const allowsEmptyText = (schema: JsonSchema): boolean =>
  wordsOf(schema).includes("") ||
  textSchemasOf(schema).some(
    ({ minLength, format, pattern }) =>
      !minLength && (typeof pattern === "string" ? new RegExp(pattern).test("") : !format),
  );

/** Undefined leaves the field out. */
export function cellReader(
  { schema, isRequired }: Pick<Field, "schema" | "isRequired">,
  notation: Notation,
): (cell: Cell) => unknown {
  const types = typesOf(schema);
  const words = wordsOf(schema);
  const { isExport, isProtected } = notation;
  const isOnlyText = [...types].every((type) => type === "string" || type === "null");
  const [isFree, allowsEmpty] = [isFreeText(schema), allowsEmptyText(schema)];
  const isExact = isExport || isProtected || notation.text === "exact";
  const time = isExact ? timeSchemaOf(schema) : alternativesOf(schema).find(({ format }) => format);
  const isNullWhenEmpty = types.has("null") && (isRequired || (isExport && "default" in schema));
  const isNull = ({ text, isQuoted }: Cell): boolean => {
    if (!isQuoted && text.trim() === notation.null) return true;
    if (text.trim() !== NULL_CELL) return false;
    if (!isFree || isExport || isProtected) return !isQuoted || text === NULL_CELL;
    if (isQuoted || isExact || notation.null !== undefined || (isRequired && !types.has("null"))) return false;
    throw new RowProblem(`may be null or text; give --null '${NULL_CELL}' or --text exact`);
  };
  return (cell) => {
    if (isNull(cell)) return isRequired || types.has("null") || types.has("any") ? null : undefined;
    const text = textOf(cell, isFree, notation);
    refuseMask(text);
    // Where null has a mark of its own, an empty cell is empty text.
    if (text === "" && !(allowsEmpty && (cell.isQuoted || cell.text === "'" || notation.null)))
      return isNullWhenEmpty ? null : isRequired && isOnlyText ? "" : undefined;
    if (words.includes(text)) return text;
    if (isOnlyText && time?.format === "date") return dateOf(text.trim(), notation);
    if (isOnlyText) return time?.format === "date-time" ? timeOf(text, time, notation) : text;
    if (!types.has("string") && !types.has("any")) return refuseMask(otherOf(text.trim(), schema, types, notation));
    if (/^\s*([[{]|(-?[\d.]+(,\d+)?(e[+-]?\d+)?|true|false)\s*$)/i.test(text))
      throw new RowProblem("may be text or another type; use JSON Lines for this field");
    return text;
  };
}

/** Without the spaces and the apostrophe that are not part of the value. */
function textOf({ text, isQuoted }: Cell, isFree: boolean, notation: Notation): string {
  const { isExport, isProtected } = notation;
  if (isProtected && text.trimStart().startsWith("'")) return unprotectCell(text.trimStart());
  const isExact = notation.text === "exact";
  const bare = isQuoted || (isExact && isFree) ? text : text.trim();
  if ((isExport || isProtected) && isFree && !isQuoted) {
    // An export quotes both kinds of text, but a spreadsheet drops the quotes.
    if (bare !== text && notation.text === undefined)
      throw new RowProblem("has spaces around it and no quotes; give --text exact or --text trimmed");
    if (!isExact && SHORTENED_NUMBER.test(bare)) throw new RowProblem(`${SHORTENED}, or give --text exact`);
  }
  if (isExport || isProtected) return unescapeCell(bare);
  if (isExact) return notation.isOwn ? unescapeCell(bare) : bare;
  return unescapeCell(bare).replace(/\r\n?/g, "\n").normalize();
}

function otherOf(text: string, schema: JsonSchema, types: ReadonlySet<string>, notation: Notation): unknown {
  const isNumeric = types.has("number") || types.has("integer");
  const flag =
    types.has("boolean") && !(isNumeric && /\d/.test(text)) ? BOOLEAN_CELLS.get(text.toLowerCase()) : undefined;
  if (flag !== undefined) return flag;
  if (isNumeric && !/^[[{]/.test(text)) return numberOf(text, !types.has("number"), notation);
  if (!types.has("object") && !types.has("array")) throw new RowProblem("is not true, false, t, f, yes, no, 1 or 0");
  return text.startsWith("{") && !types.has("object") ? itemOf(arrayItems(text), schema, notation) : parseExactly(text);
}

function itemOf(item: ArrayItem, schema: JsonSchema, notation: Notation): unknown {
  const { dateOrder, timeZone } = notation;
  if (typeof item === "string") {
    const read = cellReader({ schema, isRequired: true }, { text: "exact", decimal: "point", dateOrder, timeZone });
    return read({ text: item, isQuoted: true });
  }
  const items = alternativesOf(schema).find((each) => each.items)?.items as JsonSchema | undefined;
  return item && items ? item.map((each) => itemOf(each, items, notation)) : item;
}

/** Strings, and numbers without their signs. */
export const JSON_TOKENS = /"[^"\\]*(?:\\.[^"\\]*)*"|\d[\d.e+-]*/gi;

/** Like `JSON.parse`, but it does not round numbers. */
export function parseExactly(text: string): unknown {
  const value = parseJson(text);
  for (const [token] of text.matchAll(JSON_TOKENS)) if (token[0] !== '"') exactNumber(token);
  return value;
}

export function parseJson(text: string): unknown {
  if (!isNestedWithin(text, LIMITS.valueDepthMax))
    throw new RowProblem(`is nested more than ${LIMITS.valueDepthMax} levels deep`);
  try {
    return JSON.parse(text);
  } catch {
    throw new RowProblem("is not valid JSON");
  }
}

/** Storing the mask, or leaving the field out, would replace the real value. */
export function refuseMask<Value>(value: Value): Value {
  if (typeof value === "object") for (const inner of Object.values(value ?? {})) refuseMask(inner);
  if (typeof value === "string" && value.trim().toLowerCase() === EXPORT_MASK)
    throw new RowProblem("is the mask of a sensitive field; export again with --unmask, or enter the real value");
  return value;
}
