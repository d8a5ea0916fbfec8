import { expect, test } from "vitest";
import { z } from "zod";
import { fieldsAtFault } from "./field-errors.ts";

test.each([
  ["keepSeconds", z.int().max(30 * 86_400), 1e9, "expected at most 30d"],
  ["keepSeconds", z.int(), 1.5, "expected whole seconds"],
  ["holdSeconds", z.int().max(43_200, "expected a whole number from 1 to 43200"), 1e6, "expected at most 12h"],
  ["forMs", z.int().min(60_000), 5, "expected at least 1m"],
  ["days", z.int().max(90), 91, "expected at most 90d"],
  ["maxBytes", z.int().min(64 * 1024 ** 2), 5, "expected at least 64MiB"],
  ["rate", z.number().positive(), 0, "expected more than 0"],
  ["items", z.int().max(5), 6, "expected at most 5"],
  ["rate", z.number(), null, "expected a number"],
  ["name", z.string().max(3), "long", "expected at most 3 characters"],
  ["roles", z.array(z.string()).min(1), [], "expected at least 1 entry"],
  ["forMs", z.int().max(5, "expected a moment"), 6, "expected a moment"],
])("the error of %s names its limit in the field's unit (%#)", (field, schema, value, expected) => {
  const { error } = z.object({ [field]: schema }).safeParse({ [field]: value });
  expect(fieldsAtFault(error)).toEqual([{ field, expected }]);
});
