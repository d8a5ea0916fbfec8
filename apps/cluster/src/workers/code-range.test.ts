import { expect, test } from "vitest";
import { largestCodeRange } from "./code-range.ts";

test("the code range is the largest writable and executable mapping", () => {
  const maps = [
    "7f96d4021000-7f96d8000000 ---p 00000000 00:00 0 ",
    "7f96d9000000-7f96d9010000 rwxp 00000000 00:00 0 ",
    "7f96db000000-7f96fad80000 rwxp 00000000 00:00 0 ",
    "7f9703020000-7f9799ff0000 rw-p 00000000 00:00 0 ",
  ];
  expect(largestCodeRange(maps.join("\n"))).toBe(521_728 * 1_024);
  expect(largestCodeRange(maps[0] ?? "")).toBe(0);
});
