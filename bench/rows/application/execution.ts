import { defineExecution } from "@redoubt/application";
import type contract from "./contract.ts";

export default defineExecution<typeof contract>({
  async book(transaction, { shipments }) {
    await Promise.all(shipments.map((each) => transaction.create(`shipment/${each.number}`, each)));
  },
  change(transaction, { number, stage }, { data: { shipment } }) {
    if (shipment) transaction.set(`shipment/${number}`, { ...shipment, stage });
  },
});
