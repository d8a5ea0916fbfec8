import { ConfidentialIndex, type ContractJson, type FindConfidential } from "@redoubt/application/internal";
import { MemoryRows } from "@redoubt/protocol";
import * as fc from "fast-check";
import { expect, it, vi } from "vitest";
import { FilteredTable } from "./filtered-table.ts";
import { StoredIndex } from "./stored-index.ts";

const contract = {
  objects: { account: { confidential: [{ field: "holder" }, { field: "card" }] } },
} as unknown as ContractJson;
const OBJECTS = [1, 2, 3, 4, 5].map((number) => `account/${number}`);
const MEMORY = 4 * 1024 * 1024;

function hitsIn(text: string, find: FindConfidential): string[] {
  const hits: string[] = [];
  find(text, ({ text: found, owners }) => {
    const listed = [...owners].map(([object]) => object).sort();
    hits.push(JSON.stringify([found, listed, OBJECTS.filter((object) => owners.has(object))]));
    return false;
  });
  return hits.sort();
}

it("finds what the index in memory finds, across restarts, and leaves no row behind", async () => {
  const lengths = fc.constantFrom(0, 5, 6, 7, 23, 24, 25, 96, 97, 1_030);
  const word = fc
    .tuple(fc.string({ unit: fc.constantFrom("a", "ж", "𠀀"), maxLength: 3 }), lengths)
    .map(([start, length]) => start.padEnd(length, "abcdefg"));
  const step = fc.record({
    object: fc.constantFrom(...OBJECTS),
    picks: fc.option(fc.tuple(fc.nat(3), fc.nat(3))),
    restarts: fc.nat(9),
  });
  const words = fc.array(word, { minLength: 4, maxLength: 4 });
  const property = fc.property(
    words,
    fc.array(step, { minLength: 12 }),
    fc.constantFrom(0, MEMORY),
    (pool, steps, memory) => {
      const [rows, expected] = [new MemoryRows(), new ConfidentialIndex(contract)];
      let index = new StoredIndex(contract, rows, memory, [1, 0xffff_fff0]);
      for (const { object, picks, restarts } of steps) {
        for (const each of [index, expected])
          each.take(
            object,
            picks?.map((pick) => pool[pick] as string),
          );
        if (restarts === 5) {
          const saved = index.save();
          index = new StoredIndex(contract, rows, MEMORY - memory, [3, 4]);
          index.restore(saved);
        }
        expect(hitsIn(pool.join(""), index.find)).toEqual(hitsIn(pool.join(""), expected.find));
      }
      for (const object of OBJECTS) index.take(object, undefined);
      expect([...rows.rows.keys()]).toEqual([]);
    },
  );
  await fc.assert(property, { numRuns: 30 });
});

it("names the oldest owner and its field, and has no value in a key or in the checkpoint", () => {
  const rows = new MemoryRows();
  const index = new StoredIndex(contract, rows, MEMORY, [1, 2]);
  index.take("account/okafor", ["", "okafor"]);
  index.take("account/2", ["okafor", ""]);
  expect([...(index.find("dearokafor", () => true)?.owners ?? [])]).toEqual([
    ["account/okafor", "card"],
    ["account/2", "holder"],
  ]);
  expect([...rows.rows.keys(), Buffer.from(index.save())].join()).not.toContain("okafor");
});

it("reads few rows for a long reply, however alike the strings are and however many own one", () => {
  const rows = new MemoryRows();
  const filled = new StoredIndex(contract, rows, MEMORY, [1, 2]);
  for (let number = 0; number < 3_000; number++) filled.take(`account/${number}`, [`customer${number}x`, "shared"]);
  const index = new StoredIndex(contract, rows, MEMORY);
  index.restore(filled.save());
  const reads = vi.spyOn(rows, "get");
  const reply = Array.from({ length: 3_000 }, (_, number) => `customer${number}yshared`).join("");
  expect(index.find(`${reply}customer7x`, ({ owners }) => !owners.has("account/2999"))?.text).toBe("customer7x");
  expect(reads.mock.calls.length).toBeLessThan(10);
});

it("a filter that is too small gives no false answer, and a hash may have several numbers", () => {
  const table = new FilteredTable(new MemoryRows(), "lb", 0);
  const tags = Array.from({ length: 200 }, (_, index) => Math.imul(index, 0x9e37_79b1));
  const present = tags.slice(0, 100);
  for (const number of [1, 2 ** 40]) for (const tag of present) table.update(7, tag, (numbers) => [...numbers, number]);
  expect(tags.filter((tag) => table.mayHave(7, tag))).toEqual(present);
  expect(present.map((tag) => table.numbers(7, tag))).toEqual(present.map(() => [1, 2 ** 40]));
});
