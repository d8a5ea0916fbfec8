import { expect, test } from "vitest";
import { TraceBudget } from "./trace-budget.ts";

const taken = (budget: TraceBudget, sender: string, tries: number, nowMs: number): number =>
  Array.from({ length: tries }).filter(() => budget.take(sender, nowMs)).length;

test("one sender gets half of each second's traces", () => {
  const budget = new TraceBudget(100);
  expect([0, 999, 1_000].map((nowMs) => taken(budget, "flood", 500, nowMs))).toEqual([50, 0, 50]);
  expect(taken(new TraceBudget(1), "only", 5, 0)).toBe(1);
});

test.each([1, 5, 40, 90])("%i flooding senders leave room for one that comes last", (count) => {
  const budget = new TraceBudget(100);
  const flood = (nowMs: number): number => {
    let sum = 0;
    for (let sender = 0; sender < count; sender++) sum += taken(budget, `flood ${sender}`, 200, nowMs);
    return sum;
  };
  // The budget learns the number of senders from the seconds before.
  for (let second = 0; second < 8; second++) expect(flood(second * 1_000)).toBeLessThanOrEqual(100);
  expect(budget.take("honest", 7_999)).toBe(true);
});

test("any number of senders stays within the limit", () => {
  const budget = new TraceBudget(100);
  expect(Array.from({ length: 5_000 }).filter((_, sender) => budget.take(String(sender), 0))).toHaveLength(100);
});
