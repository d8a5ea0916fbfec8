/** The tallies of an audit. They all balance if the index agrees with the objects. */
import type { IndexDifference } from "@redoubt/shared";
import type { IndexContract } from "../../model/contract/contract-json.ts";
import { countIn, sumIn } from "./group-totals.ts";
import { Tally } from "./tally.ts";

const KINDS = ["entries", "counts", "sums", "values", "pages"] as const;

export class IndexTallies {
  readonly entries: Tally;
  readonly counts: Tally;
  readonly sums: Tally;
  readonly values: Tally;
  readonly pages: Tally;
  readonly #sums: readonly string[];

  /** `index` is undefined for a unique entry. */
  constructor(index: IndexContract | undefined, salt: string) {
    this.entries = new Tally(salt);
    this.counts = new Tally(salt);
    this.sums = new Tally(salt);
    this.values = new Tally(salt);
    this.pages = new Tally(salt);
    this.#sums = index?.sum ?? [];
  }

  addTotals(counter: string, totals: unknown, sign: bigint): void {
    this.counts.add(counter, sign * BigInt(countIn(totals)));
    for (const at of this.#sums.keys()) this.sums.add([counter, at], sign * sumIn(totals, at));
  }

  get differences(): IndexDifference[] {
    return KINDS.filter((kind) => !this[kind].isBalanced);
  }

  /** Objects that are concerned. */
  get examples(): string[] {
    return [...this.entries.labels, ...this.values.labels];
  }
}
