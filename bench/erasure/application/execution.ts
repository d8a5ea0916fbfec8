import { defineExecution } from "@redoubt/application";
import type contract from "./contract.ts";

export default defineExecution<typeof contract>({
  async book(transaction, { shipments }) {
    for (const row of shipments) await transaction.create(`shipment/${row.number}`, row);
  },
  change(transaction, input, { data: { row } }) {
    if (row) transaction.set(`shipment/${input.number}`, { ...row, ...input });
  },
  remove(transaction, { number }) {
    transaction.delete(`shipment/${number}`);
  },
});
