import * as fc from "fast-check";
import { expect, test } from "vitest";
import { FairQueue } from "./fair-queue.ts";

type Item = { name: string; cost: number };
const open = () => new FairQueue<Item>(({ cost }) => cost);
const path = (...names: string[]) => names.map((name) => ({ name, weight: 1 }));

test("callers with a backlog are served by weight and cost, to within one request each", async () => {
  const caller = fc.record({ weight: fc.integer({ min: 1, max: 8 }), cost: fc.integer({ min: 1, max: 50 }) });
  await fc.assert(
    fc.property(caller, caller, (a, b) => {
      const queue = open();
      for (const [name, { weight, cost }] of Object.entries({ a, b }))
        for (let count = 0; count < 100; count++) queue.push([{ name, weight }], { name, cost });
      let lead = 0;
      for (let count = 0; count < 100; count++)
        lead += queue.shift()?.name === "a" ? a.cost / a.weight : -b.cost / b.weight;
      expect(Math.abs(lead)).toBeLessThanOrEqual(a.cost / a.weight + b.cost / b.weight);
    }),
  );
});

test("an endless supply of new names does not starve a costly request", () => {
  const queue = open();
  queue.push(path("old"), { name: "old", cost: 20 });
  const served = Array.from({ length: 21 }, (_, index) => {
    queue.push(path(`new ${index}`), { name: "new", cost: 1 });
    return queue.shift()?.name;
  });
  expect(served).toContain("old");
});

test("many callers of one class get one share, and are evicted first", () => {
  const queue = open();
  for (let index = 0; index < 100; index++) queue.push(path("many", `${index}`), { name: "many", cost: 1 });
  for (let index = 0; index < 5; index++) queue.push(path("one", "ann"), { name: "ann", cost: 1 });
  expect(queue.evict()?.name).toBe("many");
  expect(Array.from({ length: 10 }, () => queue.shift()?.name).filter((name) => name === "ann")).toHaveLength(5);
  expect([queue.remove(() => true).length, queue.size, queue.next]).toEqual([94, 0, undefined]);
});
