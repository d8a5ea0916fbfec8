import type { AdministrationRouter } from "@redoubt/cluster/api";
import type { inferRouterInputs, inferRouterOutputs } from "@trpc/server";
import * as fc from "fast-check";
import superjson from "superjson";
import { expect, expectTypeOf, test } from "vitest";
import { wireFormat } from "./wire-format.ts";

const sent = (written: object) => JSON.parse(JSON.stringify(written));
const given = fc.object({
  key: fc.string({ unit: fc.constantFrom("a", "b", ".", "\\", "1") }),
  values: [fc.string(), fc.integer(), fc.boolean(), fc.constant(null), fc.constant(undefined)],
  maxDepth: 3,
});

test("reads what superjson writes, and the other way round", async () => {
  const check = (value: object) => {
    expect(wireFormat.deserialize(sent(superjson.serialize(value)))).toStrictEqual(value);
    expect(superjson.deserialize(sent(wireFormat.serialize(value)))).toEqual(sent(value));
  };
  await fc.assert(fc.property(given, check), { seed: 16, numRuns: 500 });
  expect(wireFormat.deserialize(sent(superjson.serialize(undefined)))).toBeUndefined();
  expect(superjson.deserialize(sent(wireFormat.serialize(undefined)))).toBeUndefined();
});

/** What is not JSON, wherever it is in `Value`. */
type Foreign<Value> = Value extends Date | bigint | ReadonlyMap<unknown, unknown> | ReadonlySet<unknown> | Uint8Array
  ? Value
  : Value extends readonly (infer Item)[]
    ? Foreign<Item>
    : Value extends object
      ? { [Name in keyof Value]-?: Foreign<Value[Name]> }[keyof Value]
      : never;

test("no procedure takes or returns anything outside that format", () => {
  expectTypeOf<Foreign<{ days: { at: Date }[] }>>().not.toBeNever();
  expectTypeOf<Foreign<inferRouterInputs<AdministrationRouter>>>().toBeNever();
  expectTypeOf<Foreign<inferRouterOutputs<AdministrationRouter>>>().toBeNever();
});

test("reports a response that needs more than JSON", () => {
  const written = sent(superjson.serialize({ at: new Date(0) }));
  expect(() => wireFormat.deserialize(written)).toThrow("the manager answers with a Date, expected JSON");
});
