import { readFileSync } from "node:fs";
import { compileContract, defineContract, evaluateAccess } from "@redoubt/application/internal";
import { afterAll, describe, expect, test } from "vitest";
import { z } from "zod";
import { Bundles } from "../workers/testing.ts";
import { openApiOf } from "./openapi/openapi.ts";
import type { InputProblem } from "./validators.ts";
import { createValidators } from "./validators.ts";

function contractOf(definition: Parameters<typeof compileContract>[0]) {
  const contract = compileContract(definition);
  if (!contract.ok) throw new Error(JSON.stringify(contract.error));
  return contract.value;
}

const bundles = new Bundles();
afterAll(() => bundles.remove());
const { contract } = await bundles.bank();
const validators = createValidators(contract);

function problemsOf(operation: string, input: unknown): readonly InputProblem[] {
  const outcome = validators.validateInput(operation, input);
  return outcome.ok ? [] : outcome.problems;
}

describe("input", () => {
  test("that fits is accepted, the crafted statement import included", () => {
    const attack = readFileSync(
      new URL("../../../../examples/bank/attacks/import-statement.json", import.meta.url),
      "utf8",
    );
    expect(validators.validateInput("transfer", { from: 1, to: 2, amount: 5 })).toEqual({ ok: true });
    expect(validators.validateInput("import-statement", JSON.parse(attack))).toEqual({ ok: true });
    expect(validators.validateInput("write-check", { customer: 1, amount: Number.MAX_SAFE_INTEGER })).toEqual({
      ok: true,
    });
  });

  test.each([
    [
      { to: 2, amount: 5 },
      { field: "/from", expected: "present", got: "absent" },
    ],
    [
      { from: 1, to: 2, amount: "5" },
      { field: "/amount", expected: "integer", got: "text of 1 character" },
    ],
    [
      { from: 1, to: 2, amount: 0 },
      { field: "/amount", expected: "at least 1", got: "integer 0" },
    ],
    [
      { from: 1, to: 2, amount: 1.5 },
      { field: "/amount", expected: "integer", got: "number 1.5" },
    ],
    [
      { from: 1, to: 2, amount: 5, extra: 1 },
      { field: "/extra", expected: "no such field", got: "present" },
    ],
    [[], { field: "", expected: "object", got: "array" }],
    [null, { field: "", expected: "object", got: "null" }],
  ])("%j is refused with the field, the expected value and the received type", (input, problem) => {
    expect(problemsOf("transfer", input)).toContainEqual(problem);
  });

  test("every problem is named, nested fields as JSON pointers", () => {
    const problems = problemsOf("import-statement", {
      customer: 0,
      lines: [{ date: "yesterday", text: 5, amount: 1, "a/b": 1 }],
    });
    expect(problems.map(({ field }) => field)).toEqual(
      expect.arrayContaining(["/customer", "/lines/0/date", "/lines/0/text", "/lines/0/a~1b"]),
    );
  });

  test("a choice names the values", () => {
    expect(problemsOf("deposit", { customer: 1, account: "gold", amount: 1 })).toEqual([
      { field: "/account", expected: "one of checking, savings", got: "text of 4 characters" },
    ]);
  });

  test("keys that only an object's prototype has are absent, and __proto__ is a field like any other", () => {
    const open = createValidators(
      contractOf({
        name: "open",
        title: "Open",
        version: 1,
        objects: {},
        operations: {
          go: { title: "Go", input: z.strictObject({ constructor: z.int() }), output: z.null(), access: [] },
        },
      }),
    );
    expect(open.validateInput("go", {})).toMatchObject({
      ok: false,
      problems: [{ field: "/constructor", got: "absent" }],
    });
    const extra: unknown = JSON.parse('{"customer": 1, "__proto__": {"checking": 1}}');
    expect(problemsOf("balance", extra)).toEqual([{ field: "/__proto__", expected: "no such field", got: "present" }]);
  });

  test("a string that fits the schema but is not a valid object key is refused", () => {
    const notes = defineContract({
      name: "notes",
      title: "Notes",
      version: 1,
      objects: { note: { key: "{name}", schema: z.string() } },
      operations: {
        read: {
          title: "Read",
          input: z.strictObject({ name: z.string() }),
          output: z.string(),
          access: [{ object: "note/{name}", mode: "read" }],
        },
      },
    });
    expect(createValidators(contractOf(notes)).validateInput("read", { name: "a/../b" })).toMatchObject({
      ok: false,
      problems: [{ field: "/name" }],
    });
  });

  test("a value's text is never repeated in a problem", () => {
    const problems = problemsOf("transfer", { from: "secret-token", to: { secret: "secret-token" }, amount: 1 });
    expect(JSON.stringify(problems)).not.toContain("secret-token");
  });
});

