import { evaluate as evaluateWithLibrary } from "@marcbachmann/cel-js";
import { expressionErrorText, RULE_STEPS_MAX, type RuleRequest, RuleScope } from "@redoubt/protocol";
import { describe, expect, test } from "vitest";
import { compileExpression } from "./index.ts";

const INPUT = {
  amount: -5,
  price: 2.5,
  note: "Hello <SCRIPT> 😀",
  empty: null,
  tags: ["a", "b"],
  items: [{ quantity: 1 }, { quantity: -1 }, {}],
  nested: { deep: { text: " x " } },
};

const scopeOf = (input: unknown = INPUT, request: Partial<RuleRequest> = {}): RuleScope => {
  const inputText = typeof input === "string" ? input : JSON.stringify(input);
  return new RuleScope({ operation: "order", clientId: "shop", address: "192.0.2.77", inputText, ...request }, [
    "teller",
  ]);
};

function compile(expression: string) {
  const compiled = compileExpression(expression);
  if (!compiled.ok) throw new Error(expressionErrorText(compiled.error));
  return compiled.value;
}

function run(expression: string, scope = scopeOf()): boolean | string {
  const value = compile(expression).evaluate(scope);
  return typeof value === "boolean" ? value : expressionErrorText(value);
}

describe("standard CEL", () => {
  const operands = [
    "input.amount",
    "input.price",
    "input.note",
    "input.empty",
    "input.tags",
    "input.nested",
    "input.no",
  ];
  const conditions = [
    ...["< 0", ">= 2.5", "== -5", "!= null", '< "Z"', '== ["a", "b"]', "in [2.5, 7.0]", "== input.nested"].flatMap(
      (tail) => operands.map((operand) => `${operand} ${tail}`),
    ),
    ...operands.flatMap((operand) => [`size(${operand}) == 2`, `${operand}.contains("ll")`, `has(${operand})`]),
    ...["exists", "all", "exists_one"].flatMap((macro) => [
      `input.items.${macro}(i, i.quantity < 0)`,
      `input.items.${macro}(i, has(i.quantity) && i.quantity < 0)`,
      `input.nested.${macro}(key, key == "deep")`,
    ]),
    "size(input.note) == 16",
    "7 / 2 == 3 && 7.0 / 2.0 == 3.5 && -7 % 3 == -1 && 2 * 3 - 1 + 4 == 9",
    "1 / 0 == 1",
    'input.tags[1] == "b" && input["price"] > 2',
    'input.tags[2] == "c"',
    '"a" in input.tags && "deep" in input.nested && !("toString" in input.nested)',
    'input.tags.map(t, t + "!").filter(t, t.startsWith("b")) == ["b!"]',
    'input.note.lowerAscii().endsWith("<script> 😀") && input.nested.deep.text.trim().upperAscii() == "X"',
    "type(input.amount) == double && type(input.tags) == list && type(input.empty) == null_type",
    'int("12") == 12 && double("1.5") == 1.5 && string(input.price) == "2.5"',
    "input.amount < 0 ? -input.amount == 5 : input.no",
    ...["true", "false", "input.no"].flatMap((one, _, all) =>
      all.flatMap((other) => [`${one} && ${other}`, `${one} || ${other}`]),
    ),
  ];

  test("gives the results of the library's own evaluator, and fails where it fails", () => {
    const reference = (expression: string): unknown => {
      try {
        return evaluateWithLibrary(expression, { input: INPUT });
      } catch {
        return "error";
      }
    };
    const ours = conditions.map((text) => [text, typeof run(text) === "string" ? "error" : run(text)]);
    expect(ours).toEqual(conditions.map((text) => [text, reference(text)]));
  });
});

test.each([
  ['client == "shop" && user == "" && "teller" in roles && inputSize > 100', {}, true],
  ['client == "" && user == "7"', { clientId: "user:7" }, true],
  ['client == "" && user == ""', { clientId: "anonymous:192.0.2.77" }, true],
  ['address.inNetwork("192.0.2.64/26") && address.inNetwork("0.0.0.0/0")', {}, true],
  ['address.inNetwork("192.0.2.0/26") || address.inNetwork("192.0.2.78") || address.inNetwork("::/0")', {}, false],
  ['address.inNetwork("2001:db8::/33")', { address: "2001:db8:7fff:1::/64" }, true],
  ['address.inNetwork("2001:db8::/33")', { address: "2001:db8:8000:1::/64" }, false],
  ['strings(input).exists(s, s.matches("(?i)<script\\\\b"))', {}, true],
  ['"quantity" in keys(input) && depth(input) == 3 && size(strings(input.nested)) == 1', {}, true],
  ["input.amount * 2 < -9 && input.price / 2.0 == 1.25", {}, true],
  ["input.tags.exists(input, input == 'a')", {}, true],
  ["true &&\n input.nested.missing > 1", {}, "line 2, column 15: no such field: missing"],
  ["input.note > 1", {}, "line 1, column 1: expected two numbers or two strings"],
  ["input.note", {}, "line 1, column 1: the expression must be true or false"],
])("%s with %j is %s", (expression, request, expected) => {
  expect(run(expression, scopeOf(INPUT, request))).toBe(expected);
});

