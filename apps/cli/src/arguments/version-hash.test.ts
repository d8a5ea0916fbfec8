import { expect, test } from "vitest";
import { shortened } from "../output.ts";
import { fullVersionHash } from "./version-hash.ts";

const FIRST = "abcdef1".padEnd(64, "0");
const VERSIONS = [{ hash: FIRST }, { hash: "abcdef2".padEnd(64, "0") }, { hash: FIRST }];

test("the hash that a table prints names its version", () => {
  expect(fullVersionHash(shortened(FIRST), VERSIONS)).toBe(FIRST);
});

test.each([
  ["abcdef", "several versions"],
  ["123456", "no version"],
  ["abc", "first 6 or more digits"],
])("%s is refused", (given, message) => {
  expect(() => fullVersionHash(given, VERSIONS)).toThrow(message);
});
