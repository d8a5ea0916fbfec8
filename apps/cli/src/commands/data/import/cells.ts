/** Converts the cell of a CSV file to the value that a schema expects. What is ambiguous is an error. Pure. */
import { alternativesOf, type JsonSchema, typesOf } from "@redoubt/application";
import { NULL_CELL, unescapeCell } from "@redoubt/shared";

/** The reason for rejecting one row. */
export class RowProblem extends Error {}

export interface Notation {
  readonly decimal?: "point" | "comma" | undefined;
  readonly dateOrder?: "dmy" | "mdy" | undefined;
  /** The file is an export, whose text is taken exactly. */
  readonly isExport: boolean;
  readonly delimiter: string;
}

export interface Field {
  readonly name: string;
  readonly schema: JsonSchema;
  readonly isRequired: boolean;
  /** Of a row in a batch, and not of the input itself. */
  readonly isInRow: boolean;
}

/** A null cell is empty and has no quotes. Undefined leaves the field out. */
export function cellReader({ schema, isRequired }: Field, notation: Notation): (cell: string | null) => unknown {
  const types = typesOf(schema);
  const members = alternativesOf(schema);
  const words = members.flatMap((each) => (each.enum as unknown[] | undefined) ?? each.const ?? []);
  const isText = types.has("string") || types.has("any");
  const isOnlyText = [...types].every((type) => type === "string" || type === "null");
  const { isExport } = notation;
  const isNullWhenEmpty = types.has("null") && (isRequired || (isExport && "default" in schema));
  return (cell) => {
    if (cell === null || (cell === "" && !(isExport && isText)))
      return isNullWhenEmpty ? null : isRequired && isOnlyText ? "" : undefined;
    if (isExport && cell === NULL_CELL) return null;
    const text = isExport ? unescapeCell(cell) : cell.replace(/\r\n?/g, "\n").normalize();
    if (words.includes(text)) return text;
    if (isOnlyText) return isExport ? text : textOf(text, members.find(({ format }) => format) ?? {}, notation);
    if (!isText) return otherOf(text.trim(), types, notation);
    if (/^\s*([[{]|(-?[\d.]+(e[+-]?\d+)?|true|false)\s*$)/i.test(text))
      throw new RowProblem("may be text or another type; use JSON Lines for this field");
    return text;
  };
}

const BOOLEANS: ReadonlyMap<string, boolean> = new Map([
  ...["true", "yes", "1"].map((word) => [word, true] as const),
  ...["false", "no", "0"].map((word) => [word, false] as const),
]);

function otherOf(text: string, types: ReadonlySet<string>, notation: Notation): unknown {
  const isNumeric = types.has("number") || types.has("integer");
  const flag = types.has("boolean") && !(isNumeric && /\d/.test(text)) ? BOOLEANS.get(text.toLowerCase()) : undefined;
  if (flag !== undefined) return flag;
  if (isNumeric && !/^[[{]/.test(text)) return numberOf(text, !types.has("number"), notation);
  if (!types.has("object") && !types.has("array")) throw new RowProblem("is not true, false, yes, no, 1 or 0");
  return parseExactly(text);
}

const PLAIN_NUMBER = /^[+-]?(\d+(\.\d*)?|\.\d+)(e[+-]?\d+)?$/i;
const GROUPED = {
  point: /^[+-]?[1-9]\d{0,2}([,'\s]\d{3})+(\.\d*)?$/,
  comma: /^[+-]?[1-9]\d{0,2}([.'\s]\d{3})+(,\d*)?$/,
};
const ASK_DECIMAL = "give --decimal point or --decimal comma";

function numberOf(text: string, isInteger: boolean, { decimal, delimiter, isExport }: Notation): number {
  if (!decimal && /^[+-]?[\d.,'\s]+$/.test(text)) {
    const mayBeThousands = !isExport && (isInteger || delimiter !== ",") && /^[+-]?[1-9]\d{0,2}\.\d{3}$/.test(text);
    if (mayBeThousands || !PLAIN_NUMBER.test(text)) throw new RowProblem(`is ambiguous; ${ASK_DECIMAL}`);
  }
  let plain =
    decimal && GROUPED[decimal].test(text) ? text.replace(decimal === "point" ? /[,'\s]/g : /[.'\s]/g, "") : text;
  if (decimal === "comma") plain = plain.includes(".") ? "" : plain.replace(",", ".");
  if (!PLAIN_NUMBER.test(plain)) throw new RowProblem(`is not a number${decimal ? ` with a decimal ${decimal}` : ""}`);
  return exactNumber(plain);
}

const significantOf = (text: string): string => text.replace(/e.*|\D/gi, "").replace(/^0+|0+$/g, "");

function exactNumber(text: string): number {
  const value = Number(text);
  if (Number.isFinite(value) && significantOf(text) === significantOf(String(value))) return value;
  throw new RowProblem(`would be rounded to ${value}`);
}

/** Like `JSON.parse`, but it does not round numbers. */
export function parseExactly(text: string): unknown {
  let value: unknown;
  try {
    value = JSON.parse(text);
  } catch {
    throw new RowProblem("is not valid JSON");
  }
  for (const [token] of text.matchAll(/"[^"\\]*(?:\\.[^"\\]*)*"|\d[\d.e+-]*/gi))
    if (token[0] !== '"') exactNumber(token);
  return value;
}

function textOf(text: string, { format, pattern }: JsonSchema, notation: Notation): string {
  if (format === "date") return dateOf(text.trim(), notation);
  if (format !== "date-time") return text;
  const fits = (each: string): boolean => typeof pattern !== "string" || new RegExp(pattern).test(each);
  const [, day, time, zone = ""] = /^(\S+?)[T ](\d\d:\d\d(?::\d\d(?:\.\d+)?)?) ?(Z|[+-]\d\d:?\d\d)?$/.exec(text) ?? [];
  if (day === undefined) return text;
  const written = `${dateOf(day, notation)}T${time}${zone.replace(/(\d\d)(\d\d)/, "$1:$2")}`;
  if (fits(written)) return written;
  if (zone === "") throw new RowProblem("has no time zone; add Z or an offset such as +01:00");
  const instant = new Date(written);
  // A Date rolls 30 February over, and drops microseconds.
  const isExact = new Date(written.slice(0, 10)).getUTCDate() === Number(written.slice(8, 10)) && !/\.\d{4}/.test(text);
  if (!isExact || Number.isNaN(instant.getTime())) return text;
  return [instant.toISOString().replace(".000Z", "Z"), instant.toISOString()].find(fits) ?? text;
}

function dateOf(text: string, { dateOrder }: Notation): string {
  const [, first = "", second = "", third = ""] = /^(\d{1,4})[-/.](\d{1,2})[-/.](\d{1,4})$/.exec(text) ?? [];
  const iso = (year: string, month: string, day: string): string =>
    `${year}-${month.padStart(2, "0")}-${day.padStart(2, "0")}`;
  if (first.length === 4) return iso(first, second, third);
  if (third.length !== 4) throw new RowProblem("is not a date such as 2026-01-31");
  if (!dateOrder) throw new RowProblem("needs --date-order dmy or --date-order mdy");
  return dateOrder === "dmy" ? iso(third, second, first) : iso(third, first, second);
}
