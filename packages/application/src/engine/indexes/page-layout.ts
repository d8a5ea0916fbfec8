/**
 * When index pages split and merge. Pages of either layout have the same format, so one tree can hold both. An execution server
 * uses the layout that the contract names, because the testers in its bundle derive the same pages.
 */
import type { Page } from "./index-tree.ts";

export const LEAF_SIZE_MAX = 32;
export const INNER_SIZE_MAX = 64;
const SIZE_MIN = 8;

export interface PageLayout {
  /** Counts are written for `uncounted` indexes too, as by the releases that know no other layout. */
  readonly countsAll: boolean;
  isOverfull(page: Page): boolean;
  isUnderfull(page: Page): boolean;
  /** Where to split a page of `length` entries, of which the one at `changed` is new. */
  cutOf(length: number, changed: number): number;
}

const sizeOf = (page: Page): number => (page.children ?? page.entries).length;

/** For contracts without `compactIndexes`. */
export const BY_COUNT: PageLayout = {
  countsAll: true,
  isOverfull: (page) => sizeOf(page) > (page.children ? INNER_SIZE_MAX : LEAF_SIZE_MAX),
  isUnderfull: (page) => sizeOf(page) < SIZE_MIN,
  cutOf: (length) => length >> 1,
};

/** A leaf splits beyond this length of its strings, if it has enough entries. An inner page takes twice as much of both. */
const LEAF_CHARACTERS_MAX = 1_200;
const LEAF_SPLIT_FROM = 16;
const COMPACT_SIZE_MIN = 5;

function charactersOf({ entries }: Page): number {
  let characters = 0;
  for (const entry of entries) for (const value of entry) characters += typeof value === "string" ? value.length : 8;
  return characters;
}

/** Every insert rewrites a leaf, so leaves of long entries are kept short. */
export const COMPACT: PageLayout = {
  countsAll: false,
  isOverfull(page) {
    const scale = page.children ? 2 : 1;
    const isLong = sizeOf(page) > scale * LEAF_SPLIT_FROM && charactersOf(page) > scale * LEAF_CHARACTERS_MAX;
    return isLong || BY_COUNT.isOverfull(page);
  },
  isUnderfull: (page) => sizeOf(page) < COMPACT_SIZE_MIN,
  // Rows often arrive in order. Splitting near the end that grows leaves a short page to insert into, and a full one behind.
  cutOf(length, changed) {
    if (changed <= length >> 2) return COMPACT_SIZE_MIN;
    return changed >= length - (length >> 2) ? length - COMPACT_SIZE_MIN : length >> 1;
  },
};
