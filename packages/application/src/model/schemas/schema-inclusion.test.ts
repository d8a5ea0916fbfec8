import * as fc from "fast-check";
import { expect, test } from "vitest";
import { z } from "zod";
import { narrowings } from "./schema-inclusion.ts";

const LEAVES = [z.string(), z.string().max(1), z.number(), z.int(), z.enum(["a"]), z.string().nullable()];
const SCHEMAS = LEAVES.flatMap((leaf) => [
  leaf,
  z.array(leaf),
  z.tuple([leaf]),
  z.tuple([leaf], z.number()),
  z.record(z.string(), leaf),
  z.strictObject({ a: leaf }),
  z.strictObject({ a: leaf.optional() }),
  z.object({}).catchall(leaf),
  z.object({ a: leaf.optional() }).catchall(z.number()),
]);
const jsonOf = (schema: z.ZodType) => z.toJSONSchema(schema, { io: "input" });

test("if no narrowing is reported, the new schema accepts every generated value of the old one", async () => {
  const scalar = fc.constantFrom("a", "b", "long", 1, 0.5, null);
  const values = await fc.sample(
    fc.oneof(
      scalar,
      fc.array(scalar, { maxLength: 2 }),
      fc.dictionary(fc.constantFrom("a", "b"), scalar, { maxKeys: 2 }),
    ),
    { numRuns: 600 },
  );
  const judged = SCHEMAS.map((schema) => ({
    json: jsonOf(schema),
    accepts: values.map((value) => schema.safeParse(value).success),
  }));
  const included = judged.flatMap((inner) =>
    judged.filter((outer) => narrowings(inner.json, outer.json).length === 0).map((outer) => [inner, outer] as const),
  );
  const wrong = included.filter(([inner, outer]) =>
    inner.accepts.some((isAccepted, at) => isAccepted && !outer.accepts[at]),
  );
  expect(wrong.map((pair) => JSON.stringify(pair.map(({ json }) => json)))).toEqual([]);
  expect(included.length).toBeGreaterThan(2 * SCHEMAS.length);
});

test("the values of a record may widen, but not change their type", () => {
  const record = (value: z.ZodType) => jsonOf(z.record(z.string(), value));
  expect(narrowings(record(z.int()), record(z.number()))).toEqual([]);
  expect(narrowings(record(z.string()), record(z.number()))).toMatchObject([
    { path: "/*", message: "string became number" },
  ]);
});
