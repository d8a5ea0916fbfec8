import { canonicalJson } from "@redoubt/shared";
import { build } from "esbuild";
import { describe, expect, test } from "vitest";
import type * as zod from "zod";
import { z } from "zod";
import * as core from "zod/v4/core";
import type { SerializedSchema } from "../../model/contract/serialized-schema.ts";
import { KEPT } from "../../model/schemas/constructs.ts";
import { deserializeSchema } from "../../model/schemas/deserialize-schema.ts";
import { REFUSED, serializeSchema } from "./serialize-schema.ts";

/** Values that schemas treat differently; each is tried with every schema. */
const VALUES: readonly unknown[] = [
  ...[null, true, false, 0, 1, -1, 1.5, 19.99, 0.07, 1e21, 2 ** 53, 99, 128],
  ...[
    "",
    " ",
    "a",
    "A",
    "abc",
    "ABC",
    " abc ",
    "\tx",
    "5",
    "-5",
    "1.5",
    "yes",
    "no",
    "🙂",
    "🙂🙂",
    "é",
    "e\u0301",
    "ß",
    "ﬁ",
    "\n",
    "a\nb",
  ],
  ...[
    "555-1234",
    "a.b@example.org",
    "https://example.org/a b",
    " https://example.org ",
    "http://localhost",
    "ftp://x",
    "2026-02-29",
  ],
  ...[
    "2026-12-31",
    "2026-12-31T23:59:59Z",
    "2026-12-31T23:59:59+01:00",
    "2026-12-31T23:59",
    "23:59",
    "23:59:59",
    "P1D",
    "id-7",
    "x-y",
  ],
  ...[
    "127.0.0.1",
    "::1",
    "10.0.0.0/8",
    "aGk=",
    "aGk",
    "+4915112345678",
    "4242424242424242",
    "0123456789abcdef0123456789abcdef",
  ],
  ...["6c84fb90-12c4-11e1-840d-7b25c5ee775a", "Hello World", "example.org", "cjld2cjxh0000qzrmn831i7rn"],
  ...[[], ["a"], ["a", "b"], [1], [1, "a"], [1, "a", "b"], [null], ["abc", "abcd"]],
  ...[{}, { a: 1 }, { a: "x" }, { a: 1, b: 2 }, { a: 1, b: "x" }, { a: " x " }, { b: 2 }, { a: null }, { "5": 1 }],
  ...[{ type: "a", n: 1 }, { type: "b", t: "x" }, { type: "c" }, { type: "a", n: "x" }, { type: "a", n: 1, more: 1 }],
  ...[
    { name: "a", children: [{ name: "b", children: [] }] },
    { name: "a", children: [{ name: "abcd", children: [] }] },
  ],
  ...[
    { value: 1, next: { value: 2 } },
    { value: 1, next: { value: "x" } },
    { value: 1, next: { value: 2, more: 1 } },
  ],
];

const read = (rules: SerializedSchema, value: unknown): string => {
  const result = deserializeSchema(JSON.parse(JSON.stringify(rules)) as SerializedSchema).read(structuredClone(value));
  return result.ok ? canonicalJson(result.value) : "refused";
};

const parse = (schema: z.ZodType, value: unknown): string => {
  const result = schema.safeParse(structuredClone(value));
  return result.success ? canonicalJson(result.data) : "refused";
};

type Tree = { name: string; children: Tree[] };

