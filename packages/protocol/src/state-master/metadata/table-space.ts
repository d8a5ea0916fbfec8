/** Where the heads and outcomes of one state lie. A peer's snapshot is loaded under a new prefix, beside the state in use. */
import { MemoryRows, type RowStore } from "../../store/row-store.ts";

export interface TableSpace {
  readonly rows: RowStore;
  readonly prefix: string;
  /** Half for recently used heads, and half for the filter of names. */
  readonly cacheBytes: number;
}

/** The letter that follows the prefix in a key. */
export const TABLES = { heads: "h", nameHashes: "n", outcomes: "o", outcomeHashes: "i", oldOutcomes: "p" } as const;

/** The cache is tiny, so that tests read rows. */
export const memorySpace = (): TableSpace => ({ rows: new MemoryRows(), prefix: "", cacheBytes: 2_048 });
