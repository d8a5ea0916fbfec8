/** Numbered entries of one width, many to a row, because a store's cost is mostly per row. */
import { type RowStore, StoreDamagedError } from "./row-store.ts";

const PAGE_BYTES = 8_192;

export class PagedLog {
  readonly #rows: RowStore;
  readonly #prefix: string;
  readonly #width: number;
  readonly #perPage: number;
  #tail: { readonly key: string; readonly bytes: Uint8Array } | undefined;

  constructor(rows: RowStore, prefix: string, width: number) {
    this.#rows = rows;
    this.#prefix = prefix;
    this.#width = width;
    this.#perPage = Math.floor(PAGE_BYTES / width);
  }

  #keyOf(number: number): string {
    return this.#prefix + String(Math.floor(number / this.#perPage)).padStart(12, "0");
  }

  /** This entry and the later ones in its page. */
  from(number: number): Uint8Array {
    const bytes = this.#rows.get(this.#keyOf(number))?.subarray((number % this.#perPage) * this.#width);
    if (!bytes?.length) throw new StoreDamagedError("a page of a log is missing");
    return bytes;
  }

  /** `number` must follow the last entry's. */
  append(number: number, entry: Uint8Array): void {
    const index = number % this.#perPage;
    if (index === 0 || !this.#tail) {
      this.#tail = { key: this.#keyOf(number), bytes: new Uint8Array(PAGE_BYTES) };
      if (index > 0) this.#tail.bytes.set(this.from(number - index));
    }
    const { key, bytes } = this.#tail;
    bytes.set(entry, index * this.#width);
    this.#rows.set(key, bytes.subarray(0, (index + 1) * this.#width));
  }

  /** Deletes the pages that become unused when the log's start moves from `first` to `next`. */
  drop(first: number, next: number): void {
    for (let at = first - (first % this.#perPage); at + this.#perPage <= next; at += this.#perPage)
      this.#rows.delete(this.#keyOf(at));
  }
}
