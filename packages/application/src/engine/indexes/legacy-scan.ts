/**
 * Queries of bundles whose contract names no collations. They compare index keys instead of values. A bundle's workers contain
 * the query code that it was built with, and the servers around them must read exactly the same objects, so this cannot change.
 */
import type { IndexContract, Scalar } from "../../model/contract/contract-json.ts";
import { encodeCursor } from "./cursor.ts";
import {
  comparatorOf,
  type CompareEntries,
  type Entry,
  indexComparator,
  isDescending,
  orderValue,
} from "./index-entries.ts";
import { asPage, ROOT } from "./index-tree.ts";
import type { ObjectReader } from "./object-reader.ts";
import { INNER_SIZE_MAX, LEAF_SIZE_MAX } from "./page-layout.ts";

/** The rows that match a query. Both methods return undefined when objects are missing. */
export interface Rows {
  page(): { readonly keys: readonly string[]; readonly next: string | null } | undefined;
  count(most: number): number | undefined;
}

interface Window {
  readonly limit: number;
  readonly offset: number;
  readonly after: Entry | undefined;
  readonly min: unknown;
  readonly max: unknown;
}

export function legacyRows(
  reader: ObjectReader,
  tree: string,
  index: IndexContract,
  groups: readonly Entry[],
  window: Window,
): Rows {
  const scan = (after: Entry | undefined, wanted: number): Entry[] | undefined =>
    scanGroups(
      (group, each) => scanRange(reader, tree, rangeOf(index, group, window, after), each),
      groups,
      comparatorOf(index.order.map(isDescending)),
      wanted,
    );
  return {
    count: (most) => scan(undefined, most)?.length,
    page() {
      const end = window.offset + window.limit;
      const entries = scan(window.after, end + 1);
      if (!entries) return undefined;
      const page = entries.slice(window.offset, end);
      const last = entries.length > end ? page.at(-1) : undefined;
      return { keys: page.map((entry) => String(entry.at(-1))), next: last ? encodeCursor(last) : null };
    },
  };
}

function rangeOf(index: IndexContract, group: Entry, { min, max }: Window, after: Entry | undefined): EntryRange {
  const compare = indexComparator(index);
  const bound = (value: unknown): Entry => (value === undefined ? group : [...group, orderValue(value)]);
  const [first, last] = isDescending(index.order[0] ?? "") ? [bound(max), bound(min)] : [bound(min), bound(max)];
  const cursor = after && [...group, ...after];
  return {
    isBefore: (entry) => compare(entry, first) < 0 || (cursor !== undefined && compare(entry, cursor) <= 0),
    isPast: (entry) => compare(entry, last) > 0,
  };
}

interface EntryRange {
  /** True up to the start of the range. */
  isBefore(entry: Entry): boolean;
  /** True from the end of the range on. */
  isPast(entry: Entry): boolean;
}

/** The first `wanted` entries of the range; undefined when pages are missing. A missing page is taken to be full. */
function scanRange(reader: ObjectReader, tree: string, range: EntryRange, wanted: number): Entry[] | undefined {
  const found: Entry[] = [];
  let assumed = 0;
  const wantsMore = (): boolean => found.length + assumed < wanted;
  const visit = (id: number, height: number | undefined): boolean => {
    const value = reader.get(tree + id);
    if (value === undefined) {
      assumed += LEAF_SIZE_MAX * INNER_SIZE_MAX ** (height ?? 0);
      return wantsMore();
    }
    const { entries, children, height: own = 0 } = asPage(value, height);
    if (!children) {
      for (const entry of entries) {
        if (range.isBefore(entry)) continue;
        if (range.isPast(entry)) return false;
        found.push(entry);
        if (!wantsMore()) return false;
      }
      return true;
    }
    for (const [at, child] of children.entries()) {
      const [lower, upper] = [entries[at - 1], entries[at]];
      if (upper && range.isBefore(upper)) continue;
      if ((lower && range.isPast(lower)) || !visit(child, own - 1)) return false;
    }
    return true;
  };
  visit(ROOT, undefined);
  return assumed > 0 ? undefined : found;
}

/**
 * The first `wanted` entries of several groups in one order, without their group columns. It takes a few entries of each
 * group and then twice as many of those groups that may still contribute. Undefined when pages are missing.
 */
function scanGroups(
  scan: (group: Entry, wanted: number) => Entry[] | undefined,
  groups: readonly Entry[],
  compare: CompareEntries,
  wanted: number,
): Entry[] | undefined {
  const taken = new Map<Entry, Entry[]>();
  let open = groups;
  for (let each = Math.ceil(wanted / Math.max(1, groups.length)); ; each = Math.min(wanted, 2 * each)) {
    const scans = open.map((group) => scan(group, each)?.map((entry) => entry.slice(group.length)));
    if (scans.includes(undefined)) return undefined;
    for (const [at, group] of open.entries()) taken.set(group, scans[at] ?? []);
    const merged = [...taken.values()].flat().sort(compare).slice(0, wanted);
    const last = merged[wanted - 1];
    open = open.filter((group) => {
      const end = taken.get(group)?.[each - 1];
      return end !== undefined && (last === undefined || compare(end, last) < 0);
    });
    if (open.length === 0 || each === wanted) return merged;
  }
}

/** The first `wanted` distinct values of an index's first column; undefined when pages are missing. */
export function scanDistinct(reader: ObjectReader, tree: string, wanted: number): Scalar[] | undefined {
  const found = new Set<Scalar>();
  let missing = 0;
  const visit = (id: number, height: number | undefined): void => {
    const value = reader.get(tree + id);
    if (value === undefined) {
      missing++;
      return;
    }
    const { entries, children, height: own = 0 } = asPage(value, height);
    if (!children) for (const [first = null] of entries) found.add(first);
    for (const [at, child] of children?.entries() ?? []) {
      if (found.size + missing >= wanted) return;
      const [lower, upper] = [entries[at - 1], entries[at]];
      // No page is empty, so one between two equal values holds that value and no other.
      if (lower && upper && lower[0] === upper[0]) found.add(lower[0] ?? null);
      else visit(child, own - 1);
    }
  };
  visit(ROOT, undefined);
  return missing > 0 ? undefined : [...found].slice(0, wanted);
}
