/** How text is written into the cells of a CSV file, and read back from those of an export. */

/** Null, in a column of an export whose empty cells mean that the field is absent. */
export const NULL_CELL = "\\N";

/**
 * Spreadsheets evaluate a cell with such a prefix as a formula, even if quoted; this includes the full-width forms.
 * Apostrophes in front are matched too, so that escaping can be undone.
 */
const NEEDS_ESCAPE = /^'*(?:[^\S\t\r]*[=+\-@\t\r＝＋－＠]|\\N$)/;

/** Text that a spreadsheet would evaluate gets an apostrophe in front. */
export const escapeCell = (text: string): string => (NEEDS_ESCAPE.test(text) ? `'${text}` : text);

export const unescapeCell = (cell: string): string =>
  cell.startsWith("'") && NEEDS_ESCAPE.test(cell) ? cell.slice(1) : cell;
