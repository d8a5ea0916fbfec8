import { defineExecution } from "@redoubt/application";
import type contract from "./contract.ts";

export default defineExecution<typeof contract>({
  async sign(transaction, { book, text }) {
    const entries = (await transaction.get(`book/${book}`)) as string[];
    entries.push(text);
    transaction.set(`book/${book}`, entries);
    return entries.length;
  },
});
