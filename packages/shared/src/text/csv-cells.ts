/** How text is written into the cells of a CSV file, and read back from those of an export. */

/** Null, in a column of an export whose empty cells mean that the field is absent. */
export const NULL_CELL = "\\N";

/**
 * Spreadsheets evaluate a cell with such a prefix as a formula, even if quoted; this includes the full-width forms.
 * Apostrophes in front are matched too, so that escaping can be undone.
 */
const NEEDS_ESCAPE = /^'*(?:[^\S\t\r]*[=+\-@\t\r\uff1d\uff0b\uff0d\uff20]|\\N$)/;

/** Text that a spreadsheet would evaluate gets an apostrophe in front. */
export const escapeCell = (text: string): string => (NEEDS_ESCAPE.test(text) ? `'${text}` : text);

export const unescapeCell = (cell: string): string =>
  cell.startsWith("'") && NEEDS_ESCAPE.test(cell) ? cell.slice(1) : cell;

/** As databases write them, and spreadsheets in English, German, French, Spanish, Portuguese, Italian and Dutch. */
export const BOOLEAN_CELLS: ReadonlyMap<string, boolean> = new Map([
  ..."true t yes 1 wahr vrai verdadero verdadeiro vero waar".split(" ").map((word) => [word, true] as const),
  ..."false f no 0 falsch faux falso onwaar".split(" ").map((word) => [word, false] as const),
]);

/** How a spreadsheet saves a number of twelve digits or more, of which it keeps six. */
export const SHORTENED_NUMBER = /^-?\d(?:[.,]\d{1,5})?E\+(?:1[1-9]|[2-9]\d)$/;

/** Text that does not begin with a letter, ends in a space, or may be a date or an amount, such as `Mar 1`. */
const CONVERTIBLE = /^(?!\p{L})|\s$|^\p{L}{3,10}[\s$./-]*\d[\d\s,./:-]*$/u;

/**
 * A column is protected if its name begins with an apostrophe. So does each of its cells that a spreadsheet might
 * change, and a reader removes one apostrophe. Unlike quotes, apostrophes survive when the file is saved again.
 */
export const protectCell = (text: string): string =>
  CONVERTIBLE.test(text) || BOOLEAN_CELLS.has(text.toLowerCase()) ? `'${text}` : text;

export const unprotectCell = (cell: string): string => cell.replace(/^'/, "");

/** A name such as `@type` has one apostrophe even if its column is not protected. */
export const protectedTitle = (name: string): string => `'${escapeCell(name)}`;

export const nameOfTitle = (title: string): string => unescapeCell(unprotectCell(title));

export type DecimalMark = "point" | "comma";

/** Three decimals get a fourth, so that the mark cannot be taken for a thousands separator. */
export const numberCell = (value: number, decimal: DecimalMark): string =>
  String(value)
    .replace(/^-?[1-9]\d{0,2}\.\d{3}$/, "$&0")
    .replace(".", decimal === "comma" ? "," : ".");
