import { compileContract, defineContract, type OperationContract, secret } from "@redoubt/application/internal";
import { expect, test } from "vitest";
import { z } from "zod";
import { ordinaryInputsOf } from "./ordinary-inputs.ts";

const NONCE = "0a1b2c3d";

function ordinary(input: z.ZodType, value: unknown, examples: unknown[] = [], object = "note/{id}") {
  const compiled = compileContract(
    defineContract({
      name: "notes",
      title: "Notes",
      version: 1,
      objects: { note: { key: "{id}", schema: z.string() } },
      operations: { put: { title: "Put", input, output: z.null(), access: [{ object, mode: "write" }] } },
    } as never),
  );
  if (!compiled.ok) throw new Error(JSON.stringify(compiled.error));
  const texts = examples.map((example) => JSON.stringify(example));
  const made = ordinaryInputsOf(
    compiled.value.operations.put as OperationContract,
    JSON.stringify(value),
    texts,
    NONCE,
  );
  const parsed = (all: readonly string[]) => all.map((text) => JSON.parse(text));
  return { same: parsed(made.onSameObjects), other: parsed(made.onOtherObjects) };
}

test("the fields that name objects stay in the first inputs, and change in the others", () => {
  const input = z.object({ id: z.int().min(1), text: z.string() });
  expect(ordinary(input, { id: 7, text: "{{email}}" }, [{ id: 3, text: "Hello" }])).toEqual({
    same: [
      { id: 7, text: "Hello" },
      { id: 7, text: "sample0a1b2c3d" },
    ],
    other: [
      { id: 3, text: "Hello" },
      { id: 1, text: "sample0a1b2c3d" },
    ],
  });
});

test("an input that only names objects has no ordinary form on the same ones", () => {
  expect(ordinary(z.object({ id: z.int() }), { id: 7 })).toEqual({ same: [], other: [{ id: 1 }] });
});

test("no field is added or left out, except those that the contract does not declare", () => {
  const options = z.looseObject({ a: z.string().optional(), b: z.string().optional() });
  const input = z.object({ id: z.int(), options, more: z.record(z.string(), z.unknown()) });
  const value = JSON.parse('{"id":7,"options":{"a":"x","role":"admin"},"more":{"__proto__":{"admin":true}}}');
  expect(ordinary(input, value, [{ id: 1, options: { b: "y" } }]).same).toEqual([
    { id: 7, options: { a: "sample0a1b2c3d" }, more: {} },
  ]);
});

test("a list is shortened unless its items name objects", () => {
  const input = z.object({ id: z.int(), lines: z.array(z.object({ note: z.int(), amount: z.int() })) });
  const value = { id: 7, lines: [5, 6].map((note) => ({ note, amount: -9 })) };
  expect(ordinary(input, value).same).toEqual([{ id: 7, lines: [{ note: 1, amount: 1 }] }]);
  expect(ordinary(input, value, [], "note/{lines[].note}").same).toEqual([
    { id: 1, lines: [5, 6].map((note) => ({ note, amount: 1 })) },
  ]);
});

test("a sealed secret stays", () => {
  const input = z.object({ id: z.int(), pin: secret(z.string()), text: z.string() });
  const { same, other } = ordinary(input, { id: 7, pin: "sealed", text: "x" }, [{ id: 1, pin: "dummy", text: "y" }]);
  expect([...same, ...other].map(({ pin }) => pin)).toEqual(Array(4).fill("sealed"));
});

test.each<[z.ZodType, unknown]>([
  [z.email(), "a@b.example"],
  [z.url(), "https://a.example/../b"],
  [z.uuid(), "11111111-1111-4111-8111-111111111111"],
  [z.iso.date(), "0001-01-01"],
  [z.iso.datetime(), "9999-12-31T23:59:59Z"],
  [z.string().min(40).max(41), "(".repeat(40)],
  [z.string().max(2), "{}"],
  [z.string().regex(/^[A-Z]{4}$/), "XXXX"],
  [z.int().min(10).max(20), 20],
  [z.number().negative(), -1e300],
  [z.enum(["low", "high"]), "high"],
  [z.string().nullable(), "x"],
  [z.unknown(), { $ne: "" }],
  [z.tuple([z.int(), z.string()]), [9, "x"]],
  [z.array(z.int()).min(2), [7, 8, 9]],
  [
    z.discriminatedUnion("is", [z.object({ is: z.literal("a") }), z.object({ is: z.literal("b"), n: z.int() })]),
    { is: "b", n: 9 },
  ],
])("a made-up value satisfies its schema, case %#", (schema, value) => {
  const [made] = ordinary(z.object({ id: z.int(), value: schema }), { id: 7, value }).same;
  expect(made.value).not.toEqual(value);
  expect(schema.safeParse(made.value).error).toBeUndefined();
});
