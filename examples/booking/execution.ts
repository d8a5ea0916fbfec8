import { randomInt } from "node:crypto";
import { defineExecution } from "@redoubt/application";
import type contract from "./contract.ts";

export default defineExecution<typeof contract>({
  "new-door-code"(transaction, { id }, { data }) {
    transaction.set(`booking/${id}`, { ...data.booking, doorCode: randomInt(100_000, 1_000_000) });
  },
});
