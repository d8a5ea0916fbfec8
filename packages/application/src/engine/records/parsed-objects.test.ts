import { expect, test } from "vitest";
import { ParsedObjects } from "./parsed-objects.ts";

test("equal bytes share one frozen value, and other bytes get their own", () => {
  const { parse } = new ParsedObjects();
  const { value } = parse("thing/a", '{"list":[1]}');
  expect(parse("thing/a", '{"list":[1]}').value).toBe(value);
  expect(() => (value as { list: number[] }).list.push(2)).toThrow(TypeError);
  expect(parse("thing/a", '2:{"list":[3]}')).toMatchObject({ schemaVersion: 2, value: { list: [3] } });
});

test("the least recently used objects are evicted at the limit, for one that is used again", () => {
  const { parse } = new ParsedObjects(1_000);
  const values = ["a", "b", "a", "c", "d", "d"].map((key) => parse(`thing/${key}`, "[]").value);
  expect(parse("thing/a", "[]").value).toBe(values[0]);
  expect(parse("thing/b", "[]").value).not.toBe(values[1]);
});
