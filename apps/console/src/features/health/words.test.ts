import { expect, test } from "vitest";
import { aloneIn, figures, gapsOf, readChoice, summaryOf, writeChoice } from "./words.ts";

test("an address says what is looked at, and the plain one stands for the nodes in the last hour", () => {
  const choice = { component: "state-replica", range: "7d" } as const;
  expect(readChoice(new URLSearchParams(writeChoice(choice)))).toEqual(choice);
  const plain = readChoice(new URLSearchParams("of=<script>&range=1000y"));
  expect(plain).toEqual({ component: "node-agent", range: "1h" });
  expect(writeChoice(plain)).toBe("");
});

test("steps of which nothing is known are gaps, at the ends as well", () => {
  const lines = [{ values: [null, 1, null, null, null, null] }, { values: [null, null, null, 0, null, null] }];
  expect(gapsOf(lines, 6)).toEqual([
    [0, 1],
    [2, 3],
    [4, 6],
  ]);
  expect(gapsOf([], 3)).toEqual([[0, 3]]);
});

test("values that no line leads to are known, a zero and those at the ends too", () => {
  expect(aloneIn([1, null, 0, null, 2, 3, null, 4])).toEqual([0, 2, 7]);
  expect(aloneIn([null, null])).toEqual([]);
});

test("a chart says its highest values", () => {
  const [cpu] = figures;
  const lines = [
    { name: "node-1", values: [0.031, null, 0.4] },
    { name: "node-2", values: [null, null, null] },
  ];
  expect(cpu && summaryOf(lines, cpu.format)).toBe("node-1 at most 40 %, node-2 no data");
});
