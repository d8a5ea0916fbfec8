/**
 * Reads a range of an index in the order of the values (collation.ts). Each page and entry has bounds on where its rows can
 * sort, and the scan opens whatever could still change the result: a page, or the row behind an entry whose text was cut. It
 * does so in waves, so a cold scan takes one round trip for each wave.
 */
import { LIMITS } from "@redoubt/shared";
import type { CollationName, IndexContract, Scalar } from "../../model/contract/contract-json.ts";
import { treeName } from "../../model/names/names.ts";
import { keySpan, sortKey } from "./collation.ts";
import {
  comparatorOf,
  type CompareEntries,
  type Entry,
  fieldValue,
  isDescending,
  mayBeCut,
  orderPath,
  orderValue,
  scalarOf,
} from "./index-entries.ts";
import { asPage, ROOT } from "./index-tree.ts";
import { LimitExceeded, type ObjectReader } from "./object-reader.ts";
import { INNER_SIZE_MAX, LEAF_SIZE_MAX } from "./page-layout.ts";
import { indexedRow, type RowSource } from "./stored-names.ts";

/** Sort keys of the order fields and then the object's key, or the first few of these. */
export type Position = readonly Scalar[];

export interface SortedRange extends RowSource {
  readonly name: string;
  readonly index: IndexContract;
  /** One for each order field. */
  readonly collations: readonly CollationName[];
  readonly groups: readonly Entry[];
  /** Inclusive by default; empty for an open end. */
  readonly first: Position;
  readonly last: Position;
  readonly excludesFirst?: boolean;
  readonly excludesLast?: boolean;
  /** Exclusive. */
  readonly after: Position | undefined;
}

interface Bounds {
  readonly earliest: Position;
  readonly latest: Position;
}

interface PageItem extends Bounds {
  readonly kind: "page";
  readonly group: Entry;
  readonly id: number;
  readonly height: number | undefined;
  /** The separators around it, without group columns; undefined where the group begins or ends. */
  readonly lower: Entry | undefined;
  readonly upper: Entry | undefined;
}

export interface RowItem extends Bounds {
  /** `cut`: a value may be longer than the entry shows. */
  readonly kind: "row" | "cut";
  /** The order values and the key. */
  readonly values: Entry;
}

type Item = PageItem | RowItem;

/** Bounds the work on index pages that a compromised server wrote and no test has rejected yet. */
const STEPS_MAX = 1_000_000;

const compareGroups = comparatorOf([]);

export const positionOf = (collations: readonly CollationName[], values: Entry): Position =>
  values.map((value, column) => sortKey(collations[column] ?? "plain", value));

export class SortedScan {
  readonly #reader: ObjectReader;
  readonly #range: SortedRange;
  readonly #descending: readonly boolean[];
  readonly #compare: CompareEntries;
  #steps = 0;

  constructor(reader: ObjectReader, range: SortedRange) {
    this.#reader = reader;
    this.#range = range;
    this.#descending = range.index.order.map(isDescending);
    this.#compare = comparatorOf(this.#descending);
  }

