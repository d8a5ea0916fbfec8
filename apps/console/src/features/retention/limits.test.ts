import { expect, test } from "vitest";
import { ageOfText, GIB, limitOfText, textOfLimit } from "./limits.ts";

test("a limit that was not edited is not rounded, and an empty field removes it", () => {
  expect(limitOfText(textOfLimit(100_000, GIB), 100_000, GIB)).toBe(100_000);
  expect(limitOfText(" 1.5 ", 100_000, GIB)).toBe(1.5 * GIB);
  expect(limitOfText("", 100_000, GIB)).toBeNull();
});

test.each(["0", "-1", "1,000", "30 days", "1e3"])("%s is neither a limit nor the absence of one", (text) => {
  expect(limitOfText(text, null, GIB)).toBeNaN();
});

test("an age needs a unit", () => {
  expect(["6h", "", "0", "30"].map(ageOfText)).toEqual([21_600_000, null, Number.NaN, Number.NaN]);
});
