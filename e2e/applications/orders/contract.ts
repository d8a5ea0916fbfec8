/** Orders that each cause a mail, a webhook and a scheduled operation. */
import { defineContract } from "@redoubt/application";
import { z } from "zod";

const order = z.int().min(1);
const stored = z.strictObject({ reminders: z.int(), remindedBy: z.string().nullable() });

const placing = {
  input: z.strictObject({ order, email: z.email(), remindInMs: z.int().min(0).max(86_400_000) }),
  output: z.strictObject({ order }),
  access: [{ object: "order/{order}", mode: "create", complete: true }],
  effects: { receipt: { max: 1 }, placed: { max: 1 }, reminder: { max: 1 } },
} as const;

export default defineContract({
  name: "orders",
  title: "Orders",
  version: 1,
  objects: { order: { key: "{order}", schema: stored } },
  effects: {
    receipt: { kind: "mail" },
    placed: { kind: "webhook", payload: z.strictObject({ order }) },
    reminder: { kind: "operation", operation: "remind" },
  },
  operations: {
    place: { title: "Place order {order}", ...placing },
    "place-wrongly": { title: "Place order {order} and send its receipt to somebody else", ...placing },
    remind: {
      title: "Count a reminder of order {order}",
      allow: ["scheduler"],
      input: z.strictObject({ order }),
      output: z.null(),
      access: [{ object: "order/{order}", mode: "write", complete: true }],
    },
    show: {
      title: "Show order {order}",
      readOnly: true,
      input: z.strictObject({ order }),
      output: stored.nullable(),
      access: [{ object: "order/{order}", mode: "read" }],
    },
  },
});
