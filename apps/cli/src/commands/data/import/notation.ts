/** How a file spells numbers and dates, and the reading of those spellings. What is ambiguous is an error. Pure. */
import { type DecimalMark, SHORTENED_NUMBER } from "@redoubt/shared";

/** The reason for rejecting one row. */
export class RowProblem extends Error {}

export interface Cell {
  readonly text: string;
  readonly isQuoted: boolean;
}

/** What the user can specify. */
export interface NotationOptions {
  readonly decimal?: DecimalMark | undefined;
  readonly dateOrder?: "dmy" | "mdy" | undefined;
  readonly timeZone?: string | undefined;
  readonly text?: "exact" | "trimmed" | undefined;
  /** The unquoted cell that stands for null. */
  readonly null?: string | undefined;
}

export interface Notation extends NotationOptions {
  /** The one currency sign that the column's numbers have. */
  readonly currency?: string | undefined;
  /** Redoubt wrote the file, and a person may have edited some of its cells in another notation. */
  readonly isOwn?: boolean;
  /** The file is an export, whose text is taken exactly. */
  readonly isExport?: boolean;
  /** See `protectCell`. */
  readonly isProtected?: boolean;
  /** 1.234 is a fraction unless the column shows otherwise, as where commas separate the cells. */
  readonly isPointUsual?: boolean;
  /** `decimal` may not hold for every cell, so it cannot make thousands of 1.234 or 1,234. */
  readonly mayBeMixed?: boolean;
}

export const SHORTENED = "has probably lost digits in a spreadsheet; write it in full";

