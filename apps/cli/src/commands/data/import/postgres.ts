/** PostgreSQL's notations: the text format of COPY, and arrays. Pure. */
import { NULL_CELL } from "@redoubt/shared";
import { type Cell, RowProblem } from "./notation.ts";

/** All that COPY TO writes. */
const ESCAPES: Readonly<Record<string, string>> = { b: "\b", f: "\f", n: "\n", r: "\r", t: "\t", v: "\v", "\\": "\\" };
const ESCAPE = /\\([bfnrtv\\])/g;
export const END_OF_COPY = "\\.";

/** Undefined if the line has a backslash that COPY does not write. */
export function copyCells(line: string): Cell[] | undefined {
  const cells = line.split("\t");
  if (cells.some((text) => text !== NULL_CELL && text.replace(ESCAPE, "").includes("\\"))) return undefined;
  return cells.map((text) => ({
    text: text.replace(ESCAPE, (_, letter: string) => ESCAPES[letter] ?? letter),
    isQuoted: text !== NULL_CELL,
  }));
}

export type ArrayItem = string | null | ArrayItem[];

/** Translates `{a,"b c",NULL}` to JSON, whose parser checks the structure. `postgres-array` is only for trusted input. */
export function arrayItems(text: string): ArrayItem[] {
  const json = text.replace(/"((?:[^"\\]|\\.)*)"|[{}]|[^{},"\s][^{},"]*/gs, (token, quoted?: string) => {
    if (quoted !== undefined) return JSON.stringify(quoted.replace(/\\(.)/gs, "$1"));
    if (token === "{" || token === "}") return token === "{" ? "[" : "]";
    return /^null\s*$/i.test(token) ? "null" : JSON.stringify(token.trim());
  });
  try {
    return JSON.parse(json) as ArrayItem[];
  } catch {
    throw new RowProblem('is not an array such as ["a","b"] or {a,b}');
  }
}
