import { defineExecution } from "@redoubt/application";
import type contract from "./contract.ts";

export default defineExecution<typeof contract>({
  "new-door-code"(transaction, { id }, { data }) {
    const [random = 0] = crypto.getRandomValues(new Uint32Array(1));
    transaction.set(`booking/${id}`, { ...data.booking, doorCode: 100_000 + (random % 900_000) });
  },
});
