import { expect, test } from "vitest";
import { z } from "zod";
import { deserializeSchema } from "../../model/schemas/deserialize-schema.ts";
import { serializeJsonSchema } from "./serialize-json-schema.ts";

/** As the first release stored it. */
const readerOf = (schema: z.ZodType) =>
  deserializeSchema(
    JSON.parse(JSON.stringify(serializeJsonSchema({ ...z.toJSONSchema(schema, { io: "input" }) }, "u"))),
  );

const tree: z.ZodType = z.object({
  get children() {
    return z.array(tree);
  },
});
const tagged = (kind: string) => z.strictObject({ kind: z.literal(kind), value: z.int() });

const SCHEMAS: Record<string, z.ZodType> = {
  text: z.string().min(1).max(3),
  patterns: z.string().startsWith("a").endsWith("c"),
  letters: z.string().regex(/^\p{L}+$/u),
  email: z.email(),
  url: z.url(),
  time: z.iso.datetime(),
  integer: z.int().min(1).lt(6).multipleOf(2),
  number: z.number().gt(0).max(2),
  constants: z.union([z.enum(["a", "abc"]), z.literal([1, null]), z.literal(true)]),
  nullable: z.boolean().nullable(),
  never: z.never(),
  anything: z.unknown(),
  list: z.array(z.int()).min(1).max(2),
  tuple: z.tuple([z.int(), z.string().optional()]),
  rest: z.tuple([z.int()], z.string()),
  strict: z.strictObject({ a: z.int(), b: z.int().optional() }),
  loose: z.object({ a: z.int().default(1) }),
  catchall: z.object({ a: z.int() }).catchall(z.string()),
  record: z.record(z.string().max(1), z.int()),
  complete: z.record(z.enum(["a", "b"]), z.int()),
  partial: z.partialRecord(z.enum(["a", "b"]), z.int()),
  someKeys: z.looseRecord(z.string().regex(/^a/), z.int()),
  both: z.intersection(z.object({ a: z.int() }), z.object({ b: z.int() })),
  tagged: z.discriminatedUnion("kind", [tagged("one"), tagged("other")]),
  recursive: tree,
  named: z.object({ a: tree, b: z.int().meta({ id: "count" }).optional() }),
};

const VALUES: unknown[] = [
  ...[null, true, 0, 1, 1.5, 2, 4, 6, "", "a", "é", "abc", "abcd", "a@example.org", "https://example.org"],
  ...["2026-01-01T00:00:00Z", [], [1], [1, 2], [1, "a"], [1, "a", "b"], [1, 2, 3], {}, { a: 1 }, { a: "1" }],
  ...[
    { a: 1, b: 2 },
    { a: 1, cd: "x" },
    { kind: "one", value: 1 },
    { kind: "two", value: 1 },
  ],
  ...[{ children: [{ children: [] }] }, { children: [1] }, { a: { children: [] } }, { a: { children: [] }, b: "" }],
];

test.each(Object.entries(SCHEMAS))("%s accepts what its schema accepted, and changes nothing", (_, schema) => {
  const reader = readerOf(schema);
  const accepted = VALUES.flatMap((value) => {
    const read = reader.read(value);
    return read.ok ? [read.value] : [];
  });
  expect(accepted).toEqual(VALUES.filter((value) => schema.safeParse(value).success));
});
