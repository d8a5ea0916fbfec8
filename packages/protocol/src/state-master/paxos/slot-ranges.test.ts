import { expect, test } from "vitest";
import { seededRandom } from "./paxos-network.test-support.ts";
import { SlotRanges } from "./slot-ranges.ts";

function lastGap(slots: Set<number>, from: number, through: number): number | undefined {
  let slot = through;
  while (slots.has(slot)) slot--;
  if (slot < from) return undefined;
  while (slot > from && !slots.has(slot - 1)) slot--;
  return slot;
}

test("ranges answer like a plain set of slots", () => {
  const random = seededRandom(1);
  const pick = () => 1 + Math.floor(random() * 24);
  const [ranges, slots] = [new SlotRanges(), new Set<number>()];
  for (let step = 0; step < 3_000; step++) {
    const slot = pick();
    if (random() < 0.93) {
      ranges.add(slot);
      slots.add(slot);
    } else {
      ranges.deleteThrough(slot);
      for (const each of slots) if (each <= slot) slots.delete(each);
    }
    const [from, through] = [pick(), pick()];
    expect([ranges.has(from), ranges.lastGap(from, through)]).toEqual([slots.has(from), lastGap(slots, from, through)]);
  }
});
