import { expect, test } from "vitest";
import { parseInput } from "./parsed-inputs.ts";

const large = (number: number): string => JSON.stringify({ number, text: "x".repeat(5_000) });

test("a large input is parsed once, and only the latest ones are kept", () => {
  const first = parseInput(large(1));
  expect(parseInput(large(2))).toMatchObject({ number: 2 });
  expect(parseInput(large(1))).toBe(first);
  parseInput(large(3));
  expect(parseInput(large(1))).not.toBe(first);
  expect(parseInput(large(1).slice(1))).toBeUndefined();
});
