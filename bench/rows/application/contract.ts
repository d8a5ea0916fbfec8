/** The table of `npm run bench -- --rows`: shipments of about 400 bytes, with one unique field and three indexes. */
import { defineContract } from "@redoubt/application";
import { z } from "zod";

const number = z.int().nonnegative();
const stage = z.enum(["booked", "underway", "delivered"]);
const shipment = z.strictObject({
  number,
  trackingCode: z.string().length(24),
  sender: number,
  stage,
  grams: number,
  bookedAt: number,
  instructions: z.string().max(500),
});

export default defineContract({
  name: "shipments",
  title: "Shipments",
  version: 1,
  derived: true,
  objects: {
    shipment: {
      key: "{number}",
      schema: shipment,
      unique: [["trackingCode"]],
      indexes: {
        recent: { order: ["-bookedAt"] },
        ofSender: { by: ["sender"], order: ["-bookedAt"] },
        inStage: { by: ["stage"], order: ["-bookedAt"] },
      },
    },
  },
  operations: {
    book: {
      title: "Book shipments",
      input: z.object({ shipments: z.array(shipment).max(100) }),
      output: z.object({ booked: number }),
      access: [{ object: "shipment/{shipments[].number}", mode: "create" }],
    },
    get: {
      title: "Show shipment {number}",
      readOnly: true,
      input: z.object({ number }),
      output: shipment.nullable(),
      access: [{ object: "shipment/{number}", mode: "read", as: "shipment" }],
    },
    list: {
      title: "List the newest shipments of {sender}",
      readOnly: true,
      input: z.object({ sender: number }),
      output: z.array(shipment),
      access: [{ query: "shipment", where: { sender: "{sender}" }, limit: 20, as: "shipments" }],
    },
    change: {
      title: "Set the stage of shipment {number}",
      input: z.object({ number, stage }),
      output: z.object({ number }),
      access: [{ object: "shipment/{number}", mode: "write", as: "shipment" }],
      refusals: { unknown: { status: 404, title: "Unknown shipment", detail: "No shipment has this number." } },
    },
  },
});
