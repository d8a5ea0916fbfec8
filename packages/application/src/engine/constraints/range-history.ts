/** Follows the ranges of one `noOverlap` entry in memory, through a history in which no index kept them apart. */
import { type Entry, indexComparator } from "../indexes/index-entries.ts";
import type { ObjectChange } from "../indexes/index-store.ts";
import { IndexTree, type Page } from "../indexes/index-tree.ts";
import { claimRange, movedRanges, overlap, overlapReport, type RangeIndex } from "./ranges.ts";

export class RangeHistory {
  /** Of all leaves. */
  characters = 0;
  /** The number of ranges that overlapped another when they were written, and still exist. */
  overlapping = 0;
  readonly #index: RangeIndex;
  /** Leaves are kept as JSON, which takes less memory. */
  readonly #pages = new Map<string, unknown>();
  readonly #tree: IndexTree;
  /** The tree must stay disjoint, so those ranges are kept beside it, by group and key. */
  readonly #beside = new Map<string, Map<unknown, Entry>>();

  constructor(index: RangeIndex) {
    this.#index = index;
    const lengthOf = (kept: unknown): number => (typeof kept === "string" ? kept.length : 0);
    const get = (name: string): unknown => {
      const kept = this.#pages.get(name) ?? null;
      return typeof kept === "string" ? JSON.parse(kept) : kept;
    };
    const set = (name: string, page: unknown): void => {
      const kept = page === null || (page as Page).children ? page : JSON.stringify(page);
      this.characters += lengthOf(kept) - lengthOf(this.#pages.get(name));
      if (kept === null) this.#pages.delete(name);
      else this.#pages.set(name, kept);
    };
    this.#tree = new IndexTree({ get, set }, "", indexComparator(index));
  }

  /** Takes the writes of one change to objects of this type, and reports the first overlap that they create. */
  take(writes: readonly ObjectChange[]): string | undefined {
    const moves = writes.map((write) => movedRanges(this.#index, write));
    for (const entry of moves.flatMap(({ released }) => released)) this.#release(entry);
    return moves.flatMap(({ claimed }) => claimed).flatMap((entry) => this.#claim(entry) ?? [])[0];
  }

  #groupOf(entry: Entry): string {
    return JSON.stringify(entry.slice(0, this.#index.by.length));
  }

  #release(entry: Entry): void {
    const beside = this.#beside.get(this.#groupOf(entry));
    if (beside?.delete(entry.at(-1))) this.overlapping--;
    else this.#tree.update(entry, false);
    if (beside?.size === 0) this.#beside.delete(this.#groupOf(entry));
  }

  #claim(entry: Entry): string | undefined {
    const [index, group] = [this.#index, this.#groupOf(entry)];
    const beside = this.#beside.get(group) ?? new Map<unknown, Entry>();
    const holder = claimRange(this.#tree, index, entry);
    if (holder) {
      this.#beside.set(group, beside.set(entry.at(-1), entry));
      this.overlapping++;
      return overlapReport(index, entry, holder);
    }
    for (const other of beside.values()) if (overlap(index, entry, other)) return overlapReport(index, entry, other);
    return undefined;
  }
}
