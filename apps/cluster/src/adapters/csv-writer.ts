/** Writes CSV as RFC 4180 describes it, in which text stays text when a spreadsheet opens it. Pure. */
import {
  type DecimalMark,
  escapeCell,
  NULL_CELL,
  numberCell,
  protectCell,
  protectedTitle,
  SHORTENED_NUMBER,
} from "@redoubt/shared";
import { type Options, stringify } from "csv-stringify/sync";

/** A null that must differ from an empty cell. */
export const EXPLICIT_NULL: object = {};

const OPTIONS: Options = {
  record_delimiter: "\r\n",
  // Readers split at these in some locales, or trim them. The empty string is quoted to differ from null.
  quoted_match: [/[;\t\r\n]|^\s|\s$/, SHORTENED_NUMBER],
  cast: {
    string: (text) => (text === "" ? { value: '""', quote: false } : escapeCell(text)),
    boolean: String,
    object: (value) => (value === EXPLICIT_NULL ? NULL_CELL : JSON.stringify(value)),
  },
};

/** Null and undefined are empty cells, and objects and arrays are JSON. Every line ends with CRLF. */
export const csvLines = (rows: readonly (readonly unknown[])[], { quotesAllText = false } = {}): string =>
  stringify(rows as unknown[][], { ...OPTIONS, quoted_string: quotesAllText });

/** A spreadsheet saves a number as it shows it, in at most this many characters. */
const SHOWN_CHARACTERS = 11;

/** Lines of protected columns (see `protectCell`), for a spreadsheet with this decimal mark. */
export function spreadsheetLines(
  rows: readonly (readonly unknown[])[],
  decimal: DecimalMark,
  isHeader = false,
): string {
  const number = (value: number): string => {
    const text = numberCell(value, decimal);
    return text.length > SHOWN_CHARACTERS || text.includes("e") ? `'${text}` : text;
  };
  return stringify(rows as unknown[][], {
    ...OPTIONS,
    delimiter: decimal === "comma" ? ";" : ",",
    cast: { ...OPTIONS.cast, number, string: isHeader ? protectedTitle : protectCell },
  });
}
