import { expect, test } from "vitest";
import { z } from "zod";
import { compareContracts } from "../../compiler/versions/compatibility.ts";
import { TestKit } from "../../test-kit/cluster/test-kit.ts";
import { knownValue } from "./optional-fields.ts";

function kitOf(schema: z.ZodType, version: number): TestKit {
  const access = [{ object: "item/a", mode: "write", as: "item" }] as const;
  const operations = { count: { title: "Count", input: z.object({}), output: z.null(), access } };
  const objects = { item: { key: "{id}", schema } };
  const change = ({ data }: { data: { item: object } }) => ({ "item/a": { ...data.item, n: 2 } });
  const contract = { name: "store", title: "Store", version, derived: true, objects, operations };
  return new TestKit({ contract, acceptance: { count: { change } } });
}

const compared = (before: z.ZodType, after: z.ZodType) =>
  compareContracts(kitOf(before, 1).contract, kitOf(after, 2).contract);

const [n, note] = [z.int(), z.string().optional()];
const [plain, noted] = [z.strictObject({ n }), z.strictObject({ n, note })];

test.each<[string, (inner: z.ZodObject) => z.ZodType, (inner: object) => unknown]>([
  ["note", (inner) => inner, (inner) => inner],
  ["note", (inner) => z.object(inner.shape), (inner) => inner],
  ["part/note", (inner) => z.object({ part: inner.nullish() }), (part) => ({ part })],
  ["*/note", (inner) => z.array(inner), (inner) => [{ n: 0 }, inner]],
  ["*/note", (inner) => z.record(z.string(), inner), (inner) => ({ key: inner })],
])("an optional field at %s needs no migration, and the earlier version does not see it", (path, schemaOf, around) => {
  const { problems, rollback } = compared(schemaOf(plain), schemaOf(noted));
  expect(problems).toEqual([]);
  expect(rollback).toEqual({ isPossible: true, sentence: expect.stringContaining(`item/${path}`) });
  const { contract } = kitOf(schemaOf(plain), 1);
  const [old, newer] = [around({ n: 1 }), around({ n: 1, note: "new" })];
  expect(knownValue(contract, "item/a", newer)).toEqual(old);
  expect(knownValue(contract, "item/a", old)).toBe(old);
  expect(newer).not.toEqual(old);
});

test.each([
  ["a required field", plain, plain.extend({ note: z.string() })],
  ["a default", plain, plain.extend({ note: z.string().default("") })],
  ["another change besides", plain, noted.extend({ n: z.number() })],
  ["a removed field", noted, plain],
  ["a field that may already hold anything", plain.loose(), noted.loose()],
  ["a field in a union", z.union([plain, z.object({})]), z.union([noted, z.object({})])],
])("%s needs a migration", (_, before, after) => {
  expect(compared(before, after).problems).toMatchObject([{ where: "object item", field: "schema" }]);
});
