/** When index pages split and merge. A stored page may be fuller than this allows, and splits when it is next written. */
import type { Page } from "./index-tree.ts";

export const LEAF_SIZE_MAX = 32;
export const INNER_SIZE_MAX = 64;
const SIZE_MIN = 5;
/** A leaf splits beyond this length of its strings, if it has enough entries. An inner page takes twice as much of both. */
const LEAF_CHARACTERS_MAX = 1_200;
const LEAF_SPLIT_FROM = 16;

const sizeOf = (page: Page): number => (page.children ?? page.entries).length;

function charactersOf({ entries }: Page): number {
  let characters = 0;
  for (const entry of entries) for (const value of entry) characters += typeof value === "string" ? value.length : 8;
  return characters;
}

/** An estimate, which also covers a count. */
export function heapBytesOfPage(value: unknown): number {
  const page = value as Page | null;
  return page && Array.isArray(page.entries) ? 128 + 128 * page.entries.length + charactersOf(page) : 128;
}

/** Every insert rewrites a leaf, so leaves of long entries are kept short. */
export function isOverfull(page: Page): boolean {
  if (sizeOf(page) > (page.children ? INNER_SIZE_MAX : LEAF_SIZE_MAX)) return true;
  const scale = page.children ? 2 : 1;
  return sizeOf(page) > scale * LEAF_SPLIT_FROM && charactersOf(page) > scale * LEAF_CHARACTERS_MAX;
}

export const isUnderfull = (page: Page): boolean => sizeOf(page) < SIZE_MIN;

/**
 * Where to split a page of `length` entries, of which the one at `changed` is new. Rows often arrive in order. Splitting near
 * the end that grows leaves a short page to insert into, and a full one behind.
 */
export function cutOf(length: number, changed: number): number {
  if (changed <= length >> 2) return SIZE_MIN;
  return changed >= length - (length >> 2) ? length - SIZE_MIN : length >> 1;
}

/** Tells the name of a local index's page from that of a count. */
export const PAGE_NUMBER = /^\d{1,15}$/;
