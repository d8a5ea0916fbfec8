import { expect, test } from "vitest";
import { aloneIn, gapsOf, summaryOf } from "./lines.ts";

test("steps without data are gaps, also at the ends", () => {
  const lines = [{ values: [null, 1, null, null, null, null] }, { values: [null, null, null, 0, null, null] }];
  expect(gapsOf(lines, 6)).toEqual([
    [0, 1],
    [2, 3],
    [4, 6],
  ]);
  expect(gapsOf([], 3)).toEqual([[0, 3]]);
});

test("isolated values are found, including zeros and those at the ends", () => {
  expect(aloneIn([1, null, 0, null, 2, 3, null, 4])).toEqual([0, 2, 7]);
  expect(aloneIn([null, null])).toEqual([]);
});

test("a chart's summary gives its maximum values", () => {
  const lines = [
    { name: "node-1", values: [0.031, null, 0.4] },
    { name: "node-2", values: [null, null, null] },
  ];
  expect(summaryOf(lines, (share) => `${share * 100} %`)).toBe("node-1 at most 40 %, node-2 no data");
});
