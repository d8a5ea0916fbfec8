/** Every change that docs/develop/versions.md allows is accepted: at every depth, and on each example. */
import {
  type ContractJson,
  compareContracts,
  compileContract,
  type JsonSchema,
  mapSchemas,
} from "@redoubt/application/internal";
import { describe, expect, test } from "vitest";
import { type ZodType, z } from "zod";

type Wrap = (inner: ZodType) => ZodType;

/** Where a stored type may gain an optional field too. */
const PLAIN: Record<string, Wrap> = {
  "a field": (inner) => z.strictObject({ inner }),
  "an optional field": (inner) => z.object({ inner: inner.optional() }),
  "a nullable": (inner) => inner.nullable(),
  "an array": (inner) => z.array(inner).max(9),
  "a record": (inner) => z.record(z.string().max(9), inner),
};
const ALL: Record<string, Wrap> = {
  ...PLAIN,
  "a union": (inner) => z.union([z.strictObject({ other: z.boolean() }), z.strictObject({ inner })]),
  "a discriminated union": (inner) =>
    z.discriminatedUnion("is", [z.strictObject({ is: z.literal("a") }), z.strictObject({ is: z.literal("b"), inner })]),
  "a tuple": (inner) => z.tuple([z.int(), inner]),
  "a tree": (inner) => {
    const tree: ZodType = z.strictObject({ inner, children: z.array(z.lazy(() => tree)) });
    return tree;
  },
};

/** Each place alone, and each within each other. */
const placesOf = (wraps: Record<string, Wrap>): [string, Wrap][] =>
  Object.entries(wraps).flatMap(([name, wrap]): [string, Wrap][] => [
    [name, wrap],
    ...Object.entries(wraps).map(([outer, around]): [string, Wrap] => [
      `${name} in ${outer}`,
      (inner) => around(wrap(inner)),
    ]),
  ]);

function contractOf(version: number, part: "input" | "output" | "object", value: ZodType): ContractJson {
  const of = (name: string) => z.strictObject(name === part ? { value } : {});
  const operations = { call: { title: "Call", input: of("input"), output: of("output"), access: [] } };
  const objects = { thing: { key: "{id}", schema: of("object") } };
  const compiled = compileContract({ name: "service", title: "Service", version, objects, operations });
  if (!compiled.ok) throw new Error(JSON.stringify(compiled.error));
  return compiled.value;
}

/** The places in which this change is refused. */
const refusedIn = (places: [string, Wrap][], part: "input" | "output" | "object", before: ZodType, after: ZodType) =>
  places.flatMap(([name, wrap]) =>
    compareContracts(contractOf(1, part, wrap(before)), contractOf(2, part, wrap(after))).problems.length > 0
      ? [name]
      : [],
  );

const row = z.strictObject({ id: z.string(), seats: z.int() });
const withNote = row.extend({ note: z.string().optional() });
const EVERYWHERE = placesOf(ALL);
const SINGLY = Object.entries(ALL);

describe("a reply", () => {
  test("may gain an optional field anywhere", () => expect(refusedIn(EVERYWHERE, "output", row, withNote)).toEqual([]));

  test("may gain a required field", () =>
    expect(refusedIn(SINGLY, "output", row, row.extend({ note: z.string() }))).toEqual([]));

  test.each([
    ["lose a field", withNote.omit({ seats: true })],
    ["make a field optional", withNote.partial({ seats: true })],
    ["change a field's type", withNote.extend({ seats: z.string() })],
  ])("may nowhere %s", (_what, after) =>
    expect(refusedIn(SINGLY, "output", row, after)).toEqual(SINGLY.map(([name]) => name)),
  );
});

describe.each([
  ["a new optional field", row, withNote],
  ["a field that becomes optional", row, row.partial()],
  ["a higher limit", z.string().max(5), z.string().max(9)],
  ["zero as well", z.number().positive(), z.number().nonnegative()],
  ["another listed value", z.enum(["a"]), z.enum(["a", "b"])],
  ["free text for listed values", z.enum(["a", "bc"]), z.string().min(1).max(9)],
  ["fractions", z.int(), z.number()],
  ["longer keys", z.record(z.string().max(5), z.int()), z.record(z.string().max(9), z.int())],
])("an input with %s", (_what, narrow, wide) => {
  test("is accepted", () => expect(refusedIn(SINGLY, "input", narrow, wide)).toEqual([]));
  test("cannot be taken back", () =>
    expect(refusedIn(SINGLY, "input", wide, narrow)).toEqual(SINGLY.map(([name]) => name)));
});

test("a stored type may gain an optional field in objects, arrays and records", () =>
  expect(refusedIn(placesOf(PLAIN), "object", row, withNote)).toEqual([]));

/** As if each of its closed objects had been extended. */
function extended(schema: JsonSchema): JsonSchema {
  const inner = mapSchemas(schema, extended);
  const isClosed = inner.properties && !inner.additionalProperties;
  return isClosed ? { ...inner, properties: { ...Object(inner.properties), addedLater: { type: "string" } } } : inner;
}

const mapped = <Value>(all: Readonly<Record<string, Value>>, change: (each: Value) => Value) =>
  Object.fromEntries(Object.entries(all).map(([name, each]) => [name, name.startsWith("$") ? each : change(each)]));

test.each(["accounts", "bank", "billing", "booking", "conduit", "vulnerable-shop"])(
  "every type, input and reply of the example %s may gain an optional field",
  async (example) => {
    const compiled = compileContract((await import(`../../examples/${example}/contract.ts`)).default);
    if (!compiled.ok) throw new Error(JSON.stringify(compiled.error));
    const before = compiled.value;
    const after: ContractJson = {
      ...before,
      version: before.version + 1,
      objects: mapped(before.objects, (type) => ({ ...type, schema: extended(type.schema) })),
      operations: mapped(before.operations, (each) => ({
        ...each,
        input: extended(each.input),
        output: extended(each.output),
      })),
    };
    expect(compareContracts(before, after).problems).toEqual([]);
  },
);