  /** The first `wanted` rows, of which the first `skipped` are only counted. Undefined when objects are missing. */
  take(wanted: number, skipped: number): RowItem[] | undefined {
    let items = this.#range.groups.map((group): Item => this.#page(group, ROOT, undefined, undefined, undefined));
    for (;;) {
      this.#spend(items.length);
      items.sort((a, b) => this.#compare(a.latest, b.latest) || b.latest.length - a.latest.length);
      const wave = new Set(this.#nextWave(items, wanted, skipped));
      if (wave.size === 0) return items.slice(0, wanted) as RowItem[];
      const opened = items.map((item) => (wave.has(item) ? this.#open(item) : item));
      if (opened.includes(undefined)) return undefined;
      items = opened.flat() as Item[];
    }
  }

  /** The row's order values in full, and its key. Undefined when its object is missing. */
  valuesOf({ kind, values }: RowItem): Entry | undefined {
    if (kind === "row") return values;
    const key = String(values.at(-1));
    const row = indexedRow(this.#reader, this.#range, key);
    if (row === undefined) return undefined;
    return [...this.#range.index.order.map((field) => scalarOf(fieldValue(row, orderPath(field)))), key];
  }

  /** `items` are sorted by their latest position. */
  #nextWave(items: readonly Item[], wanted: number, skipped: number): Item[] {
    const doubtful = items.filter((item) => item.kind === "cut" && !this.#isPlaced(item));
    if (doubtful.length > 0) return doubtful;
    // Pages are taken to be full. If they are not, the next wave goes further.
    let end = 0;
    for (let rows = 0; end < items.length && rows < wanted; end++) rows += rowsAtMost(items[end] as Item);
    const limit = items[end - 1]?.latest ?? [];
    const isEstimate = items.slice(0, end).some(({ kind }) => kind === "page");
    const pages = items.filter(({ kind, earliest }, at) => {
      if (kind !== "page") return false;
      const order = this.#compare(earliest, limit);
      return at < end || order < 0 || (order === 0 && (!isEstimate || earliest.length < limit.length));
    });
    return pages.length > 0 || skipped >= end ? pages : this.#ties(items, (items[skipped] as Item).latest, limit);
  }

  /** The cut entries between two positions that cannot be told from a neighbour. */
  #ties(items: readonly Item[], from: Position, to: Position): Item[] {
    const isTied = (item: Item, other: Item | undefined): boolean =>
      other !== undefined && this.#compare(item.latest, other.latest) === 0;
    return items.filter(
      (item, at) =>
        item.kind === "cut" &&
        this.#compare(item.latest, from) >= 0 &&
        this.#compare(item.latest, to) <= 0 &&
        (isTied(item, items[at - 1]) || isTied(item, items[at + 1])),
    );
  }

  /** Whether a cut entry is inside the range, and overlaps only entries that were cut to the same text. */
  #isPlaced({ earliest, latest }: Item): boolean {
    const { after, collations } = this.#range;
    return (
      collations[earliest.length - 1] === "plain" &&
      !this.#precedesRange(earliest) &&
      !this.#followsRange(latest) &&
      (after === undefined || this.#compare(earliest, after) > 0)
    );
  }

  #precedesRange(position: Position): boolean {
    const order = this.#compare(position, this.#range.first);
    return this.#range.excludesFirst ? order <= 0 : order < 0;
  }

  #followsRange(position: Position): boolean {
    const order = this.#compare(position, this.#range.last);
    return this.#range.excludesLast ? order >= 0 : order > 0;
  }

  #mayMatch({ kind, earliest, latest }: Item): boolean {
    const { after } = this.#range;
    if (this.#precedesRange(latest) || this.#followsRange(earliest)) return false;
    return after === undefined || this.#compare(latest, after) >= (kind === "row" ? 1 : 0);
  }

  #open(item: Item): Item[] | undefined {
    if (item.kind === "page") return this.#contentOf(item)?.filter((each) => this.#mayMatch(each));
    const values = this.valuesOf(item);
    return values && [this.#row(values)].filter((each) => this.#mayMatch(each));
  }

  #contentOf({ group, id, height, lower, upper }: PageItem): Item[] | undefined {
    const value = this.#reader.get(treeName(this.#range.type, this.#range.name) + id);
    if (value === undefined) return undefined;
    const { entries, children, height: own = 0 } = asPage(value, height);
    this.#spend(entries.length);
    const width = this.#descending.length + 1;
    const sides = entries.map((entry) => compareGroups(entry, group));
    const stored = storedColumn(width);
    const inGroup = (at: number): Entry | undefined =>
      sides[at] === 0 ? entries[at]?.slice(group.length, group.length + width).map(stored) : undefined;
    // A plain loop, because few entries of a page are in the group and `flatMap` is slow to skip the others.
    const items: Item[] = [];
    for (let at = 0; at < (children ?? entries).length; at++) {
      if (!children) {
        const values = inGroup(at);
        if (values) items.push(this.#entry(values));
      } else if (!((sides[at] ?? 0) < 0 || (sides[at - 1] ?? 0) > 0))
        items.push(this.#page(group, children[at] as number, own - 1, inGroup(at - 1) ?? lower, inGroup(at) ?? upper));
    }
    return items;
  }

  #page(
    group: Entry,
    id: number,
    height: number | undefined,
    lower: Entry | undefined,
    upper: Entry | undefined,
  ): Item {
    return { kind: "page", group, id, height, lower, upper, ...this.#between(lower, upper) };
  }

  #entry(values: Entry): RowItem {
    const isCut = values.slice(0, -1).some(mayBeCut);
    return isCut ? { kind: "cut", values, ...this.#between(values, values) } : this.#row(values);
  }

  #row(values: Entry): RowItem {
    const position = positionOf(this.#range.collations, values);
    return { kind: "row", values, earliest: position, latest: position };
  }

  /** Columns in which both entries agree are known. The first other one has a span, and nothing is known of the rest. */
  #between(lower: Entry | undefined, upper: Entry | undefined): Bounds {
    const { collations } = this.#range;
    let column = 0;
    if (lower && upper)
      while (column < collations.length && lower[column] === upper[column] && !mayBeCut(lower[column])) column++;
    const known = positionOf(collations, lower?.slice(0, column) ?? []);
    const isReversed = this.#descending[column] ?? false;
    const [low, high] = isReversed ? [upper, lower] : [lower, upper];
    const [least, greatest] = keySpan(collations[column] ?? "plain", low?.[column], high?.[column]);
    return { earliest: [...known, isReversed ? greatest : least], latest: [...known, isReversed ? least : greatest] };
  }

  #spend(steps: number): void {
    this.#steps += steps;
    if (this.#steps > STEPS_MAX) throw new LimitExceeded("a query has to sort too many index entries");
  }
}

const rowsAtMost = (item: Item): number =>
  item.kind === "page" ? LEAF_SIZE_MAX * INNER_SIZE_MAX ** (item.height ?? 0) : 1;

/** Changes nothing in an entry that index maintenance wrote, and bounds the size of any other. */
const storedColumn =
  (width: number) =>
  (value: Scalar, column: number): Scalar =>
    column === width - 1 ? String(value).slice(0, LIMITS.objectNameBytesMax) : orderValue(value);