/** Made by one copy of zod. */
function keptSchemas(z: typeof zod.z): Readonly<Record<string, zod.ZodType>> {
  const tree: zod.ZodType<Tree> = z.lazy(() => z.strictObject({ name: z.string().max(3), children: z.array(tree) }));
  const chain = z.object({
    value: z.int(),
    get next() {
      return chain.optional();
    },
  });

  return {
    "texts of some length": z.string().min(1).max(2),
    "a text of one length": z.string().length(2),
    "trimmed, then long enough": z.string().trim().min(1),
    "lower case": z.string().toLowerCase(),
    "upper case": z.string().toUpperCase(),
    normalised: z.string().normalize("NFC"),
    "normalised otherwise": z.string().normalize("NFKD"),
    slugs: z.string().slugify(),
    "a pattern without case": z.string().regex(/^[a-z]+$/i),
    "a pattern with an escaped dash": z.string().regex(/^\d{3}-\d{4}$/),
    "a pattern of one character": z.string().regex(/^.$/),
    "a pattern of one Unicode character": z.string().regex(/^\p{L}$/u),
    "a pattern over lines": z.string().regex(/^b$/m),
    "a pattern whose dot is every character": z.string().regex(/^a.b$/s),
    "a global pattern": z.string().regex(/b/g),
    "words in it": z.string().includes("b", { position: 1 }),
    "a beginning and an end": z.string().startsWith("a").endsWith("c"),
    "text that is lower case": z.string().lowercase(),
    "text that is upper case": z.string().uppercase(),
    email: z.email(),
    "email as a check": z.string().email().max(20),
    url: z.url(),
    "url of a host": z.url({ hostname: /^example\.org$/, protocol: /^https$/ }),
    "normalised url": z.url({ normalize: true }),
    "http url": z.httpUrl(),
    uuid: z.uuid(),
    guid: z.guid(),
    cuid: z.cuid(),
    emoji: z.emoji(),
    date: z.iso.date(),
    "date-time": z.iso.datetime(),
    "date-time with an offset": z.iso.datetime({ offset: true, local: true }),
    "time to the minute": z.iso.time({ precision: -1 }),
    duration: z.iso.duration(),
    ipv4: z.ipv4(),
    ipv6: z.ipv6(),
    "address ranges": z.union([z.cidrv4(), z.cidrv6()]),
    base64: z.base64(),
    base64url: z.base64url(),
    e164: z.e164(),
    "credit card": z.creditCard(),
    hexadecimal: z.hex(),
    digest: z.hash("md5"),
    hostname: z.hostname(),
    "a format of its own": z.stringFormat("id", /^id-\d$/),
    "a template": z.templateLiteral(["id-", z.int()]),
    "whole numbers": z.int(),
    "whole numbers by a check": z.number().int().positive(),
    int32: z.int32(),
    cents: z.number().multipleOf(0.01),
    "more than, less than": z.number().gt(0).lt(19.99),
    "at most infinity": z.number().max(Number.POSITIVE_INFINITY),
    "numbers from texts": z.coerce.number(),
    "texts from everything": z.coerce.string().max(3),
    "truth from everything": z.coerce.boolean(),
    boolean: z.boolean(),
    null: z.null(),
    nothing: z.never(),
    anything: z.any(),
    json: z.json(),
    literals: z.literal(["a", 1, null]),
    enumeration: z.enum(["abc", "5"]),
    "enumeration with numbers": z.enum({ one: 1, two: "a" }),
    "names of an object": z.strictObject({ a: z.int(), b: z.int() }).keyof(),
    "an object that drops fields": z.object({ a: z.int() }),
    "a strict object": z.strictObject({ a: z.int() }),
    "a loose object": z.looseObject({ a: z.int() }),
    "an object with other fields of one kind": z.object({ a: z.int() }).catchall(z.int()),
    "optional fields": z.strictObject({ a: z.int().optional(), b: z.int().nullish() }),
    "exactly optional fields": z.strictObject({ a: z.exactOptional(z.int()) }),
    "fields made optional and required again": z.strictObject({ a: z.int() }).partial().required(),
    "a default": z.strictObject({ a: z.int().default(10), b: z.string().default("x") }),
    "a default that is parsed": z.strictObject({ a: z.string().trim().prefault(" y ") }),
    "a default list": z.strictObject({ a: z.array(z.int()).default([1, 2]) }),
    "fields that are read only": z.strictObject({ a: z.int() }).readonly(),
    "a branded value": z.string().max(1).brand<"letter">(),
    "a described value": z
      .string()
      .max(1)
      .describe("A letter")
      .meta({ title: "Letter", examples: ["a"] }),
    "a list": z.array(z.string().max(3)).min(1).max(2),
    "a pair": z.tuple([z.int(), z.string()]),
    "a pair and more": z.tuple([z.int()], z.string()),
    "one of several": z.union([z.string().max(1), z.object({ a: z.int() }), z.null()]),
    "exactly one of several": z.xor([z.string().max(1), z.string().min(1)]),
    "told apart by a field": z.discriminatedUnion("type", [
      z.strictObject({ type: z.literal("a"), n: z.int() }),
      z.object({ type: z.literal("b"), t: z.string() }),
    ]),
    "both of two": z.intersection(z.object({ a: z.int() }), z.object({ b: z.int() })),
    "a record": z.record(z.string().max(1), z.int()),
    "a record with keys of a pattern": z.record(z.string().regex(/^[A-Z]$/i), z.int()),
    "a record of every name": z.record(z.enum(["a", "b"]), z.int()),
    "a record of some names": z.partialRecord(z.enum(["a", "b"]), z.int()),
    "a record by numbers": z.record(z.int(), z.int()),
    "a loose record": z.looseRecord(z.string().regex(/^a$/), z.int()),
    "a tree": tree,
    "a chain": chain,
  };
}

/** As a bundler writes it into an application: functions have other names there. */
const bundled = await build({
  stdin: { contents: 'export { z } from "zod"', resolveDir: import.meta.dirname },
  bundle: true,
  write: false,
  format: "esm",
  target: "node26",
});
const bundledCode = `data:text/javascript;base64,${Buffer.from(bundled.outputFiles[0]?.contents ?? []).toString("base64")}`;
const other = (await import(/* @vite-ignore */ bundledCode)) as { z: typeof zod.z };

