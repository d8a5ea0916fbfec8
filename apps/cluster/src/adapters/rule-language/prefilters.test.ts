import { RuleIndex, RuleScope } from "@redoubt/protocol";
import * as fc from "fast-check";
import { expect, test } from "vitest";
import { compileExpression } from "./index.ts";

function compile(expression: string) {
  const compiled = compileExpression(expression);
  if (!compiled.ok) throw new Error(`${expression}: ${compiled.error.cause}`);
  return { expression, ...compiled.value };
}

const scopeOf = (input: unknown, address = "192.0.2.77") =>
  new RuleScope({ operation: "order", clientId: "shop", address, inputText: JSON.stringify(input) }, ["teller"]);

const FILTERED = [
  "input.a == 1",
  "input.a == input.b",
  "input.a > 1",
  "input.a <= -1.0",
  'input.a in [1, "select"]',
  '"b" in input.a',
  '"b" in keys(input)',
  '"trial" in roles',
  'client == "other" || user == "7"',
  "size(input.a) > 6",
  "depth(input) > 4",
  "has(input.c) && size(input.c) > 1",
  "size(keys(input.list)) > 2",
  "input.list.exists(x, size(x) == 2)",
  "input.list.exists(x, has(x.b) && depth(x.b) == 1)",
  "has(input.c) && input.c == 2",
  "has(input.a.b) && input.a.b > 1",
  'input.b.contains("el")',
  'input.b.startsWith("éa")',
  'input.b.matches("(?i)select|kk")',
  'input.b.matches("<s.*t")',
  'strings(input).exists(s, s.matches("(?i)^sel+"))',
  "input.list.exists(x, x.a == 2)",
  'input.list.exists(x, has(x.b) && "a" in x.b)',
  "input.list.exists(input, input.a < 0)",
  "input.list.exists(x, has(x.b) && x.b.exists(x, x.b == 1))",
  'address.inNetwork("198.18.3.0/23")',
  'address.inNetwork("2001:db8:1::/48")',
];
const UNFILTERED = [
  "input.a != 1",
  "input.list.all(x, x.a == 0)",
  "input.list.exists(x, input.a == 1)",
  "input.c in []",
];

const { value } = fc.letrec<{ value: unknown }>((tie) => ({
  value: fc.oneof(
    { maxDepth: 2 },
    fc.constantFrom(-1, 0, 1, 2, null, true, "b", "select", "SELECT", "\u017felect", "\u212ak", "<sit", "éa", "x"),
    fc.array(tie("value"), { maxLength: 2 }),
    fc.dictionary(fc.constantFrom("a", "b"), tie("value")),
  ),
}));
const list = fc.oneof(value, fc.array(fc.dictionary(fc.constantFrom("a", "b"), value), { maxLength: 3 }));
const inputs = fc.record({ a: value, b: value, c: value, list }, { requiredKeys: [] });
const addresses = fc.constantFrom("192.0.2.77", "198.18.2.1", "198.18.4.0", "2001:db8:1:2::/64", "2001:db9::/64", "");

test("a rule that the index leaves out is false and has no error", async () => {
  const simple = [...FILTERED, ...UNFILTERED];
  const pairs = simple.flatMap((one, index) =>
    [1, 7].flatMap((step) => ["&&", "||"].map((op) => `(${one}) ${op} (${simple[(index + step) % simple.length]})`)),
  );
  const rules = [...simple, ...pairs].map(compile);
  // An index of one rule cannot be helped by another rule's prefilters.
  const indexes = [rules, ...rules.map((rule) => [rule])].map(
    (some) => new RuleIndex(some, ({ prefilters }) => prefilters),
  );
  await fc.assert(
    fc.property(inputs, addresses, (input, address) => {
      const missed = indexes.flatMap((index) => {
        const candidates = new Set(index.candidates(scopeOf(input, address)));
        return index.rules.filter((rule) => !candidates.has(rule) && rule.evaluate(scopeOf(input, address)) !== false);
      });
      expect(missed.map(({ expression }) => expression)).toEqual([]);
    }),
    { numRuns: 300, seed: 1 },
  );
});

test.each(FILTERED)("%s is not evaluated for an ordinary request", (expression) => {
  const isNumeric = /input\.a ?[<>]/.test(expression) && !expression.includes("exists");
  const input = { a: isNumeric ? 0 : {}, ...(expression.includes("keys") ? {} : { b: "plain" }), list: [{ a: 0.5 }] };
  const index = new RuleIndex([compile(expression)], ({ prefilters }) => prefilters);
  expect(index.candidates(scopeOf(input))).toEqual([]);
});

test("every rule is a candidate if the lookup itself runs out of steps", () => {
  const rules = Array.from({ length: 400 }, (_, n) => compile(`input.list.exists(x, has(x.f${n}) && x.f${n} == 1)`));
  const index = new RuleIndex(rules, ({ prefilters }) => prefilters);
  const padded = (count: number) => scopeOf({ list: [...Array.from({ length: count }, () => ({})), { f7: 1 }] });
  expect(index.candidates(padded(10))).toEqual([rules[7]]);
  expect(index.candidates(padded(1_300))).toHaveLength(400);
});

test("a field that every object inherits counts as missing", () => {
  const index = new RuleIndex([compile("input.toString == 1")], ({ prefilters }) => prefilters);
  expect(index.candidates(scopeOf({}))).toHaveLength(1);
  expect(index.candidates(scopeOf({ toString: 2 }))).toHaveLength(0);
});
