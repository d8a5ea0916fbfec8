/**
 * An index that each replica keeps itself (ADR 0059). Its entries follow from the stored bytes and its definition alone,
 * so all application versions with that definition share it. Its pages are named without the index's prefix.
 */
import { canonicalJson, parseStored } from "@redoubt/shared";
import type { ContractJson, IndexContract, ObjectContract } from "../../model/contract/contract-json.ts";
import { countsPrefix, groupDigest, treeName } from "../../model/names/names.ts";
import { memoized } from "../../model/values/memoized.ts";
import { withRow } from "./group-totals.ts";
import { type CompareEntries, type Entry, indexComparator, mayBeCut } from "./index-entries.ts";
import { changedEntries, isUnaffected } from "./index-store.ts";
import { IndexTree, type PageStore, ROOT } from "./index-tree.ts";
import { LocalAudit } from "./local-audit.ts";
import { heapBytesOfPage, PAGE_NUMBER } from "./page-layout.ts";
import { type IndexRecord, recordsOf } from "./stored-names.ts";

/** A page or a count. Null: it does not exist. Undefined: the caller cannot use this index at present. */
export type ReadPage = (definition: string, page: string) => unknown;

/** The stored bytes of an object, and of the record that a build left for it. Null stands for what does not exist. */
export interface IndexedRow {
  readonly object: string | null;
  readonly record: string | null;
}

interface Definition {
  readonly type: string;
  readonly index: IndexContract;
  readonly records?: string;
}

export function definitionOf(type: ObjectContract, stored: string): string {
  const records = recordsOf(type, stored);
  return canonicalJson({ type: type.type, index: type.indexes?.[stored], ...(records !== undefined && { records }) });
}

/** By the name prefixes of their pages and counts: the definitions of these types' local indexes. */
export function localPrefixesOf(types: Iterable<ObjectContract>): Map<string, string> {
  const prefixes = new Map<string, string>();
  for (const type of types)
    for (const [stored, { local }] of Object.entries(type.indexes ?? {}))
      for (const prefixOf of local ? [treeName, countsPrefix] : [])
        prefixes.set(prefixOf(type.type, stored), definitionOf(type, stored));
  return prefixes;
}

export const localIndexesOf = memoized(({ objects }: ContractJson) => localPrefixesOf(Object.values(objects)));

/** All indexes of a type take the same change, one after another. */
const lastParsed = [0, 1].map(() => ({ bytes: "null", value: null as unknown }));

function parsed(bytes: string | null, side: 0 | 1): unknown {
  const last = lastParsed[side] as (typeof lastParsed)[number];
  if (bytes === null) return null;
  if (bytes === last.bytes) return last.value;
  last.bytes = bytes;
  try {
    last.value = JSON.parse(parseStored(bytes).text);
  } catch {
    // No test passes such bytes. Throwing would have the replica rebuild the index without end.
    last.value = null;
  }
  return last.value;
}

function indexedValue({ object, record }: IndexedRow, side: 0 | 1): unknown {
  const value = parsed(object, side);
  // A row has fields. An array stands for an erased version.
  return value === null || Array.isArray(value)
    ? null
    : ((parsed(record, side) as IndexRecord | null)?.values ?? value);
}

/** A string that was cut keeps the whole one in memory. */
const detached = (entry: Entry): Entry => (entry.some(mayBeCut) ? JSON.parse(JSON.stringify(entry)) : entry);

export class LocalIndex {
  /** Name prefixes, which the object's key follows. */
  readonly objects: string;
  readonly records: string | undefined;
  /** For an administrator. */
  readonly title: string;
  readonly #type: string;
  readonly #index: IndexContract;
  readonly #compare: CompareEntries;

  constructor(definition: string) {
    const { type, index, records } = JSON.parse(definition) as Definition;
    this.objects = `${type}/`;
    this.records = records;
    const columns = [
      index.by.length > 0 && `by ${index.by.join(", ")}`,
      index.order.length > 0 && `in the order ${index.order.join(", ")}`,
    ];
    this.title = [`the index of ${type}`, ...columns.filter(Boolean)].join(" ");
    this.#type = type;
    this.#index = index;
    this.#compare = indexComparator(index);
  }

  /** Totals follow what the tree really gained and lost, so a build may meet a row that a change has indexed already. */
  update(pages: PageStore, key: string, before: IndexedRow, after: IndexedRow): void {
    const index = this.#index;
    const change = { before: indexedValue(before, 0), after: indexedValue(after, 1) };
    if (isUnaffected(index, change)) return;
    const tree = new IndexTree(pages, "", this.#compare);
    changedEntries(index, key, change, (entry, isPresent) => {
      if (!tree.update(detached(entry), isPresent) || index.uncounted) return;
      const counter = groupDigest(entry.slice(0, index.by.length));
      const row = isPresent ? change.after : change.before;
      pages.set(counter, withRow(index, pages.get(counter), row, isPresent ? 1 : -1));
    });
  }

  /** @param salt unknown to whoever writes the objects */
  audit(salt: string) {
    const audit = new LocalAudit(this.#type, this.#index, salt);
    return {
      countRow: (key: string, row: IndexedRow, sign: 1 | -1) => audit.countRow(key, indexedValue(row, 0), sign),
      findRow: (pages: PageStore, key: string, row: IndexedRow) => audit.findRow(pages, key, indexedValue(row, 0)),
      countPage: audit.countPage.bind(audit),
      findPage: audit.findPage.bind(audit),
      result: () => audit.result,
    };
  }

  /** Such a page is only asked for if its parent names it. */
  mustExist(page: string): boolean {
    return PAGE_NUMBER.test(page) && page !== String(ROOT);
  }

  heapBytesOf(value: unknown): number {
    return heapBytesOfPage(value);
  }
}