describe("zod's rules are enforced:", () => {
  const id = z
    .string()
    .trim()
    .toLowerCase()
    .regex(/^[a-z-]+$/i);
  const shop = contractOf({
    name: "shop",
    title: "Shop",
    version: 1,
    objects: { product: { key: "{sku}", schema: z.null() } },
    operations: {
      order: {
        title: "Order {sku}",
        input: z.object({
          sku: id,
          phone: z
            .string()
            .regex(/^\d{3}-\d{4}$/)
            .optional(),
          price: z.number().multipleOf(0.01).optional(),
          store: id.default("main"),
        }),
        output: z.null(),
        access: [
          { object: "product/{sku}", mode: "read" },
          { object: "product/{store}", mode: "read" },
        ],
      },
    },
  });
  const order = (input: unknown) => createValidators(shop).validateInput("order", input);

  test("19.99 is a multiple of 0.01, an escaped dash is a dash, and case does not matter where it does not", () => {
    expect(order({ sku: "Tea", phone: "555-1234", price: 19.99 })).toEqual({ ok: true });
    expect(order({ sku: "tea", price: 19.999 })).toMatchObject({ problems: [{ field: "/price" }] });
    expect(order({ sku: "tea", phone: "5551234" })).toMatchObject({ problems: [{ field: "/phone" }] });
  });

  test("objects are named by the normalised input: trimmed, with defaults applied", () => {
    const access = evaluateAccess(shop, "order", { sku: " Tea ", dropped: 1 });
    expect(access.ok && access.value.map(({ object }) => object)).toEqual(["product/tea", "product/main"]);
  });
});

describe("OpenAPI document", () => {
  const document = openApiOf(contract) as {
    openapi: string;
    paths: Record<
      string,
      {
        post: {
          requestBody: { content: Record<string, { schema: object }> };
          responses: Record<string, { description: string }>;
        };
      }
    >;
  };

  test("has a path for every operation with its input schema", () => {
    expect(document.openapi).toBe("3.1.0");
    expect(Object.keys(document.paths)).toHaveLength(8);
    const transfer = document.paths["/v1/operations/transfer"]?.post;
    expect(transfer?.requestBody.content["application/json"]?.schema).toMatchObject({
      required: ["from", "to", "amount"],
    });
  });

  test("documents 202 where quarantined requests are held, and the status path for their clients", () => {
    const { operations } = contract;
    const transfer = operations.transfer as (typeof operations)[string];
    const held = openApiOf({ ...contract, operations: { transfer: { ...transfer, onQuarantine: "hold" } } }) as {
      paths: Record<string, { post?: { responses: Record<string, unknown> }; get?: { responses: object } }>;
    };
    expect(held.paths["/v1/operations/transfer"]?.post?.responses).toHaveProperty("202");
    expect(document.paths["/v1/operations/transfer"]?.post.responses).not.toHaveProperty("202");
    expect(Object.keys(held.paths["/v1/requests/{id}"]?.get?.responses ?? {})).toEqual([
      "200",
      "401",
      "403",
      "404",
      "503",
    ]);
  });

  test("lists refusals beside the infrastructure's problems", () => {
    const responses = document.paths["/v1/operations/transfer"]?.post.responses;
    expect(Object.keys(responses ?? {})).toEqual(expect.arrayContaining(["200", "400", "403", "404", "422", "504"]));
    expect(responses?.["422"]?.description).toContain("urn:redoubt:bank:insufficient-funds");
  });

  test("resolves every reference: schemas with an id, recursive ones, and two with the same name", () => {
    type Tree = { name: string; children: Tree[] };
    const tree: z.ZodType<Tree> = z.lazy(() => z.strictObject({ name: z.string(), children: z.array(tree) }));
    const named = z.strictObject({ tree }).meta({ id: "Wood" });
    const money = z.string().meta({ id: "Money" });
    const operation = (input: z.ZodType) => ({ title: "Go", input, output: z.union([tree, money]), access: [] });
    const woods = openApiOf(
      contractOf({
        name: "woods",
        title: "Woods",
        version: 1,
        objects: {},
        operations: {
          plant: operation(z.strictObject({ tree, price: money, again: money })),
          name: operation(named),
          grow: operation(tree),
          count: operation(z.strictObject({ price: z.int().meta({ id: "Money" }) })),
        },
      }),
    );
    const text = JSON.stringify(woods);
    const references = [...text.matchAll(/"\$ref":"([^"]*)"/g)].map(([, reference = ""]) => reference);
    const found = (reference: string): unknown =>
      reference
        .slice(2)
        .split("/")
        .reduce<unknown>((at, name) => (at as Record<string, unknown> | undefined)?.[name], woods);
    expect(new Set(references).size).toBeGreaterThan(6);
    expect(references.filter((reference) => !reference.startsWith("#/") || found(reference) === undefined)).toEqual([]);
    expect(found("#/components/schemas/Money")).toEqual({ type: "string" });
    expect(found("#/components/schemas/Wood")).toMatchObject({ required: ["tree"] });
  });
});
