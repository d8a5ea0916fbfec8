import { expect, test } from "vitest";
import { NameFilter } from "./name-filter.ts";
import { MemoryRows } from "./row-store.ts";

const namesOf = (type: string) => Array.from({ length: 20_000 }, (_, index) => `${type}/${index}`);
const [PRESENT, ABSENT] = [namesOf("order"), namesOf("invoice")];
const passing = (filter: NameFilter, names: string[]) => names.filter((name) => filter.mayHave(name)).length;

function filled(bytes: number, rows = new MemoryRows()): NameFilter {
  const filter = new NameFilter(rows, "n", bytes);
  for (const name of PRESENT) filter.add(name);
  return filter;
}

test("a filter grows with its names, loses none, and is rebuilt from its rows", () => {
  const rows = new MemoryRows();
  const grown = filled(2 ** 24, rows);
  const loaded = new NameFilter(rows, "n", 2 ** 24);
  loaded.load(grown.size);
  for (const filter of [grown, loaded]) {
    expect([filter.size, passing(filter, PRESENT)]).toEqual([PRESENT.length, PRESENT.length]);
    expect(passing(filter, ABSENT)).toBeLessThan(ABSENT.length / 100);
  }
});

test("a filter stops growing at its budget, and then only passes more absent names", () => {
  const full = filled(8_192);
  expect(passing(full, PRESENT)).toBe(PRESENT.length);
  expect(passing(full, ABSENT)).toBeGreaterThan(ABSENT.length / 10);
});
