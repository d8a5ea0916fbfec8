import { expect, test } from "vitest";
import { readEndTime, readTime } from "./times.ts";

test("a date alone is that whole day in UTC", () => {
  expect(readTime("2026-12-25")).toBe("2026-12-25T00:00:00.000Z");
  expect(readEndTime("2026-12-25")).toBe("2026-12-26T00:00:00.000Z");
});

test.each([
  "2026-12-25T12:00Z",
  "2026-12-25T12:00:00.000Z",
  "2026-12-25t12:00z",
  "2026-12-25 13:00:00+01",
  "2026-12-25 07:00:00.000000123-05:00",
  "2026-12-25T17:30+0530",
  "2026/12/25 12:00 UTC",
  "Fri, 25 Dec 2026 13:00:00 +0100",
  "Fri Dec 25 2026 13:00:00 GMT+0100",
])("%s is noon in UTC", (text) => {
  expect([readTime(text), readEndTime(text)]).toEqual(Array(2).fill("2026-12-25T12:00:00.000Z"));
});

test.each([
  "01/02/2026Z",
  "01-02-2026 12:00Z",
  "01.02.26 12:00+01:00",
  "1Z",
  "2026-12-25T12:00",
  "2026-02-30",
  "2026-02-30T12:00Z",
  "31 Feb 2026 12:00 +0000",
  "2026-13-01",
  "2026-12-25T25:00Z",
  "2026-12-25T12:00+25:00",
  "yesterday",
  "",
])("%j is refused", (text) => {
  expect(() => readTime(text)).toThrow("a date such as 2026-03-01");
});
