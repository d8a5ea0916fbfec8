/**
 * Compares a local index with the objects while both change. Rows are added to a tally and pages are subtracted. That is
 * linear, so the caller can take back a row or a page that it has counted, and count its new value.
 */
import type { IndexDifference } from "@redoubt/shared";
import type { IndexContract } from "../../model/contract/contract-json.ts";
import { groupDigest } from "../../model/names/names.ts";
import { withRow } from "./group-totals.ts";
import { indexComparator } from "./index-entries.ts";
import { IndexTallies } from "./index-tallies.ts";
import { asPage, IndexTree, LAST, type PageStore, ROOT } from "./index-tree.ts";
import { entriesOf } from "./object-entries.ts";
import { PAGE_NUMBER } from "./page-layout.ts";

export class LocalAudit {
  readonly #type: string;
  readonly #index: IndexContract;
  readonly #tallies: IndexTallies;
  #isMalformed = false;

  constructor(type: string, index: IndexContract, salt: string) {
    this.#type = type;
    this.#index = index;
    this.#tallies = new IndexTallies(index, salt);
  }

  /** `value` is the indexed one, or null. */
  countRow(key: string, value: unknown, sign: 1 | -1): void {
    const index = this.#index;
    for (const entry of entriesOf(index, key, value)) {
      this.#tallies.entries.add(entry, BigInt(sign), `${this.#type}/${key}`);
      if (index.uncounted) continue;
      const counter = groupDigest(entry.slice(0, index.by.length));
      this.#tallies.addTotals(counter, withRow(index, null, value, 1), BigInt(sign));
    }
  }

  /** Every page but the root must be the child of exactly one, a level above it. Throws if the value is malformed. */
  countPage(name: string, value: unknown, sign: 1 | -1): void {
    if (value === null || name === LAST) return;
    const tallies = this.#tallies;
    if (!PAGE_NUMBER.test(name)) {
      tallies.addTotals(name, value, BigInt(-sign));
      return;
    }
    const { entries, children, height = 0 } = asPage(value, undefined);
    if (Number(name) !== ROOT) tallies.pages.add([Number(name), height], BigInt(sign));
    for (const child of children ?? []) tallies.pages.add([child, height - 1], BigInt(-sign));
    if (!children)
      for (const entry of entries) tallies.entries.add(entry, BigInt(-sign), `${this.#type}/${entry.at(-1)}`);
  }

  /** A search from the root must find each entry, which shows that the pages on its way are in order. */
  findRow(pages: Pick<PageStore, "get">, key: string, value: unknown): void {
    const tree = new IndexTree(
      { get: (page) => pages.get(page), set: () => undefined },
      "",
      indexComparator(this.#index),
    );
    for (const entry of entriesOf(this.#index, key, value)) if (tree.update(entry, true)) this.#isMalformed = true;
  }

  /** A later split must not take the number of this page again. */
  findPage(pages: Pick<PageStore, "get">, name: string): void {
    if (PAGE_NUMBER.test(name) && !(Number(name) <= Number(pages.get(LAST)))) this.#isMalformed = true;
  }

  get result(): { differences: IndexDifference[]; examples: string[] } {
    const { differences, examples } = this.#tallies;
    const isExplained = differences.includes("entries") || differences.includes("pages");
    return { differences: this.#isMalformed && !isExplained ? [...differences, "pages"] : differences, examples };
  }
}
