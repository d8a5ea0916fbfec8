/** A cursor names the last row of a page by its order values and key. It is URL-safe and grants nothing: the query's filters still apply. */
import { bytesToHex, hexToBytes, utf8ToBytes } from "@noble/hashes/utils.js";
import { type Entry, scalarOf } from "./index-entries.ts";

const LENGTH_MAX = 16_384;

const asciiEscape = (character: string): string => `\\u${character.charCodeAt(0).toString(16).padStart(4, "0")}`;

export const encodeCursor = (position: Entry): string =>
  bytesToHex(utf8ToBytes(JSON.stringify(position).replace(/[^\x20-\x7e]/g, asciiEscape)));

/** Undefined for anything that is not a cursor with this many columns. */
export function decodeCursor(cursor: unknown, columns: number): Entry | undefined {
  if (typeof cursor !== "string" || cursor.length > LENGTH_MAX) return undefined;
  try {
    const position: unknown = JSON.parse(String.fromCharCode(...hexToBytes(cursor)));
    return Array.isArray(position) && position.length === columns ? position.map(scalarOf) : undefined;
  } catch {
    return undefined;
  }
}
