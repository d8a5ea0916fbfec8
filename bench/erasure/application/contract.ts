/** The rows of bench/rows/workloads.mjs as personal data that can be deleted. */
import { defineContract } from "@redoubt/application";
import { z } from "zod";

const count = z.int().nonnegative();

const row = z.strictObject({
  number: count,
  sender: count,
  grams: count,
  bookedAt: count,
  trackingCode: z.string().max(24),
  stage: z.string().max(16),
  instructions: z.string().max(500),
});
const named = z.object({ number: count });
const refusals = { gone: { status: 404, title: "Gone", detail: "There is no such row." } };

export default defineContract({
  name: "recipients",
  title: "Recipients",
  version: 1,
  derived: true,
  objects: {
    shipment: {
      key: "{number}",
      schema: row,
      sensitive: ["trackingCode", "instructions"],
      unique: [["trackingCode"]],
      indexes: { ofSender: { by: ["sender"], order: ["-bookedAt"] } },
    },
  },
  operations: {
    book: {
      title: "Add rows",
      input: z.object({ shipments: z.array(row).max(100) }),
      output: z.object({ booked: count }),
      access: [{ object: "shipment/{shipments[].number}", mode: "create" }],
    },
    change: {
      title: "Change row {number}",
      input: named.extend({ stage: row.shape.stage }),
      output: named,
      access: [{ object: "shipment/{number}", mode: "write", as: "row" }],
      refusals,
    },
    remove: {
      title: "Delete row {number}",
      input: named,
      output: named,
      access: [{ object: "shipment/{number}", mode: "delete", as: "row" }],
      refusals,
    },
  },
});