const PLAIN_NUMBER = /^[+-]?(\d+(\.\d*)?|\.\d+)(e[+-]?\d+)?$/i;
const GROUPED = {
  point: /^[+-]?[1-9]\d{0,2}([,'’\s]\d{3})+(\.\d*)?$/,
  comma: /^[+-]?[1-9]\d{0,2}([.'’\s]\d{3})+(,\d*)?$/,
};
const CURRENCY = /\s?(\p{Sc})\s?/u;

export const currencyOf = (text: string): string | undefined => CURRENCY.exec(text)?.[1];

/** With ASCII digits, and a minus in front where the text has `−1`, `1-` or `(1)`. */
function signed(text: string, currency: string | undefined): string {
  const bare = currency !== undefined && currencyOf(text) === currency ? text.replace(CURRENCY, "") : text;
  return bare
    .replace(/[＋-９]/g, (wide) => wide.normalize("NFKC"))
    .replace("−", "-")
    .replace(/^\((\d.*)\)$|^(\d.*)-$/, "-$1$2");
}

function withDecimal(text: string, decimal: "point" | "comma"): string | undefined {
  const ungrouped = GROUPED[decimal].test(text)
    ? text.replace(decimal === "point" ? /[,'’\s]/g : /[.'’\s]/g, "")
    : text;
  if (decimal === "comma" && ungrouped.includes(".")) return undefined;
  const plain = decimal === "comma" ? ungrouped.replace(",", ".") : ungrouped;
  return PLAIN_NUMBER.test(plain) ? plain : undefined;
}

/** The decimal mark, if the text is a number with only one of them. */
export function decimalOf(text: string): Notation["decimal"] {
  const number = signed(text, currencyOf(text));
  const [point, comma] = [withDecimal(number, "point"), withDecimal(number, "comma")];
  if ((point === undefined) === (comma === undefined)) return undefined;
  return point === undefined ? "comma" : "point";
}

/** Whether its one separator may mark decimals or thousands. */
export const isAmbiguousNumber = (text: string): boolean =>
  /^[+-]?[1-9]\d{0,2}[.,]\d{3}$/.test(signed(text.trim(), currencyOf(text)));

export function numberOf(cell: string, isInteger: boolean, notation: Notation): number {
  const text = signed(cell, notation.currency);
  if (SHORTENED_NUMBER.test(text) && (notation.isOwn || /\d{4}E/.test(text))) throw new RowProblem(SHORTENED);
  const decimal = notation.decimal ?? (notation.isOwn ? decimalOf(text) : undefined);
  const plain = withDecimal(text, decimal ?? "point");
  const other = decimal ? plain : withDecimal(text, "comma");
  const isUsual = !isInteger && notation.isPointUsual && PLAIN_NUMBER.test(text);
  if (other !== undefined && other !== plain && !isUsual)
    throw new RowProblem("is ambiguous; give --decimal point or --decimal comma");
  if (plain === undefined) throw new RowProblem(`is not a number${decimal ? ` with a decimal ${decimal}` : ""}`);
  if (notation.mayBeMixed && !isInteger && !plain.includes(".") && isAmbiguousNumber(text))
    throw new RowProblem(
      `is ambiguous in an edited file; write ${plain}, or give --decimal ${decimal === "comma" ? "point" : "comma"} for a fraction`,
    );
  return exactNumber(plain);
}

const significantOf = (text: string): string => text.replace(/e.*|\D/gi, "").replace(/^0+|0+$/g, "");

export function exactNumber(text: string): number {
  const value = Number(text);
  if (Number.isFinite(value) && significantOf(text) === significantOf(String(value))) return value;
  throw new RowProblem(`would be rounded to ${value}`);
}

/** SQLite prints a float with 20 digits, the last of them unreliable: 0.1 is 0.10000000000000000555. Other text is kept. */
export function shortestFloat(text: string): string {
  const value = Number(text);
  if (!/^\d+\.\d/.test(text) || !Number.isFinite(value) || significantOf(text).length > 20) return text;
  const digitsOf = (each: string): bigint => BigInt(significantOf(each).padEnd(20, "0"));
  const [written, binary] = [digitsOf(text), digitsOf(value.toPrecision(20))];
  // 99.999… has one digit less before the point than 100.
  return [binary, 10n * binary].some((each) => Math.abs(Number(written - each)) < 100) ? String(value) : text;
}

const NUMERIC_DATE = /^(\d{1,4})[-/.](\d{1,2})[-/.](\d{1,4})$/;
const NAMED_DATES = [
  /^(?<day>\d{1,2})\.?[ -](?<name>[a-z]{3,9})\.?,?[ -](?<year>\d{4})$/i,
  /^(?<name>[a-z]{3,9})\.? (?<day>\d{1,2}),? (?<year>\d{4})$/i,
];
const MONTHS = "january february march april may june july august september october november december".split(" ");

/** The order, if the text begins with a date whose day cannot be a month. */
export function dateOrderOf(text: string): Notation["dateOrder"] {
  const [, first, second, third = ""] = NUMERIC_DATE.exec(text.split(/[T ]/, 1)[0] ?? "") ?? [];
  if (third.length !== 4 || Number(first) > 12 === Number(second) > 12) return undefined;
  return Number(first) > 12 ? "dmy" : "mdy";
}

const iso = (year: string, month: string, day: string): string =>
  `${year}-${month.padStart(2, "0")}-${day.padStart(2, "0")}`;

export function dateOf(text: string, { dateOrder }: NotationOptions): string {
  for (const pattern of NAMED_DATES) {
    const { day = "", name, year = "" } = pattern.exec(text)?.groups ?? {};
    const month = name === undefined ? 0 : 1 + MONTHS.findIndex((each) => each.startsWith(name.toLowerCase()));
    if (month > 0) return iso(year, String(month), day);
  }
  const [, first = "", second = "", third = ""] = NUMERIC_DATE.exec(text) ?? [];
  if (first.length === 4) return iso(first, second, third);
  if (third.length !== 4) throw new RowProblem("is not a date such as 2026-01-31");
  if (!dateOrder) throw new RowProblem("needs --date-order dmy or --date-order mdy");
  return dateOrder === "dmy" ? iso(third, second, first) : iso(third, first, second);
}
