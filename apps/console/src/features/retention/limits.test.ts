import { expect, test } from "vitest";
import { DAY_MS, limitOfText, textOfLimit } from "./limits.ts";

test("a limit that was not edited is not rounded, and an empty field removes it", () => {
  expect(limitOfText(textOfLimit(100_000, DAY_MS), 100_000, DAY_MS)).toBe(100_000);
  expect(limitOfText(" 1.5 ", 100_000, DAY_MS)).toBe(1.5 * DAY_MS);
  expect(limitOfText("", 100_000, DAY_MS)).toBeNull();
});

test.each(["0", "-1", "1,000", "30 days", "1e3"])("%s is neither a limit nor the absence of one", (text) => {
  expect(limitOfText(text, null, DAY_MS)).toBeNaN();
});