describe.each([
  ["this", z],
  ["a bundled", other.z],
])("rules are equivalent to their source schema, built with %s copy of zod:", (_, copy) => {
  test.each(Object.entries(keptSchemas(copy)))("%s", (_, schema) => {
    const { rules, problems } = serializeSchema(schema);
    expect(problems).toEqual([]);
    for (const value of VALUES) expect([value, read(rules, value)]).toEqual([value, parse(schema, value)]);
    const isAltering = VALUES.some((value) => ![canonicalJson(value), "refused"].includes(parse(schema, value)));
    if (isAltering) expect(rules.alters).toBe(true);
  });
});

const REFUSED_SCHEMAS: Readonly<Record<string, readonly [schema: z.ZodType, path: string, instead: RegExp]>> = {
  refine: [
    z.strictObject({ used: z.int(), limit: z.int() }).refine(({ used, limit }) => used <= limit),
    "",
    /must\("name"/,
  ],
  "refine of a field": [
    z.strictObject({ a: z.strictObject({ b: z.int().refine((b) => b > 1) }) }),
    "a.b",
    /acceptance\.ts/,
  ],
  superRefine: [z.strictObject({ a: z.int().superRefine(() => {}) }), "a", /acceptance\.ts/],
  check: [z.strictObject({ a: z.int().check(() => {}) }), "a", /acceptance\.ts/],
  property: [z.string().check(z.property("length", z.int())), "", /length\(\)/],
  custom: [z.strictObject({ a: z.custom<string>(() => true) }), "a", /acceptance\.ts/],
  instanceof: [z.strictObject({ a: z.instanceof(URL) }), "a", /strictObject/],
  transform: [z.strictObject({ a: z.string().transform(Number) }), "a", /handler/],
  preprocess: [z.strictObject({ a: z.preprocess(Number, z.int()) }), "a", /handler/],
  pipe: [z.strictObject({ a: z.string().pipe(z.email()) }), "a", /one/],
  codec: [z.codec(z.string(), z.int(), { decode: Number, encode: String }), "", /handler/],
  stringbool: [z.strictObject({ a: z.array(z.stringbool()) }), "a[]", /enum/],
  overwrite: [z.strictObject({ a: z.int().overwrite((a) => a + 1) }), "a", /handler/],
  "a format with a function": [z.stringFormat("even", (text) => text.length % 2 === 0), "", /regular expression/],
  "a check with a condition": [z.string().min(2, { when: () => false } as object), "", /remove it/],
  catch: [z.strictObject({ a: z.int().catch(5) }), "a", /default\(\)/],
  "a default that is always another": [z.strictObject({ at: z.int().default(() => Date.now()) }), "at", /handler/],
  bigint: [z.strictObject({ a: z.bigint().min(1n) }), "a", /z\.int\(\)/],
  date: [z.record(z.string(), z.date().min(new Date())), "[]", /datetime/],
  map: [z.map(z.string(), z.int()), "", /record/],
  set: [z.tuple([z.set(z.int()).min(1)]), "[0]", /array/],
  undefined: [z.union([z.undefined(), z.int()]), "", /optional/],
  "a literal that is undefined": [z.literal([undefined, 1]), "", /null/],
  "a literal that is a bigint": [z.literal(1n), "", /numbers/],
  void: [z.void(), "", /null/],
  symbol: [z.symbol(), "", /enum/],
  nan: [z.nan(), "", /null/],
  file: [z.file(), "", /base64/],
  promise: [z.promise(z.int()), "", /itself/],
  "a field named __proto__": [z.strictObject({ ["__proto__"]: z.int() }), "__proto__", /another/],
  "an optional field that every object has": [
    z.strictObject({ constructor: z.int().optional() }),
    "constructor",
    /another/,
  ],
};

describe("refused with the field and what to write instead:", () => {
  test.each(Object.entries(REFUSED_SCHEMAS))("%s", (_, [schema, path, instead]) => {
    const { problems } = serializeSchema(schema);
    expect(problems.map((problem) => problem.path)).toEqual([path]);
    expect(problems[0]?.message).toMatch(instead);
  });
});

test("every construct that zod has is either kept or refused", () => {
  // Base classes, which are never used directly.
  const parts = ["ZodType", "ZodStringFormat", "ZodObjectJIT", "ZodRegistry"];
  const names = Object.entries(core)
    .filter(([name, value]) => /^\$Zod/.test(name) && typeof value === "function" && !/Error$/.test(name))
    .map(([name]) => name.slice(1));
  expect(names.length).toBeGreaterThan(80);
  expect(names.filter((name) => !parts.includes(name) && !(name in KEPT) && !(name in REFUSED))).toEqual([]);
});

test("each use of a default gets its own copy", () => {
  const reader = deserializeSchema(serializeSchema(z.strictObject({ a: z.array(z.int()).default([1]) })).rules);
  const first = reader.read({});
  if (first.ok) (first.value as { a: number[] }).a.push(2);
  expect(reader.read({})).toEqual({ ok: true, value: { a: [1] } });
});
