/** Applies a version's `noOverlap` entries to the changes of versions that lacked them, and so kept no index of the ranges. */
import { isErased } from "@redoubt/shared";
import {
  type ContractJson,
  enforces,
  type ObjectContract,
  RangeHistory,
  rangeIndexesOf,
} from "@redoubt/application/internal";
import { AdministrationError } from "../../api/actor.ts";
import type { Upgrader } from "../versions/current-values.ts";
import type { Judgement } from "./judge.ts";
import type { HistoryChange, HistoryCursor, HistoryWrite, ValuePages } from "./stream-types.ts";

/** Characters of the ranges that a history check keeps in memory, about 100 for each. @limit Administration */
const RANGE_CHARACTERS_MAX = 256 * 1024 * 1024;
/** Overlapping ranges at which a history check gives up. @limit Administration */
const OVERLAPPING_MAX = 10_000;

export interface PastRangesParts {
  /** Of the version that judges. */
  readonly contract: ContractJson;
  /** Of all versions that have served; undefined for one whose bundle is lost. */
  readonly served: readonly (ContractJson | undefined)[];
  readonly upgrader: Pick<Upgrader, "currentValues">;
}

type Write = Omit<HistoryWrite, "number">;

export class PastRanges {
  readonly #upgrader: PastRangesParts["upgrader"];
  readonly #followed: { readonly type: ObjectContract; readonly histories: readonly RangeHistory[] }[];
  /** Objects whose range at this point of the history is erased. */
  readonly #erased = new Set<string>();

  constructor({ contract, served, upgrader }: PastRangesParts) {
    this.#upgrader = upgrader;
    this.#followed = Object.values(contract.objects).flatMap((type) => {
      const histories = rangeIndexesOf(type)
        .filter((index) => !served.every((each) => each && enforces(each.objects[type.type] ?? type, index)))
        .map((index) => new RangeHistory(index));
      return histories.length > 0 ? { type, histories } : [];
    });
  }

  /** For a check that does not begin with the first change. */
  async load(values: ValuePages, at: HistoryCursor, signal: AbortSignal): Promise<void> {
    for (const { type } of this.#followed)
      for await (const page of values(`${type.type}/`, at)) {
        signal.throwIfAborted();
        await this.#take(page.map(([object, bytes]) => ({ object, before: null, after: bytes ?? "null" })));
      }
  }

  /** Every such change must be given to {@link take}, whether it is judged or not. */
  follows(written: readonly { readonly object: string }[]): boolean {
    return this.#followed.some(({ type }) => written.some(({ object }) => object.startsWith(`${type.type}/`)));
  }

  /** The changes that created an overlap, or may have done so with an erased range. */
  async take(changes: readonly HistoryChange[]): Promise<Map<HistoryChange, Judgement>> {
    const reports = new Map<HistoryChange, Judgement>();
    for (const change of changes.filter(({ writes }) => this.follows(writes))) {
      const [report] = await this.#take(change.writes);
      const [erased] = this.#erased;
      if (report !== undefined) reports.set(change, { kind: "fail", check: "invariant", detail: report });
      else if (erased)
        reports.set(change, {
          kind: "unjudged",
          check: "erased",
          detail: `the test needs the range of ${erased}, which was erased`,
        });
    }
    return reports;
  }

  async #take(all: readonly Write[]): Promise<string[]> {
    const reports: string[] = [];
    for (const { type, histories } of this.#followed) {
      const writes = all.filter(({ object }) => object.startsWith(`${type.type}/`));
      for (const { object, after } of writes) isErased(after) ? this.#erased.add(object) : this.#erased.delete(object);
      const valuesOf = (side: "before" | "after") =>
        this.#upgrader.currentValues(
          type,
          writes.map((write) => [write.object, isErased(write[side]) ? "null" : (write[side] ?? "null")]),
        );
      const [before, after] = [await valuesOf("before"), await valuesOf("after")];
      const changes = writes.map(({ object }) => ({
        object,
        before: before.get(object) ?? null,
        after: after.get(object) ?? null,
      }));
      reports.push(...histories.flatMap((history) => history.take(changes) ?? []));
    }
    const total = (field: "characters" | "overlapping"): number =>
      this.#followed.flatMap(({ histories }) => histories).reduce((sum, history) => sum + history[field], 0);
    if (total("overlapping") > OVERLAPPING_MAX)
      throw new AdministrationError("refused", `More than ${OVERLAPPING_MAX} ranges overlap. Is noOverlap right?`);
    if (total("characters") > RANGE_CHARACTERS_MAX)
      throw new AdministrationError(
        "refused",
        "There are too many ranges to compare in memory. Check with a version that has fewer noOverlap entries.",
      );
    return reports;
  }
}
