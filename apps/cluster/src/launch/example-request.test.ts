import { compileContract, defineContract } from "@redoubt/application/internal";
import { expect, test } from "vitest";
import { z } from "zod";
import { createValidators } from "../applications/validators.ts";
import { exampleRequest } from "./example-request.ts";

const sku = z.string().regex(/^[a-z]{2,9}$/);
const item = { key: "{sku}", correlation: "sku", schema: z.strictObject({ stock: z.int() }) };
const access = [{ object: "item/{sku}", mode: "write", complete: true }] as const;
const contractOf = (operations: object) => {
  const contract = compileContract(
    defineContract({
      name: "stock",
      title: "Stock",
      version: 1,
      objects: { item },
      operations: operations as never,
      genesis: () => [{ object: "item/bolt", value: { stock: 3 } }],
    }),
  );
  if (!contract.ok) throw new Error(JSON.stringify(contract.error));
  return contract.value;
};
const take = {
  title: "Take {count} of {sku}",
  access,
  output: z.strictObject({}),
  refusals: {},
  input: z.strictObject({ sku, count: z.int().min(5), at: z.iso.date(), note: z.string().optional() }),
};
const view = { ...take, title: "Look", input: z.strictObject({ sku }), readOnly: true };

test("the example is a read request for an existing object", () => {
  const contract = contractOf({ take, look: { ...view, access: [{ ...access[0], mode: "read" }] } });
  expect(exampleRequest(contract)).toEqual({ operation: "look", input: { sku: "bolt" }, isChange: false });
});

test("without read operations the example is a change, with an input that the contract accepts", () => {
  const contract = contractOf({ take });
  const example = exampleRequest(contract);
  expect(example).toMatchObject({ operation: "take", input: { sku: "bolt", count: 5 }, isChange: true });
  expect(createValidators(contract).validateInput("take", example?.input)).toEqual({ ok: true });
});

test("no example is shown that the application would reject", () => {
  const strange = { ...take, title: "Take", input: z.strictObject({ sku, code: z.string().regex(/^Q{7}$/) }) };
  expect(exampleRequest(contractOf({ take: strange }))).toBeUndefined();
});

test("an operation of the platform is never the example", () => {
  const contract = contractOf({ take });
  const internal = { ...contract.operations.take, name: "$outbox-list", readOnly: true };
  const operations = { "$outbox-list": internal, ...contract.operations };
  expect(exampleRequest({ ...contract, operations } as never)?.operation).toBe("take");
});
