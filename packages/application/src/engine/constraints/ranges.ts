/**
 * Ranges that must not overlap. Each `noOverlap` entry has an index whose entries are a group, a start, an end and a key. As
 * long as those are disjoint, a new range that overlaps any of them overlaps one of its two neighbours.
 */
import { invariantReport } from "@redoubt/shared";
import { InvariantViolated, withConflict } from "../../authoring/conflict-errors.ts";
import type { IndexContract, ObjectContract } from "../../model/contract/contract-json.ts";
import type { Exclusion } from "../../model/contract/invariant-contract.ts";
import { keyOfObject, treeName } from "../../model/names/names.ts";
import { jsonEqual } from "../../model/values/json-values.ts";
import { memoized } from "../../model/values/memoized.ts";
import { compareScalars, type Entry, indexComparator } from "../indexes/index-entries.ts";
import type { IndexStore, ObjectChange } from "../indexes/index-store.ts";
import type { IndexTree } from "../indexes/index-tree.ts";
import { entriesOf } from "../indexes/object-entries.ts";

export interface RangeIndex extends IndexContract {
  readonly type: string;
  readonly stored: string;
  readonly exclusion: Exclusion;
}

export const rangeIndexesOf = memoized((type: ObjectContract): readonly RangeIndex[] =>
  Object.entries(type.indexes ?? {}).flatMap(([stored, { by, order, exclusion }]) =>
    exclusion ? { type: type.type, stored, by, order, exclusion } : [],
  ),
);

export function overlap({ by, exclusion }: RangeIndex, one: Entry, other: Entry): boolean {
  const startsBeforeEnd = (starting: Entry, ending: Entry): boolean => {
    const [start = null, end = null] = [starting[by.length], ending[by.length + 1]];
    return end === null || compareScalars(start, end) < (exclusion.inclusive ? 1 : 0);
  };
  return by.every((_, at) => one[at] === other[at]) && startsBeforeEnd(one, other) && startsBeforeEnd(other, one);
}

export const objectOf = ({ type }: RangeIndex, entry: Entry): string => `${type}/${entry.at(-1)}`;

/** Another entry of the tree that overlaps this one. */
const overlapIn = (tree: IndexTree, index: RangeIndex, entry: Entry): Entry | undefined =>
  tree.neighbours(entry, index.by.length).find((other) => overlap(index, entry, other));

export const overlapReport = (index: RangeIndex, entry: Entry, other: Entry): string =>
  invariantReport(index.exclusion.name, `${objectOf(index, entry)} overlaps ${objectOf(index, other)}`);

/** The entries that a write gives up, and those that it takes. */
export function movedRanges(
  index: RangeIndex,
  { object, before, after }: ObjectChange,
): { readonly released: Entry[]; readonly claimed: Entry[] } {
  const [old, now] = [entriesOf(index, keyOfObject(object), before), entriesOf(index, keyOfObject(object), after)];
  const without = (entries: Entry[], others: Entry[]): Entry[] => {
    const texts = new Set(others.map((entry) => JSON.stringify(entry)));
    return entries.filter((entry) => !texts.has(JSON.stringify(entry)));
  };
  return { released: without(old, now), claimed: without(now, old) };
}

export interface RangeMove {
  readonly index: RangeIndex;
  readonly change: ObjectChange;
}

/** All ranges are released before any is claimed, so that two objects can swap them. Throws {@link InvariantViolated}. */
export function moveRanges(store: IndexStore, moves: readonly RangeMove[]): void {
  const all = moves.map(({ index, change }) => ({
    index,
    tree: rangeTree(store, index),
    ...movedRanges(index, change),
  }));
  for (const { tree, released } of all)
    for (const entry of released) store.attempt(() => void tree.update(entry, false));
  for (const { tree, index, claimed } of all)
    for (const entry of claimed)
      store.attempt(() => {
        const other = claimRange(tree, index, entry);
        if (!other) return;
        const conflict = { kind: "overlap", objectType: index.type, name: index.exclusion.name } as const;
        throw withConflict(new InvariantViolated(overlapReport(index, entry, other)), conflict);
      });
}

export const rangeTree = (store: IndexStore, index: RangeIndex): IndexTree =>
  store.treeOf(treeName(index.type, index.stored), index);

/** Inserts the entry, or returns one that is in its way. */
export function claimRange(tree: IndexTree, index: RangeIndex, entry: Entry): Entry | undefined {
  const other = overlapIn(tree, index, entry);
  if (!other) tree.update(entry, true);
  return other;
}

/** Lists of objects whose old and new ranges overlap in a chain, so that they can only be written together. */
export function entangledObjects(index: RangeIndex, changes: readonly ObjectChange[]): string[][] {
  const entries = changes.flatMap((change) => Object.values(movedRanges(index, change)).flat());
  const endOf = (entry: Entry) => entry[index.by.length + 1] ?? null;
  const chains: string[][] = [];
  let furthest: Entry | undefined;
  for (const entry of entries.sort(indexComparator(index))) {
    if (!furthest || !overlap(index, furthest, entry)) {
      chains.push([]);
      furthest = entry;
    }
    chains.at(-1)?.push(objectOf(index, entry));
    if (endOf(entry) === null || (endOf(furthest) !== null && compareScalars(endOf(entry), endOf(furthest)) > 0))
      furthest = entry;
  }
  return chains;
}

/** Whether a version with this type has enforced the same rule. */
export const enforces = (type: ObjectContract, { by, order, exclusion }: RangeIndex): boolean =>
  rangeIndexesOf(type).some((each) => jsonEqual([each.by, each.order, each.exclusion], [by, order, exclusion]));
