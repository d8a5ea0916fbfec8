/**
 * A bounded cache of query results. An entry lists the values that its query read, and is used only if the reader gives the
 * same ones again, so nothing has to be invalidated and a request's reads are the same with and without it.
 */
import { RecentlyUsed } from "@redoubt/shared";
import type { ObjectReader, Read } from "./object-reader.ts";

/** Estimated heap of the query results that a process keeps for each application version. @limit Execution */
const RESULT_BYTES_MAX = 4 * 1024 * 1024;
const ITEM_BYTES = 256;

interface Found {
  readonly objects: readonly string[];
}

export class QueryCache<Result extends Found> {
  readonly #kept: RecentlyUsed<string, { readonly reads: readonly Read[]; readonly result: Result }>;
  /** Stands for a parsed value, which an entry must not keep in memory. */
  readonly #tokens = new WeakMap<object, symbol>();

  constructor(bytesMax: number = RESULT_BYTES_MAX) {
    this.#kept = new RecentlyUsed(bytesMax);
  }

  /** @param run depends only on `key` and on values from `reader`, which never change. It returns undefined if some are missing. */
  of(key: string, reader: ObjectReader, run: () => Result | undefined): Result | undefined {
    const known = this.#kept.get(key);
    if (known && reader.repeat(known.reads, (value, token) => this.#tokenOf(value) === token)) return known.result;
    if (!this.#kept.admits(key)) return run();
    const { result, reads } = reader.record(run);
    if (!result) return undefined;
    const entry = { result, reads: reads.map(([object, value]): Read => [object, this.#tokenOf(value)]) };
    this.#kept.set(key, entry, 2 * key.length + ITEM_BYTES * (4 + reads.length + result.objects.length));
    this.#kept.trim();
    return result;
  }

  #tokenOf(value: unknown): unknown {
    if (typeof value !== "object" || value === null) return value;
    const token = this.#tokens.get(value) ?? Symbol();
    this.#tokens.set(value, token);
    return token;
  }
}