test("a value that rules share is not carried over to another request", () => {
  const { evaluate } = compile('operation == "order" && input.a > 1 && "a" in keys(input) && client == "shop"');
  const scopes = [scopeOf({ a: 2 }), scopeOf({ a: 1 }), scopeOf({ a: 2 }, { clientId: "other" })];
  expect([...scopes, ...scopes].map(evaluate)).toEqual([true, false, false, true, false, false]);
});

test("keys such as __proto__ and constructor are ordinary data", () => {
  const input = '{"constructor":1,"a":{"__proto__":{"admin":true}},"amount":-1}';
  expect(run('input.amount < 0 && "__proto__" in keys(input) && input.a.__proto__.admin', scopeOf(input))).toBe(true);
  expect(run("has(input.constructor) || has(input.__proto__)", scopeOf({}))).toBe(false);
});

test.each([
  ["input.amount <", "line 1, column 15: the expression ends too early"],
  ["operation = 'a'", "line 1, column 11: unexpected '='; compare with '=='"],
  ["true &&\n  inptu.a", "line 2, column 3: unknown variable inptu; expected one of operation, input,"],
  ["client == 3", "line 1, column 1: the types do not fit: string == int"],
  ["size(input)", "line 1, column 1: the expression must be true or false, but its type is int"],
  ["client.containz('a')", "line 1, column 1: unknown function or wrong arguments: 'string.containz(string)'"],
  ["client.matches('(?=a)')", "line 1, column 16: invalid RE2 pattern: invalid or unsupported Perl syntax"],
  ["client.matches(input.a)", "line 1, column 16: expected a regular expression in quotes"],
  ["client.matches('a{1000}b{1000}c{1000}')", "line 1, column 16: the pattern is too large"],
  ["address.inNetwork('10.0.0/8')", "line 1, column 19: expected a network such as"],
  ["address.inNetwork('10.0.0.0/33')", "line 1, column 19: expected a prefix length from 0 to 32"],
  ["size(client.split(',')) > 1", "line 1, column 6: the function split is not available in rules"],
  ["type(input.a) == int", "line 1, column 18: every JSON number has the type double"],
  [`${"(".repeat(40)}true${")".repeat(40)}`, "nested more than 32 levels"],
  ["", "line 1, column 1: the expression ends too early"],
])("%s is refused with its position and cause", (expression, message) => {
  expect(() => compile(expression)).toThrow(message);
});

test.each([
  ['operation == "a" && input.x', ["a"]],
  ['input.x && (operation in ["a", "b"] || operation == "c")', ["a", "b", "c"]],
  ['operation in ["a", "b"] && operation == "b"', ["b"]],
  ['operation == "a" || input.x', undefined],
  ['operation != "a"', undefined],
  ['!(operation == "a")', undefined],
])("%s is indexed under %j", (expression, operations) => {
  expect(compile(expression).operations).toEqual(operations);
});

describe("the cost of an evaluation", () => {
  const many = { list: Array.from({ length: 3_000 }, (_, index) => index), text: "a".repeat(200_000) };

  test.each([
    "input.list.exists(a, input.list.exists(b, input.list.exists(c, c < -1)))",
    "input.list.exists(a, input.text.contains('b'))",
    "input.list.exists(a, size(keys(input)) == 0)",
    "input.list.exists(a, a + 0.5 in input.list)",
    "size(input.list.map(a, input.text + input.text)) == 0",
    "input.missing || input.text.matches('[ab]*a[ab]{100}c')",
  ])("of %s is limited", (expression) => {
    const scope = scopeOf(many);
    scope.steps = RULE_STEPS_MAX / 10;
    expect(compile(expression).evaluate(scope)).toMatchObject({ isTooCostly: true });
  });

  test("is linear for a pattern that backtracking engines cannot finish", () => {
    const scope = scopeOf({ text: `${many.text}!` });
    expect(run("input.text.matches('^(a+)+$')", scope)).toBe(false);
    expect(RULE_STEPS_MAX - scope.steps).toBeLessThan(300_000);
  });

  test("is paid once for a value that several rules derive", () => {
    const scope = scopeOf(many);
    run('"x" in keys(input)', scope);
    const before = scope.steps;
    expect(run('"text" in keys(input)', scope)).toBe(true);
    expect(before - scope.steps).toBeLessThan(10);
  });
});
