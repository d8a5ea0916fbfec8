import { expect, test } from "vitest";
import { checkTitle } from "./check-titles.ts";

test("a built-in check's title states its condition, and an application's check keeps its own name", () => {
  expect(checkTitle("conserves")).toBe("the total stays the same");
  expect(checkTitle("reply-matches")).toBe("reply matches");
  expect(checkTitle("constructor")).toBe("constructor");
});
