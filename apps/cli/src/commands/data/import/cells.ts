/** Converts the cell of a CSV file to the value that a schema expects. What is ambiguous is an error. Pure. */
import { alternativesOf, type JsonSchema, typesOf } from "@redoubt/application";
import { NULL_CELL, unescapeCell } from "@redoubt/shared";
import { dateOf, exactNumber, type Notation, numberOf, RowProblem } from "./notation.ts";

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
  const [, day, time, zone = ""] = /^(.+?),?[T ](\d\d:\d\d(?::\d\d(?:\.\d+)?)?) ?(Z|[+-]\d\d:?\d\d)?$/.exec(text) ?? [];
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
