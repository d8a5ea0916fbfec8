import { expect, test } from "vitest";
import { z } from "zod";
import type { ContractDefinition, OperationDefinition } from "../../authoring/define-contract.ts";
import { compileContract } from "./compile-contract.ts";

type Case = Partial<OperationDefinition> & { readonly field?: z.ZodType };

function problemsOf({ field = z.string(), ...operation }: Case): string[] {
  const contract: ContractDefinition = {
    name: "tags",
    title: "Tags",
    version: 1,
    objects: {
      tag: { key: "{t}", schema: z.int() },
      pair: { key: "{a}/{b}", schema: z.int() },
      subscriber: { key: "{t}", schema: z.int(), anyKey: true },
      broken: { key: "{t}", schema: z.int().min(2).max(1) },
    },
    operations: {
      count: { title: "Count", input: z.strictObject({ t: field }), output: z.int(), access: [], ...operation },
    },
    genesis: [{ object: "tag/first", value: 0 }],
  };
  const compiled = compileContract(contract);
  return compiled.ok ? [] : compiled.error.map(({ field, message }) => `${field}: ${message}`);
}

const reads = (object: string): Case => ({ access: [{ object, mode: "read" }] });
const must = (mode: "create" | "write", object: string): Case => ({ access: [{ object, mode, complete: true }] });
const refusals = { no: { status: 409, title: "No", detail: "Not now." } };
const keys = z.array(z.string());

test.each<[string, Case]>([
  ["input: no request can satisfy it: t allows no value", { field: z.never() }],
  ["t must be at least 5 and at most 4", { field: z.int().gt(4).lt(5) }],
  ["t must be at least 2.5 and at most 1", { field: z.number().min(2.5).max(1) }],
  ["t needs at least 8 and at most 4 characters", { field: z.string().min(8).max(4) }],
  ["t[].name needs at least 2 and at most 1 items", { field: z.array(z.object({ name: keys.min(2).max(1) })).min(1) }],
  ["the whole may have 262144 bytes", { field: z.string().min(300_000) }],
  ["allow: no client can have any of these roles", { allow: [""] }],
  ["add anyKey: true to the object type tag", { field: z.email(), ...reads("tag/{t}") }],
  ["no value of {t} is", { field: z.iso.datetime(), ...reads("tag/{t}") }],
  ["no value of {t} is", { field: z.enum(["New York", "São Paulo"]), ...reads("tag/{t}") }],
  ["no value of {t[]} is", { field: z.array(z.string().length(200)).min(1), ...reads("tag/{t[]}") }],
  ["{t} is always negative", { field: z.int().negative(), ...reads("tag/{t}") }],
  ["a part of its key is empty", reads("tag/")],
  ["a part of its key is empty", reads("pair//{t}")],
  ["at most 512 characters", reads(`tag/${"x".repeat(600)}`)],
  ["names at least 529 objects", { field: keys.min(23), ...reads("pair/{t[]}/{t[]}") }],
  ["it is the home, but names at least 2", { field: keys.min(2), home: "tag/{t[]}", ...reads("tag/{t[]}") }],
  ["output: no reply can satisfy it: allows no value", { output: z.never() }],
  ["no value satisfies its schema", must("write", "broken/{t}")],
  ["genesis has created it already", must("create", "tag/first")],
])("refused: %s", (message, operation) => {
  expect(problemsOf(operation)).toEqual([expect.stringContaining(message)]);
});

test.each<[string, Case]>([
  ["a field that must be absent", { field: z.never().optional() }],
  ["a list that must be empty", { field: z.array(z.never()) }],
  ["one possible choice", { field: z.union([z.int().min(2).max(1), z.string()]) }],
  ["a range of one value", { field: z.int().min(4).max(4) }],
  ["a fraction between two integers", { field: z.number().gt(4).lt(5) }],
  ["an e-mail address that is no key", { field: z.email() }],
  ["an e-mail address in a type with any keys", { field: z.email(), ...reads("subscriber/{t}") }],
  ["a date as key", { field: z.iso.date(), ...reads("tag/{t}") }],
  ["one usable key", { field: z.enum(["New York", "Paris"]), ...reads("tag/{t}") }],
  ["a list of keys that may be empty", { field: z.array(z.email()), ...reads("tag/{t[]}") }],
  ["a key that may be zero", { field: z.int().max(0), ...reads("tag/{t}") }],
  ["a home in a list of one", { field: keys.min(1), home: "tag/{t[]}", ...reads("tag/{t[]}") }],
  ["an operation that always refuses", { output: z.never(), refusals }],
  ["an object that is created once", must("create", "tag/second")],
])("accepted: %s", (_, operation) => {
  expect(problemsOf(operation)).toEqual([]);
});
