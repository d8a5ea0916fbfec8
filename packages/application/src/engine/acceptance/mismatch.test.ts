import { expect, test } from "vitest";
import { mismatchOf } from "./mismatch.ts";

const long = "x".repeat(500);

test.each([
  [{ id: 1, firm: { name: "A&B" } }, { id: 1, firm: { name: "A&amp;B" } }, ["firm", "name"], '"A&B"', '"A&amp;B"'],
  [{ tags: [] }, { tags: [7] }, ["tags", "0"], "absent", "7"],
  [null, { card: "4111" }, [], "null", "an object"],
  [`${long}a`, `${long}b`, [], `…${"x".repeat(40)}a"`, `…${"x".repeat(40)}b"`],
])("the first difference of case %#", (expected, actual, path, left, right) => {
  expect(mismatchOf({ object: "a/1", expected, actual })).toEqual({
    object: "a/1",
    path,
    expected: left,
    actual: right,
  });
});
