/** An application with one effect of each kind, whose handler and acceptance test a test may replace. */
import { z } from "zod";
import { defineAcceptance, type ViewOf } from "../../authoring/define-acceptance.ts";
import { defineContract } from "../../authoring/define-contract.ts";
import { defineExecution, type Handler } from "../../authoring/define-execution.ts";
import { emits } from "../../authoring/emits.ts";
import { TestKit } from "../../test-kit/cluster/test-kit.ts";

export const contract = defineContract({
  name: "shop",
  title: "Shop",
  version: 1,
  objects: {
    card: {
      key: "{id}",
      schema: z.strictObject({ code: z.string() }),
      confidential: [{ field: "code", visibleTo: "naming-operations" }],
    },
  },
  effects: {
    receipt: { kind: "mail" },
    ordered: { kind: "webhook", payload: z.strictObject({ note: z.string(), count: z.int().default(1) }) },
    later: { kind: "operation", operation: "order" },
  },
  operations: {
    order: {
      title: "Order",
      input: z.strictObject({ note: z.string() }),
      output: z.null(),
      access: [],
      effects: { receipt: { max: 1 }, ordered: { max: 2 }, later: { max: 1 } },
    },
  },
});
export type Shop = typeof contract;

export const MAIL = { to: "ada@example.org", subject: "Your order", text: "Thank you." };

const order: Handler<Shop, "order"> = (transaction, { note }, { now }) => {
  transaction.emit("receipt", MAIL);
  transaction.emit("ordered", { note });
  transaction.emit("later", { note: "again" }, { at: now + 1_000 });
  return null;
};

const exact = emits<ViewOf<Shop, "order">>(({ input, now }) => [
  { name: "later", payload: { note: "again" }, at: now + 1_000 },
  { name: "ordered", payload: { note: input.note, count: 1 } },
  { name: "receipt", payload: MAIL },
]);

export const openShop = (handler = order, accept = exact): TestKit =>
  new TestKit({
    contract,
    execution: defineExecution<Shop>({ order: handler }),
    acceptance: defineAcceptance<Shop>({ order: { accept } }),
  });
