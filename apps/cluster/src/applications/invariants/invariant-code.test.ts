import { type ContractJson, planIndexChange, storedTypes } from "@redoubt/application/internal";
import { expect, test } from "vitest";
import { withInvariantCode } from "./invariant-code.ts";

const CODE = `var MOST = 5, other = 1;
var LEAST = 1;
var unused = 7;
function fits(value) { return value.n <= MOST; }
var atLeast = (n) => (value) => value.n >= n;
var weight = (row) => row.n * 3;
var tests = {
  $invariants: { room: { fits: (value) => fits(value) }, seat: { positive: atLeast(LEAST + 0) } },
  $across: { total: counts("vote", { in: "poll/{poll}", field: "votes", amount: (row) => weight(row) }) },
  book: { change: () => unused },
};`;
const type = (name: string, rules: object) => [name, { type: name, version: 1, ...rules }];
const [predicates, counters] = [{ any: "digest" }, { total: "digest" }];
const objects = [type("room", { predicates }), type("seat", { predicates }), type("vote", { counters })];
const contract = { objects: Object.fromEntries(objects), operations: {} } as ContractJson;

test.each([
  ["MOST = 5", "MOST = 4", ["room"]],
  ["value.n <=", "value.n <", ["room"]],
  ["LEAST + 0", "LEAST + 1", ["seat"]],
  ["* 3", "* 2", ["vote"]],
  ["unused = 7", "unused = 8", []],
])("changing %s to %s has the objects of %j checked again", (before, after, checked) => {
  const stored = storedTypes([withInvariantCode(contract, CODE)]);
  expect(planIndexChange(stored, withInvariantCode(contract, CODE.replace(before, after)), 1).checked).toEqual(checked);
});
