import { expect, test } from "vitest";
import { isPlainJson } from "./plain-json.ts";

test("only values that a copy through JSON leaves equal are plain", () => {
  const cycle: unknown[] = [];
  cycle.push(cycle);
  const changed = [undefined, Number.NaN, 1n, new Date(0), new Array(1), { a: undefined }, { toJSON: () => 1 }, cycle];
  expect(changed.filter((value) => isPlainJson([value]))).toEqual([]);
  expect(isPlainJson({ a: [1, "b", null, true, {}] })).toBe(true);
});
