import { expect, test } from "vitest";
import { randomKeys } from "./random-keys.ts";

test("no key repeats, however often the batch is refilled", () => {
  const keys = Array.from({ length: 1_000 }, randomKeys());
  expect(new Set(keys).size).toBe(1_000);
  expect(keys.filter((key) => !/^[0-9a-f]{64}$/.test(key))).toEqual([]);
});
