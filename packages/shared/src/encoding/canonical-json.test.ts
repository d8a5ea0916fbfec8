import * as fc from "fast-check";
import { expect, test } from "vitest";
import { canonicalJson, inCanonicalOrder } from "./canonical-json.ts";

/** The definition, without shortcuts. */
function plain(value: unknown): string {
  if (value === null || typeof value !== "object") return JSON.stringify(value);
  if (Array.isArray(value)) return `[${value.map(plain).join(",")}]`;
  const fields = Object.entries(value).sort(([left], [right]) => (left < right ? -1 : 1));
  return `{${fields.map(([key, item]) => `${JSON.stringify(key)}:${plain(item)}`).join(",")}}`;
}

test("the shortcuts change no text", async () => {
  const unit = fc.constantFrom(...'ab19 "\\]\n\0\x7fé😀', "\ud800");
  const wide = fc.dictionary(fc.string({ unit }), fc.nat(), { minKeys: 14, maxKeys: 20 });
  await fc.assert(
    fc.property(fc.oneof(fc.jsonValue({ stringUnit: unit }), wide), (value) => {
      expect(canonicalJson(value)).toBe(plain(value));
      expect(JSON.stringify(inCanonicalOrder(value))).toBe(JSON.stringify(JSON.parse(plain(value))));
    }),
    { numRuns: 1_000 },
  );
  expect(canonicalJson({ b: undefined, a: [undefined], c: { d: undefined } })).toBe('{"a":[null],"c":{}}');
});

test("a value in canonical order is what a reader of the text gets", () => {
  const value = {
    z: [undefined, Number.NaN, -0],
    gone: undefined,
    own: JSON.parse('{"__proto__":{"a":1}}') as unknown,
  };
  expect(inCanonicalOrder(value)).toStrictEqual(JSON.parse(canonicalJson(value)));
});

test("objects that differ only in a middle key are not taken for each other", () => {
  const values = [
    { z: 1, b: 2, a: 3 },
    { z: 1, c: 2, a: 3 },
    { z: 1, b: 2, a: undefined },
  ];
  expect(values.map(canonicalJson)).toEqual(['{"a":3,"b":2,"z":1}', '{"a":3,"c":2,"z":1}', '{"b":2,"z":1}']);
});
