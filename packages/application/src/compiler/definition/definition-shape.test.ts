import { describe, expect, test } from "vitest";
import { z } from "zod";
import type { ContractDefinition } from "../../authoring/define-contract.ts";
import { compileContract } from "./compile-contract.ts";

const contract = {
  name: "shop",
  title: "Shop",
  version: 1,
  objects: { product: { key: "{sku}", schema: z.strictObject({ stock: z.int().min(0) }) } },
  operations: {
    count: {
      title: "Count {sku}",
      input: z.strictObject({ sku: z.string() }),
      output: z.null(),
      access: [{ object: "product/{sku}", mode: "read" }],
    },
  },
};
type Draft = Record<string, unknown>;

/** What is wrong once the contract was changed, as `where | field | message`. */
function problemsAfter(change: (draft: Draft & { objects: Draft; operations: Draft }) => void): string[] {
  const draft = structuredCloneOf(contract) as Draft & { objects: Draft; operations: Draft };
  change(draft);
  const compiled = compileContract(draft as unknown as ContractDefinition);
  return compiled.ok ? [] : compiled.error.map(({ where, field, message }) => `${where} | ${field} | ${message}`);
}

/** Schemas are shared, not cloned. */
const structuredCloneOf = (value: unknown): unknown => {
  if (Array.isArray(value)) return value.map(structuredCloneOf);
  if (typeof value !== "object" || value === null || "_zod" in value) return value;
  return Object.fromEntries(Object.entries(value).map(([key, inner]) => [key, structuredCloneOf(inner)]));
};

describe("a contract with a typo is refused with a suggestion:", () => {
  const operation = (fields: Draft) => (draft: { operations: Draft }) => {
    draft.operations.count = { ...contract.operations.count, ...fields };
  };
  test.each([
    ["a mode", operation({ access: [{ object: "product/{sku}", mode: "creat" }] }), "access", '"create"'],
    [
      "a key of an access",
      operation({ access: [{ objekt: "a", object: "product/{sku}", mode: "read" }] }),
      "access",
      '"object"',
    ],
    ["a key of an operation", operation({ readonly: true }), "readonly", '"readOnly"'],
    ["a deadline", operation({ deadlineMS: 5 }), "deadlineMS", '"deadlineMs"'],
    [
      "a key of a refusal",
      operation({ refusals: { no: { status: 409, titel: "", title: "", detail: "" } } }),
      "refusals",
      '"title"',
    ],
    ["a key of a route", operation({ route: { metod: "POST", method: "POST", path: "/a" } }), "route", '"method"'],
  ])("%s", (_, change, field, normalized) => {
    const [problem, ...others] = problemsAfter(change);
    expect(others).toEqual([]);
    expect(problem).toContain(`operation count | ${field} | `);
    expect(problem).toContain(`did you mean ${normalized}?`);
  });

  test("a key of an object type, of a confidential field, and of the contract", () => {
    const product = contract.objects.product;
    expect(
      problemsAfter((draft) => Object.assign(draft.objects, { product: { ...product, corelation: "sku" } })),
    ).toEqual(['object product | corelation | "corelation" is unknown: did you mean "correlation"?']);
    const confidential = [{ field: "stock", visibleto: "naming-operations" }];
    expect(
      problemsAfter((draft) => Object.assign(draft.objects, { product: { ...product, confidential } }))[1],
    ).toContain('"visibleTo"');
    expect(problemsAfter((draft) => Object.assign(draft, { operation: {} }))).toEqual([
      'contract | operation | "operation" is unknown: did you mean "operations"?',
    ]);
  });

  test("reports missing or mistyped fields without throwing", () => {
    expect(problemsAfter(operation({ access: undefined }))).toEqual(["operation count | access | is missing"]);
    expect(problemsAfter(operation({ input: {} }))[0]).toMatch(/^operation count \| input \| must be a zod schema/);
    expect(problemsAfter(operation({ readOnly: "yes" }))).toEqual([
      "operation count | readOnly | expected boolean, got text of 3 characters",
    ]);
    expect(problemsAfter((draft) => Object.assign(draft, { genesis: {} }))[0]).toMatch(/^genesis \| /);
  });
});

test("refuses duplicate paths and those reserved by the client API", () => {
  const routed = (path: string) => ({ ...contract.operations.count, route: { method: "POST", path } });
  expect(
    problemsAfter((draft) => Object.assign(draft.operations, { count: routed("/a"), again: routed("/a") })),
  ).toEqual(["operation again | route | /a is already the path of operation count"]);
  expect(problemsAfter((draft) => Object.assign(draft.operations, { count: routed("/readyz") }))[0]).toContain(
    "/readyz",
  );
});

test("stores genesis values as parsed by their schema, within the object limits", () => {
  const schema = z.object({ stock: z.int().default(7), note: z.string().optional() });
  const withGenesis = (value: unknown) =>
    compileContract({
      ...contract,
      objects: { product: { key: "{sku}", schema } },
      genesis: [{ object: "product/tea", value }],
    } as unknown as ContractDefinition);
  const compiled = withGenesis({ more: 1 });
  expect(compiled.ok && compiled.value.genesis).toEqual([{ object: "product/tea", value: { stock: 7 } }]);
  expect(withGenesis({ stock: "7" })).toMatchObject({
    error: [{ where: "genesis", message: expect.stringContaining("/stock") }],
  });
  expect(withGenesis({ note: "x".repeat(300_000) })).toMatchObject({
    error: [{ message: expect.stringContaining("bytes") }],
  });
  expect(withGenesis(5n)).toMatchObject({ ok: false });
});
