import { expect, test } from "vitest";
import { readEndTime, readTime } from "./times.ts";

test("a date alone is that whole day in UTC", () => {
  expect(readTime("2026-12-25")).toBe("2026-12-25T00:00:00.000Z");
  expect(readEndTime("2026-12-25")).toBe("2026-12-26T00:00:00.000Z");
});

test("a date with Z is midnight, at either end of a range", () => {
  expect([readTime("2026-12-25Z"), readEndTime("2026-12-25Z")]).toEqual(Array(2).fill("2026-12-25T00:00:00.000Z"));
});

test("a range can end on the last day of the year 9999", () => {
  expect(readEndTime("9999-12-31")).toBe("9999-12-31T23:59:59.999Z");
});

test("date pads a day of one digit with a space", () => {
  expect(readTime("Sat Dec  5 12:00:00 UTC 2026")).toBe("2026-12-05T12:00:00.000Z");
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
  "Fri Dec 25 2026 13:00:00 GMT+0100 (Central European Standard Time)",
  "Fri Dec 25 12:00:00 UTC 2026",
  "Fri Dec 25 13:00:00 2026 +0100",
])("%s is noon in UTC", (text) => {
  expect([readTime(text), readEndTime(text)]).toEqual(Array(2).fill("2026-12-25T12:00:00.000Z"));
});

test.each([
  "01/02/2026Z",
  "01-02-2026 12:00Z",
  "01.02.26 12:00+01:00",
  "1Z",
  "Fri Dec 25 12:00:00 2026",
  "Fri Dec 25 12:00:00 CST 2026",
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
