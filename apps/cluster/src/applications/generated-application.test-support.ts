/**
 * Generates the three source files of applications from a seed: varied schemas; correct, careless or wrong handlers;
 * and acceptance tests whose comparisons are either correct or pass only by chance.
 */
import * as fc from "fast-check";

/** Schemas of a field, each with values that are tried beside those a generator makes. */
const SCHEMAS: readonly (readonly [schema: string, values: readonly unknown[]])[] = [
  ["z.string().trim().min(1).max(8)", ["  a ", " ", "abcdefghi"]],
  ["z.string().regex(/^[a-z]+\\-[a-z]+$/i)", ["a-b", "A-B", "a b"]],
  ["z.int().min(0).default(3)", [0, -1, "1"]],
  ["z.number().multipleOf(0.01)", [19.99, 0.07, 1.001]],
  ["z.object({ b: z.int(), a: z.string().optional() })", [{ b: 1, c: 2 }, { a: "x", b: 1 }, {}]],
  [
    "z.strictObject({ z: z.int(), y: z.int(), x: z.int() })",
    [
      { z: 1, y: 2, x: 3 },
      { z: 1, y: 2, x: 3, w: 4 },
    ],
  ],
  ["z.array(z.strictObject({ sku: z.string(), count: z.int() })).max(3)", [[{ sku: "a", count: 1 }], [{ count: 1 }]]],
  ["z.record(z.string().max(3), z.int())", [{ b: 1, a: 2 }, { long1: 1 }]],
  ["z.union([z.int(), z.object({ n: z.int() }), z.null()])", [null, { n: 1, m: 2 }, "x"]],
  ["z.enum(['on', 'off']).optional()", ["on", "of"]],
  ["z.iso.datetime()", ["2026-12-31T23:59:59Z", "2026-12-31"]],
  ["z.string().length(1)", ["🙂", "ab"]],
  ["z.unknown()", [{ deep: [{ b: 1, a: 2 }] }, 1e21, "\u2028"]],
];

/** What the handler stores and answers for `value`, given its input and transaction. */
const HANDLERS: readonly string[] = [
  "await transaction.create(object, { value, by: context.principal }); return { value };",
  // Without await.
  "transaction.create(object, { value, by: context.principal }); return { value };",
  // In another order, and with a field too many.
  "await transaction.create(object, { by: context.principal, value }); return { more: 1, value };",
  "await transaction.create(object, { value, by: context.principal });",
  "await transaction.create(object, { value, by: context.principal }); return { value: 1n };",
  "await transaction.create(object, { value, by: 5 }); return { value };",
  "throw new Error('out of order');",
  "return context.refuse('no');",
  "return { value };",
  "await transaction.get('thing/other'); await transaction.create(object, { value, by: context.principal }); return { value };",
  "await transaction.create(object, { value, by: 'x'.repeat(300_000) }); return { value };",
  "await transaction.create(object, { value, by: context.id('a') }); return { value };",
  "const first = await transaction.get('first/one'); await transaction.create(object, { value, by: JSON.stringify(first) }); return { value };",
];

/** Checks of the view; `stored` is the new object's value. */
const CHECKS: readonly string[] = [
  "true",
  "JSON.stringify(stored.value) === JSON.stringify(input.value)",
  "JSON.stringify(reply.body) === JSON.stringify({ value: input.value })",
  "JSON.stringify(Object.keys(stored)) === JSON.stringify(['value', 'by'])",
  "JSON.stringify(Object.keys(stored).sort()) === JSON.stringify(Object.keys(stored))",
  "/^[0-9a-f]{32}$/.test(stored.by)",
  "stored.by === principal",
  "before.get('first/one').b === 2",
  "stored.value.nothing.there === 1",
];

export interface GeneratedApplication {
  readonly files: Readonly<Record<"contract.ts" | "execution.ts" | "acceptance.ts", string>>;
  readonly operations: readonly { readonly name: string; readonly values: readonly unknown[] }[];
}

export async function generatedApplication(seed: number, count: number): Promise<GeneratedApplication> {
  const choice = fc.tuple(fc.constantFrom(...SCHEMAS), fc.constantFrom(...HANDLERS), fc.constantFrom(...CHECKS));
  // Cycles through all handlers and checks; the seed chooses the schemas.
  const parts = (await fc.sample(choice, { seed, numRuns: count })).map(([schema, handler, check], index) => ({
    name: `operation-${index}`,
    schema,
    handler: index % 2 === 0 ? (HANDLERS[(seed + index / 2) % HANDLERS.length] as string) : handler,
    check: index % 2 === 1 ? (CHECKS[(seed + (index - 1) / 2) % CHECKS.length] as string) : check,
  }));
  const text = (line: (part: (typeof parts)[number]) => string): string => parts.map(line).join("\n");
  return {
    operations: parts.map(({ name, schema }) => ({ name, values: schema[1] })),
    files: {
      "contract.ts": `import { defineContract } from "@redoubt/application";
import { z } from "zod";
export default defineContract({
  name: "generated", title: "Generated", version: 1,
  objects: {
    first: { key: "{id}", schema: z.strictObject({ c: z.int(), b: z.int(), a: z.int() }) },
    ${text(({ name, schema }) => `"${name}": { key: "{id}", schema: z.strictObject({ value: ${schema[0]}, by: z.string() }) },`)}
  },
  operations: {
    ${text(
      ({ name, schema }) => `"${name}": {
      title: "Make {id}", input: z.strictObject({ id: z.string().toLowerCase(), value: ${schema[0]} }), output: z.object({ value: ${schema[0]} }),
      access: [{ object: "first/one", mode: "read" }, { object: "${name}/{id}", mode: "create", complete: true }],
      refusals: { no: { status: 409, title: "No", detail: "It is not so." } },
    },`,
    )}
  },
  genesis: [{ object: "first/one", value: { c: 3, b: 2, a: 1 } }],
});`,
      "execution.ts": `export default {
${text(({ name, handler }) => `async "${name}"(transaction, { id, value }, context) { const object = "${name}/" + id; ${handler} },`)}
};`,
      "acceptance.ts": `import { must } from "@redoubt/application";
export default {
${text(
  ({ name, check }) => `"${name}": {
  accept: must("as-given", ({ input, before, after, reply, principal }) => { const stored = after.get("${name}/" + input.id); return ${check}; }),
  refusals: { no: ({ input }) => input.id !== "a" },
},`,
)}
};`,
    },
  };
}
