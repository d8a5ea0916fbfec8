import { compileContract, defineContract } from "@redoubt/application/internal";
import { type BacktestedRequest, canonicalJson } from "@redoubt/shared";
import { describe, expect, test } from "vitest";
import { z } from "zod";
import type { Actor } from "../../api/actor.ts";
import { Rules, type RulesParts } from "./rules.ts";

const reading = { title: "Read", readOnly: true, output: z.null(), access: [{ object: "a/1", mode: "read" }] } as const;
const compiled = compileContract(
  defineContract({
    name: "shop",
    title: "Shop",
    version: 1,
    objects: { a: { key: "{id}", schema: z.string() } },
    operations: {
      pay: { ...reading, input: z.object({ amount: z.number().default(0), email: z.string().trim().toLowerCase() }) },
      order: {
        ...reading,
        input: z.strictObject({
          lines: z.array(z.object({ quantity: z.int() })).nullable(),
          status: z.enum(["open", "paid"]),
          options: z.record(z.string(), z.unknown()),
          profile: z.looseObject({ name: z.string() }),
          by: z.union([z.object({ card: z.string() }), z.object({ iban: z.string() })]),
        }),
      },
    },
  }),
);
if (!compiled.ok) throw new Error(JSON.stringify(compiled.error));
const contract = compiled.value;

function rulesWith(inputs: readonly unknown[]): Rules {
  const requests = inputs.map((input, at) => ({ operation: "pay", inputText: canonicalJson(input), at, roles: [] }));
  const readInputs = async (log: string, after: string) => {
    const all = (log === "L2" ? requests : []) as unknown as BacktestedRequest[];
    return { requests: after === "" ? all : [], cursor: "end", total: all.length, epoch: 1 };
  };
  return new Rules({
    applications: { current: "1", contractOf: () => contract },
    regulator: { readInputs, setRules: () => undefined },
    database: { answering: async () => [] },
    server: { log: { error: () => undefined } },
  } as unknown as RulesParts);
}

describe("checking an expression", () => {
  const rules = rulesWith([]);

  test.each([
    ["input.amout > 5", '"amout" in the input of any operation; did you mean "amount"?'],
    ['input["amout"] > 5', '"amout"'],
    ['operation == "order" && input.amount > 5', '"amount" in the input of order'],
    ['operation == "pay" && input.amount > 5 || operation == "order" && has(input.email)', '"email"'],
    ["input.lines.exists(line, line.quantty < 0)", 'did you mean "quantity"?'],
    ["input.lines.filter(line, true).all(line, !(-line.price < 0))", '"price"'],
    ["size([input.lines[0].count]) > 0", '"count"'],
    ["input.amount.cents > 5", '"cents"'],
  ])("%s names a field that no request has", (expression, cause) => {
    expect(rules.check(expression).error?.cause).toContain(cause);
  });

  test.each([
    'input.amount > 5 ? input.email.endsWith("x") : input.status == "open"',
    "input.options.any.depth == 1 || has(input.profile.role)",
    'has(input.by.iban) && input.lines != null && "a" in keys(input)',
    'input.options.exists(input, input == "a")',
  ])("%s is valid", (expression) => {
    expect(rules.check(expression)).toEqual({ error: null, warnings: [] });
  });

  test.each([
    ['input.amount == "5"', "does not allow"],
    ['input.status == "opne"', "does not allow"],
    ["has(input.amount)", "has a default"],
    ['operation == "later" && input.size > 1', "no operation"],
  ])("%s gets a warning", (expression, warning) => {
    expect(rules.check(expression)).toEqual({ error: null, warnings: [expect.stringContaining(warning)] });
  });
});

test.each([
  ['input.email.endsWith("@x.example")', 2],
  ["input.amount == 0", 2],
  ["inputSize > 100", 1],
])("a backtest of %s sees inputs as handlers do, and their size as sent", async (expression, matched) => {
  const rules = rulesWith([
    { email: "Ada@X.example " },
    { email: "bo@x.example", amount: 1, padding: "x".repeat(100) },
    { email: "cy@y.example" },
  ]);
  const { backtestId } = rules.backtest({ expression, rate: null }, { name: "ann" } as Actor);
  expect(await rules.backtests.finished(backtestId)).toMatchObject({ state: "done", verified: { matched } });
});
