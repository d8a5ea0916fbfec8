/**
 * An index is a B+ tree whose pages are objects, or rows of a replica. An insert or a removal rewrites one leaf, and its parent
 * only on a split or a merge, so the bytes written do not grow with the index. Everything here is deterministic: testers
 * repeat it and compare the pages.
 */
import type { CompareEntries, Entry } from "./index-entries.ts";
import { cutOf, INNER_SIZE_MAX, isOverfull, isUnderfull } from "./page-layout.ts";

/** In an inner page, `children[i]` holds the entries from `entries[i - 1]` up to but excluding `entries[i]`. */
export interface Page {
  readonly entries: readonly Entry[];
  readonly children?: readonly number[];
  /** Levels below this page; absent in a leaf. */
  readonly height?: number;
}

export const ROOT = 0;
const HEIGHT_MAX = 12;
const EMPTY: Page = { entries: [] };

/** A stored value as a page. Throws for one that index maintenance cannot have written. */
export function asPage(value: unknown, expectedHeight: number | undefined): Page {
  if (value === null) return EMPTY;
  const page = value as Page;
  const height = page.height ?? 0;
  const isShaped =
    Array.isArray(page.entries) &&
    page.entries.length < INNER_SIZE_MAX &&
    (height === 0 ? page.children === undefined : page.children?.length === page.entries.length + 1);
  const isInPlace = Number.isInteger(height) && height >= 0 && height <= HEIGHT_MAX;
  if (!isShaped || !isInPlace || height !== (expectedHeight ?? height)) throw new Error("an index page is malformed");
  return page;
}

/** The objects as index maintenance sees them, with its own writes. `get` throws for an object that is missing. */
export interface PageStore {
  get(object: string): unknown;
  set(object: string, value: unknown): void;
}

export const LAST = "last";
const UPCOMING_PAGES = 15;

/** If this is a write of a tree's highest page number, the pages from that number on. */
export function upcomingPages(object: string, value: unknown): string[] {
  if (!object.startsWith("$index/") || !object.endsWith(`/${LAST}`)) return [];
  const tree = object.slice(0, -LAST.length);
  return Array.from({ length: 1 + UPCOMING_PAGES }, (_, step) => tree + (Number(value) + step));
}

function split(
  { entries, children, height }: Page,
  middle: number,
): readonly [left: Page, separator: Entry, right: Page] {
  const separator = entries[middle] as Entry;
  if (!children) return [{ entries: entries.slice(0, middle) }, separator, { entries: entries.slice(middle) }];
  return [
    { entries: entries.slice(0, middle), children: children.slice(0, middle + 1), height },
    separator,
    { entries: entries.slice(middle + 1), children: children.slice(middle + 1), height },
  ];
}

function join(left: Page, separator: Entry, right: Page): Page {
  if (!left.children) return { entries: [...left.entries, ...right.entries] };
  const children = [...left.children, ...(right.children ?? [])];
  return { entries: [...left.entries, separator, ...right.entries], children, height: left.height };
}

export class IndexTree {
  readonly #store: PageStore;
  readonly #name: string;
  readonly #compare: CompareEntries;
  /** A name that is built anew must be flattened and hashed anew for each lookup. */
  readonly #names = new Map<number, string>();
  /** The entry just removed was the first of its leaf, so a page above may have it as a separator. */
  #wasFirst = false;

  constructor(store: PageStore, name: string, compare: CompareEntries) {
    this.#store = store;
    this.#name = name;
    this.#compare = compare;
  }

