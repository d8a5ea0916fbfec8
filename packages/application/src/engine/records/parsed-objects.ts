/**
 * A bounded cache of parsed objects, with the version of each that was used last. An entry is used only for equal bytes,
 * so nothing has to be invalidated. Comparing is usually free, because callers pass the same string again.
 */
import { countOpenings, parseStored, RecentlyUsed } from "@redoubt/shared";
import { isIndexObject } from "../../model/names/names.ts";

export interface ParsedObject {
  readonly bytes: string;
  readonly schemaVersion: number;
  readonly value: unknown;
}

/** Throws a SyntaxError if the bytes are not JSON. */
export type ParseObject = (object: string, bytes: string) => ParsedObject;

/** Estimated heap of the parsed objects that one process or test thread keeps. An execution server keeps a share of `executionMemoryMiB`. @limit Execution */
const PARSED_BYTES_MAX = 8 * 1024 * 1024;
/** A larger object is parsed on every use, so that it does not evict many small ones. */
const LENGTH_MAX = 64 * 1024;

/** Returns a value that belongs to the caller. */
export const parseObject: ParseObject = (_object, bytes) => {
  const { schemaVersion, text } = parseStored(bytes);
  return { bytes, schemaVersion, value: JSON.parse(text) as unknown };
};

export class ParsedObjects {
  #kept: RecentlyUsed<string, ParsedObject>;

  constructor(bytesMax: number = PARSED_BYTES_MAX) {
    this.#kept = new RecentlyUsed(bytesMax);
  }

  /** Empties the cache, and gives it another limit. */
  resize(bytesMax: number): void {
    this.#kept = new RecentlyUsed(bytesMax);
  }

  /** Returns a shared value. It is frozen, except for an index page, which application code never sees. */
  readonly parse: ParseObject = (object, bytes) => {
    const known = this.#kept.get(object);
    if (known?.bytes === bytes) return known;
    const parsed = parseObject(object, bytes);
    if (bytes.length > LENGTH_MAX) return parsed;
    if (!isIndexObject(object)) freeze(parsed.value);
    if (!this.#kept.admits(object)) return parsed;
    this.#kept.set(object, parsed, heapBytesOf(bytes));
    this.#kept.trim();
    return parsed;
  };
}

function freeze(value: unknown): void {
  if (typeof value !== "object" || value === null) return;
  for (const item of Object.values(value)) freeze(item);
  Object.freeze(value);
}

/** Arrays and objects count separately: `[{},{},…]` takes twenty times its length. */
export const heapBytesOf = (bytes: string): number => 256 + 4 * bytes.length + 64 * countOpenings(bytes);
