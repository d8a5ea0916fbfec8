import { defineExecution } from "@redoubt/application";
import type contract from "./contract.ts";

export default defineExecution<typeof contract>({
  async put(transaction, { items }) {
    for (const item of items) transaction.set(`item/${item.id}`, item);
  },
  async remove(transaction, { id }) {
    await transaction.delete(`item/${id}`);
  },
});