  /** Inserts or removes the entry. Returns false if nothing changed. */
  update(entry: Entry, isPresent: boolean): boolean {
    this.#wasFirst = false;
    const before = this.#load(ROOT, undefined);
    const root = this.#updated(before, entry, isPresent);
    if (!root) return false;
    const [onlyChild] = root.children?.length === 1 ? root.children : [];
    if (isOverfull(root)) {
      const [left, separator, right] = this.#splitNear(root, entry);
      const children = [this.#add(left), this.#add(right)];
      this.#save(ROOT, { entries: [separator], children, height: (root.height ?? 0) + 1 });
    } else if (onlyChild !== undefined) {
      this.#save(ROOT, this.#load(onlyChild, (root.height ?? 1) - 1));
      this.#save(onlyChild, null);
    } else if (root !== before) this.#save(ROOT, root);
    if (this.#wasFirst) this.#replaceSeparator(entry);
    return true;
  }

  /** Puts the next entry in the place of a removed one, whose values must not outlive their row. */
  #replaceSeparator(removed: Entry): void {
    let id = ROOT;
    let page = this.#load(id, undefined);
    let holder: { readonly id: number; readonly page: Page; readonly at: number } | undefined;
    while (page.children) {
      const at = this.#positionAfter(page.entries, removed);
      if (at > 0 && this.#compare(page.entries[at - 1] as Entry, removed) === 0) holder = { id, page, at: at - 1 };
      id = page.children[at] as number;
      page = this.#load(id, (page.height ?? 1) - 1);
    }
    const [next] = page.entries;
    if (holder && next) this.#save(holder.id, { ...holder.page, entries: holder.page.entries.with(holder.at, next) });
  }

  /** The entries just before and after this one, if they agree with it in the first `columns`. It need not be in the tree. */
  neighbours(entry: Entry, columns: number): Entry[] {
    const group = entry.slice(0, columns);
    const inGroup = (other: Entry | undefined) => (other && this.#compare(other, group) === 0 ? other : undefined);
    const search = ({ entries, children, height = 1 }: Page, step: -1 | 1): Entry | undefined => {
      const position = this.#positionAfter(entries, entry);
      if (!children)
        return step > 0
          ? entries[position]
          : entries.slice(0, position).findLast((other) => this.#compare(other, entry) < 0);
      for (let at = position; ; at += step) {
        const found = search(this.#load(children[at] as number, height - 1), step);
        // Beyond a separator of another group, there is no entry of this one.
        if (found || !inGroup(entries[step > 0 ? at : at - 1])) return found;
      }
    };
    const root = this.#load(ROOT, undefined);
    return [search(root, -1), search(root, 1)].map(inGroup).filter((other) => other !== undefined);
  }

  /** The page after the update, not yet saved; the same page when only pages below it changed; undefined when nothing did. */
  #updated(page: Page, entry: Entry, isPresent: boolean): Page | undefined {
    const { entries, children, height = 1 } = page;
    const at = this.#positionAfter(entries, entry);
    if (!children) {
      const previous = entries[at - 1];
      if (isPresent === (previous !== undefined && this.#compare(previous, entry) === 0)) return undefined;
      this.#wasFirst = !isPresent && at === 1;
      return { entries: isPresent ? entries.toSpliced(at, 0, entry) : entries.toSpliced(at - 1, 1) };
    }
    const id = children[at] as number;
    const before = this.#load(id, height - 1);
    const child = this.#updated(before, entry, isPresent);
    if (!child) return undefined;
    if (child === before) return page;
    if (isOverfull(child)) {
      const [left, separator, right] = this.#splitNear(child, entry);
      this.#save(id, left);
      const withRight = children.toSpliced(at + 1, 0, this.#add(right));
      return { entries: entries.toSpliced(at, 0, separator), children: withRight, height };
    }
    if (isUnderfull(child) && children.length > 1) return this.#merged(page, at, child);
    this.#save(id, child);
    return page;
  }

  #splitNear(page: Page, entry: Entry): ReturnType<typeof split> {
    return split(page, cutOf(page.entries.length, this.#positionAfter(page.entries, entry)));
  }

  /** The number of entries that do not follow `entry`. */
  #positionAfter(entries: readonly Entry[], entry: Entry): number {
    let low = 0;
    for (let high = entries.length; low < high;) {
      const middle = (low + high) >> 1;
      if (this.#compare(entries[middle] as Entry, entry) > 0) high = middle;
      else low = middle + 1;
    }
    return low;
  }

  /** Joins a child that became too small with a neighbour, and splits the result evenly if it is too large. */
  #merged({ entries, children = [], height = 1 }: Page, at: number, child: Page): Page {
    const first = Math.max(0, at - 1);
    const [leftId, rightId] = [children[first] as number, children[first + 1] as number];
    const left = first === at ? child : this.#load(leftId, height - 1);
    const right = first === at ? this.#load(rightId, height - 1) : child;
    const joined = join(left, entries[first] as Entry, right);
    if (!isOverfull(joined)) {
      this.#save(leftId, joined);
      this.#save(rightId, null);
      return { entries: entries.toSpliced(first, 1), children: children.toSpliced(first + 1, 1), height };
    }
    const [newLeft, separator, newRight] = split(joined, joined.entries.length >> 1);
    this.#save(leftId, newLeft);
    this.#save(rightId, newRight);
    return { entries: entries.with(first, separator), children, height };
  }

  #nameOf(id: number): string {
    const name = this.#names.get(id) ?? this.#name + id;
    this.#names.set(id, name);
    return name;
  }

  #load(id: number, height: number | undefined): Page {
    return asPage(this.#store.get(this.#nameOf(id)), height);
  }

  #save(id: number, page: Page | null): void {
    this.#store.set(this.#nameOf(id), page);
  }

  /** Saves a page under the next free number. */
  #add(page: Page): number {
    const counter = this.#name + LAST;
    const id = Number(this.#store.get(counter) ?? ROOT) + 1;
    this.#store.set(counter, id);
    this.#save(id, page);
    return id;
  }
}
