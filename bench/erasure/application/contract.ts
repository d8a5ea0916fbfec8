/** The table of shipments, with a sensitive field and an operation that deletes a row. */
import { defineContract } from "@redoubt/application";
import { z } from "zod";
import rows from "../../rows/application/contract.ts";

export default defineContract({
  ...rows,
  objects: { shipment: { ...rows.objects.shipment, sensitive: ["instructions"] } },
  operations: {
    ...rows.operations,
    remove: {
      title: "Delete shipment {number}",
      input: z.object({ number: z.int().nonnegative() }),
      output: z.object({}),
      access: [{ object: "shipment/{number}", mode: "delete" }],
    },
  },
});
