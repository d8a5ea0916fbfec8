import { expect, test } from "vitest";
import { excessOf, type GivenOutput, limitSentenceOf, limitWarningOf } from "./output-limits.ts";

const KIB = 1024;
const text = (bytes: number): string => JSON.stringify("x".repeat(bytes - 2));
const nested = (depth: number): string => "[".repeat(depth) + "]".repeat(depth);
const output = (reply: string, ...values: string[]): GivenOutput => ({
  input: "{}",
  reply,
  writes: values.map((value, index) => ({ object: `list/${index}`, value })),
});
const many = (count: number): string[] => Array.from({ length: count }, () => text(128 * KIB));

test.each([
  ["object", (size: number) => output("1", text(size)), 192 * KIB, 256 * KIB, "An object would be larger than 262144"],
  ["reply", (size: number) => output(text(size)), 192 * KIB, 256 * KIB, "The reply would be larger than 262144"],
  ["depth", (size: number) => output("1", nested(size)), 96, 128, "nested more than 128 levels"],
  ["change", (size: number) => output("1", ...many(size)), 16, 21, "together would be larger than 2883584"],
])("%s: a warning above three quarters, an error above the limit", (limit, make, quiet, most, sentence) => {
  expect(limitWarningOf("add", make(quiet), 0)).toBeUndefined();
  for (const size of [quiet + 1, most]) {
    expect(limitWarningOf("add", make(size), 0)).toEqual({
      limit,
      detail: expect.stringMatching(/^add: .*the limit is/),
    });
    expect(excessOf(make(size))).toBeUndefined();
  }
  expect(limitWarningOf("add", make(most + 1), 0)).toBeUndefined();
  expect(limitSentenceOf(excessOf(make(most + 1)) ?? "")).toContain(sentence);
});

test("sizes are bytes, not characters", () => {
  expect(limitWarningOf("add", output("1", JSON.stringify("€".repeat(70 * KIB))), 0)?.limit).toBe("object");
});

test("the number of objects has a warning", () => {
  expect(limitWarningOf("list", output("1"), 1536)).toBeUndefined();
  expect(limitWarningOf("list", output("1"), 1537)?.limit).toBe("objects");
});

test.each([
  ["more than 2048 objects read or written", "more than 2048 objects and index pages"],
  ["the request touches 3000 objects and index pages; at most 2048 expected", "more than 2048 objects and index pages"],
  ["user/{page[].author} names more than 512 objects", "name more than 512 objects"],
  ["a query filters by more than 500 values", "more than 500 values"],
  ["a count within bounds covers more than 10000 sale objects", "cover more than 10000 rows"],
  ["a query without a limit matches more than 500 item objects", "more than 500 results"],
  ["tags of row has more than 500 different values", "more than 500 results"],
  ["the objects that the request reads have more than 3145728 bytes", "read more than 3145728 bytes"],
  ["the password of ada is 1234", "more data than one request may"],
])("%s", (report, sentence) => {
  expect(limitSentenceOf(report)).toContain(sentence);
});
