/** Writes CSV as RFC 4180 describes it, in which text stays text when a spreadsheet opens it. Pure. */
import { escapeCell, NULL_CELL } from "@redoubt/shared";
import { type Options, stringify } from "csv-stringify/sync";

/** A null that must differ from an empty cell. */
export const EXPLICIT_NULL: object = {};

const OPTIONS: Options = {
  record_delimiter: "\r\n",
  // Readers split at these in some locales, or trim them. The empty string is quoted to differ from null.
  quoted_match: /[;\t\r\n]|^\s|\s$/,
  cast: {
    string: (text) => (text === "" ? { value: '""', quote: false } : escapeCell(text)),
    boolean: String,
    object: (value) => (value === EXPLICIT_NULL ? NULL_CELL : JSON.stringify(value)),
  },
};

/** Null and undefined are empty cells, and objects and arrays are JSON. Every line ends with CRLF. */
export const csvLines = (rows: readonly (readonly unknown[])[], { quotesAllText = false } = {}): string =>
  stringify(rows as unknown[][], { ...OPTIONS, quoted_string: quotesAllText });
