import { expect, test } from "vitest";
import { ageLimit, sizeLimit } from "./retention.ts";

test("limits are read with their units", () => {
  expect(["730d", "1.5h", "none"].map(ageLimit)).toEqual([730 * 86_400_000, 5_400_000, 0]);
  expect(["20GiB", "500 mb", "none"].map(sizeLimit)).toEqual([20 * 2 ** 30, 5e8, 0]);
});

test.each(["30", "0d", "6M", "-1d", "20G", ""])("%j is not guessed at", (text) => {
  expect(() => ageLimit(text)).toThrow("expected an age");
  expect(() => sizeLimit(text)).toThrow("expected a size");
});
