/** A cursor names the last row of a page by its order values and key. It is URL-safe and grants nothing: the query's filters still apply. */
import { bytesToHex, hexToBytes, utf8ToBytes } from "@noble/hashes/utils.js";
import type { IndexContract } from "../../model/contract/contract-json.ts";
import { type Entry, fieldValue, isDescending, orderPath, scalarOf } from "./index-entries.ts";
import type { ObjectReader } from "./object-reader.ts";
import { indexedRow, type RowSource } from "./stored-names.ts";

const LENGTH_MAX = 16_384;
/** Characters of all order values in a cursor, so that it fits into a URL. @limit Contracts and queries */
const CURSOR_TEXT_MAX = 768;
/** A key as `escapeKey` writes it, in up to three parts. */
const STORED_KEY = /^[\w%.~-]{1,128}(\/[\w%.~-]{1,128}){0,2}$/;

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

const textMaxIn = (position: Entry): number => Math.floor(CURSOR_TEXT_MAX / Math.max(1, position.length - 1));

/** Cuts the order values that are too long for a cursor. */
export const shortened = (position: Entry): Entry =>
  position.map((value, column) =>
    typeof value === "string" && column < position.length - 1 ? value.slice(0, textMaxIn(position)) : value,
  );

/**
 * Completes values that were cut, from the cursor's row. If that row was deleted or changed, the cursor moves in front of all
 * values that begin like it, so rows may repeat but none is skipped. Undefined when the row is missing.
 */
export function restoredCursor(
  reader: ObjectReader,
  source: RowSource & { readonly index: IndexContract },
  position: Entry,
): Entry | undefined {
  const isCut = (value: unknown): value is string => typeof value === "string" && value.length === textMaxIn(position);
  if (!position.slice(0, -1).some(isCut)) return position;
  const key = String(position.at(-1));
  const row = STORED_KEY.test(key) ? indexedRow(reader, source, key) : null;
  if (row === undefined) return undefined;
  return position.map((value, column) => {
    const field = source.index.order[column];
    if (field === undefined || !isCut(value)) return value;
    const whole = fieldValue(row, orderPath(field));
    if (typeof whole === "string" && whole.startsWith(value)) return whole;
    return isDescending(field) ? `${value}\udfff\udfff` : value;
  });
}
