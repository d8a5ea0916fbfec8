/**
 * Compares one index or unique entry with the objects of its type. The caller feeds it both from one snapshot. Of a local
 * index it checks only the records, because each replica audits its own pages.
 */
import { INDEX_EXAMPLES_MAX, type IndexDifference } from "@redoubt/shared";
import type { IndexContract, ObjectContract } from "../../model/contract/contract-json.ts";
import { countName, countsPrefix, holdersPrefix, keyOfObject, treeName } from "../../model/names/names.ts";
import { jsonEqual } from "../../model/values/json-values.ts";
import { withRow } from "./group-totals.ts";
import { differsIn, type Entry, indexComparator } from "./index-entries.ts";
import { IndexTallies } from "./index-tallies.ts";
import { asPage, LAST, type Page, ROOT } from "./index-tree.ts";
import { entriesOf } from "./object-entries.ts";
import { holderOf, type IndexPart, type IndexRecord, recordsOf, uniqueEntryOf } from "./stored-names.ts";

/** Null stands for what does not exist. */
export interface AuditedRow {
  readonly object: string;
  readonly stored: unknown;
  /** In the current schema. */
  readonly value: unknown;
  /** The object with the same key under {@link IndexAudit.recordsPrefix}. */
  readonly record: unknown;
}

/** A page, and what its parent requires of it. */
interface Place {
  readonly id: number;
  readonly height?: number;
  readonly from?: Entry | undefined;
  readonly before?: Entry | undefined;
}

export class IndexAudit {
  readonly part: IndexPart;
  readonly recordsPrefix: string | undefined;
  /** Of the counts or unique values, which go to {@link takeDerived}. */
  readonly derivedPrefix: string | undefined;
  readonly #type: ObjectContract;
  readonly #index: IndexContract | undefined;
  readonly #tallies: IndexTallies;
  readonly #staleRecords: string[] = [];
  #isMalformed = false;

  constructor(type: ObjectContract, part: IndexPart, salt: string) {
    this.part = part;
    this.#type = type;
    this.#index = part.kind === "index" ? type.indexes?.[part.stored] : undefined;
    this.recordsPrefix = recordsOf(type, part.stored);
    const prefixOf = this.#index ? countsPrefix : holdersPrefix;
    this.derivedPrefix = this.#index?.uncounted || this.#index?.local ? undefined : prefixOf(type.type, part.stored);
    this.#tallies = new IndexTallies(this.#index, salt);
  }

  takeRow(row: AuditedRow): void {
    const { object, value } = row;
    const index = this.#index;
    if (this.#staleRecords.length < INDEX_EXAMPLES_MAX && this.#isStale(row)) this.#staleRecords.push(object);
    if (!index) {
      const holder = this.#holderOf(value);
      if (holder !== undefined) this.#tallies.values.add(holder, 1n, object);
      return;
    }
    if (index.local) return;
    for (const entry of entriesOf(index, keyOfObject(object), value)) {
      this.#tallies.entries.add(entry, 1n, object);
      if (index.uncounted) continue;
      const counter = countName(this.#type.type, this.part.stored, entry.slice(0, index.by.length));
      this.#tallies.addTotals(counter, withRow(index, null, value, 1), 1n);
    }
  }

  #holderOf(value: unknown): string | undefined {
    const entry = uniqueEntryOf(this.#type, this.part);
    return entry && holderOf(this.#type, entry, value);
  }

  #isStale({ stored, value, record: given }: AuditedRow): boolean {
    const [record, { part }] = [given as IndexRecord | null, this];
    if (record && !this.#index) return record.holders[part.stored] !== this.#holderOf(value);
    const indexed = record ? record.values : stored;
    return !jsonEqual(indexed, value) && part.fields.some((field) => differsIn(field, indexed, value));
  }

  takeDerived(object: string, value: unknown): void {
    if (value === null) return;
    if (this.#index) this.#tallies.addTotals(object, value, -1n);
    else this.#tallies.values.add(object, -1n, `${this.#type.type}/${value}`);
  }

  /** Walks the tree from its root, as queries do. Yields names, and is answered with their values. */
  *walk(pagesPerRead: number): Generator<string[], void, readonly unknown[]> {
    const index = this.#index;
    if (!index || index.local) return;
    const tree = treeName(this.#type.type, this.part.stored);
    const [last] = yield [tree + LAST];
    for (const open: Place[] = [{ id: ROOT }]; open.length > 0;) {
      const places = open.splice(-pagesPerRead);
      const values = yield places.map(({ id }) => tree + id);
      for (const [at, place] of places.entries()) {
        const page = place.id <= Number(last) ? pageIn(index, place, values[at]) : undefined;
        if (page) open.push(...this.#takePage(page, place));
        else this.#isMalformed = true;
      }
    }
  }

  /** Returns the places of its children. */
  #takePage({ entries, children, height = 0 }: Page, { from, before }: Place): Place[] {
    if (children)
      return children.map((id, at) => ({
        id,
        height: height - 1,
        from: entries[at - 1] ?? from,
        before: entries[at] ?? before,
      }));
    for (const entry of entries) this.#tallies.entries.add(entry, -1n, `${this.#type.type}/${entry.at(-1)}`);
    return [];
  }

  get result(): { differences: IndexDifference[]; examples: string[] } {
    const { differences } = this.#tallies;
    if (this.#isMalformed) differences.push("pages");
    if (this.#staleRecords.length > 0) differences.push("records");
    const examples = new Set([...this.#staleRecords, ...this.#tallies.examples]);
    return { differences, examples: [...examples].sort().slice(0, INDEX_EXAMPLES_MAX) };
  }
}

/** Undefined unless the value is a page whose entries are in order and within the place's bounds. */
function pageIn(index: IndexContract, { id, height, from, before }: Place, value: unknown): Page | undefined {
  if (value === null && id !== ROOT) return undefined;
  const compare = indexComparator(index);
  try {
    const page = asPage(value, height);
    const isInOrder = page.entries.every((entry, at) => {
      const next = page.entries[at + 1] ?? before;
      return (!from || compare(from, entry) <= 0) && (!next || compare(entry, next) < 0);
    });
    return isInOrder ? page : undefined;
  } catch {
    return undefined;
  }
}
