/** A set of slots that is stored as ranges. It is fastest for the newest slots. */
import type { Slot } from "@redoubt/shared";

export class SlotRanges {
  /** Ascending, with at least one slot between any two. */
  #ranges: { from: Slot; through: Slot }[] = [];

  #indexOf(slot: Slot): number {
    return this.#ranges.findLastIndex(({ from }) => from <= slot);
  }

  has(slot: Slot): boolean {
    return slot <= (this.#ranges[this.#indexOf(slot)]?.through ?? -1);
  }

  add(slot: Slot): void {
    if (this.has(slot)) return;
    const index = this.#indexOf(slot);
    const [before, after] = [this.#ranges[index], this.#ranges[index + 1]];
    const joinsBefore = before?.through === slot - 1;
    const joinsAfter = after?.from === slot + 1;
    const range = { from: joinsBefore ? before.from : slot, through: joinsAfter ? after.through : slot };
    this.#ranges.splice(joinsBefore ? index : index + 1, Number(joinsBefore) + Number(joinsAfter), range);
  }

  deleteThrough(slot: Slot): void {
    while (this.#ranges[0] && this.#ranges[0].through <= slot) this.#ranges.shift();
    const [first] = this.#ranges;
    if (first) first.from = Math.max(first.from, slot + 1);
  }

  clear(): void {
    this.#ranges = [];
  }

  /** The first slot of the last run of missing slots between `from` and `through`; undefined if none is missing. */
  lastGap(from: Slot, through: Slot): Slot | undefined {
    const end = this.has(through) ? (this.#ranges[this.#indexOf(through)]?.from ?? 0) - 1 : through;
    return end < from ? undefined : Math.max(from, (this.#ranges[this.#indexOf(end)]?.through ?? 0) + 1);
  }
}
