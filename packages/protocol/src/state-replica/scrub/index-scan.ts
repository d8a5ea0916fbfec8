/**
 * One audit of a local index: it counts the objects, and then the pages, a few keys at a time. Batches are verified
 * meanwhile, so it takes back what it has counted of a row or a page that changes. Its methods throw if a page is malformed.
 */
import type { IndexFinding } from "@redoubt/shared";
import type { IndexAuditPort, IndexedRow } from "../../application-port.ts";
import { compareKeys } from "../../store/row-store.ts";
import type { IndexWatcher, KeptIndex } from "../indexes/kept-index.ts";
import type { VerifiedState } from "../storage/verified-state.ts";

export class IndexScan implements IndexWatcher {
  readonly index: KeptIndex;
  readonly #audit: IndexAuditPort;
  readonly #state: VerifiedState;
  #phase: "rows" | "pages" = "rows";
  /** The last key of this phase that has been counted. */
  #after = "";
  /** Later keys that were written since the last request for keys. Its answer may lack them. */
  readonly #written = new Set<string>();

  constructor(index: KeptIndex, state: VerifiedState, salt: string) {
    this.index = index;
    this.#audit = index.port.audit(salt);
    this.#state = state;
  }

  get #prefix(): string {
    return this.#phase === "rows" ? this.#state.objectPrefix + this.index.port.objects : this.index.prefix;
  }

  nextKeys(): { readonly prefix: string; readonly after: string } {
    this.#written.clear();
    return { prefix: this.#prefix, after: this.#prefix + this.#after };
  }

  rowChanged(key: string, before: IndexedRow, after: IndexedRow): void {
    if (this.#phase === "rows" && compareKeys(key, this.#after) > 0) this.#written.add(key);
    else {
      this.#audit.countRow(key, before, -1);
      this.#audit.countRow(key, after, 1);
    }
  }

  pageChanging(page: string, value: unknown): void {
    if (this.#phase === "rows") return;
    if (compareKeys(page, this.#after) > 0) this.#written.add(page);
    else {
      this.#audit.countPage(page, this.index.stored(page), -1);
      this.#audit.countPage(page, value, 1);
    }
  }

  /** Takes the answer to {@link nextKeys}. Returns the finding once everything is counted. */
  take(listed: readonly string[]): IndexFinding | undefined {
    const keys = listed.map((key) => key.slice(this.#prefix.length));
    const last = keys.at(-1);
    const unlisted = [...this.#written].filter((key) => last === undefined || compareKeys(key, last) <= 0);
    for (const key of new Set([...keys, ...unlisted]))
      if (this.#phase === "rows") this.#takeRow(key);
      else this.#takePage(key);
    this.#after = last ?? "";
    if (last !== undefined) return undefined;
    if (this.#phase === "pages") return this.#audit.result();
    this.#phase = "pages";
    return undefined;
  }

  #takeRow(key: string): void {
    // The cache of hot objects stays as it is.
    const row = this.index.rowOf(key, (object) => this.#state.headOf(object)?.stored.bytes ?? null);
    this.#audit.countRow(key, row, 1);
    this.#audit.findRow(this.index, key, row);
  }

  #takePage(page: string): void {
    const value = this.index.stored(page);
    this.#audit.countPage(page, value, 1);
    if (value !== null) this.#audit.findPage(this.index, page);
  }
}
