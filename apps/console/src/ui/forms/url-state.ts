/** Parsers for nuqs, which keeps filters and positions in the URL. A value that is missing or invalid means "any". */
import { createParser, parseAsStringLiteral } from "nuqs/server";

/** Text that is trimmed, and cut to what the manager accepts. */
export const urlText = (lengthMax = 200) =>
  createParser({ parse: (text) => text.trim().slice(0, lengthMax), serialize: String }).withDefault("");

export const urlMatch = (pattern: RegExp) =>
  createParser({ parse: (text) => (pattern.test(text) ? text : null), serialize: String }).withDefault("");

export const urlChoice = <const Choice extends string>(choices: readonly Choice[]) =>
  parseAsStringLiteral<Choice | "">(choices).withDefault("");

/** Whether any filter is set. */
export const isFiltered = (filters: object): boolean => Object.values(filters).some((value) => value);
