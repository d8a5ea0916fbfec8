import { expect, test } from "vitest";
import { aloneIn, figures, gapsOf, readChoice, summaryOf, writeChoice } from "./words.ts";

test("the URL selects the view, which defaults to the nodes over the last hour", () => {
  const choice = { component: "state-replica", range: "7d" } as const;
  expect(readChoice(new URLSearchParams(writeChoice(choice)))).toEqual(choice);
  const plain = readChoice(new URLSearchParams("of=<script>&range=1000y"));
  expect(plain).toEqual({ component: "node-agent", range: "1h" });
  expect(writeChoice(plain)).toBe("");
});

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
  const [cpu] = figures;
  const lines = [
    { name: "node-1", values: [0.031, null, 0.4] },
    { name: "node-2", values: [null, null, null] },
  ];
  expect(cpu && summaryOf(lines, cpu.format)).toBe("node-1 at most 40 %, node-2 no data");
});
