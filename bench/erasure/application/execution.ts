import { defineExecution } from "@redoubt/application";
import rows from "../../rows/application/execution.ts";
import type contract from "./contract.ts";

export default defineExecution<typeof contract>({
  ...(rows as object as Omit<Parameters<typeof defineExecution<typeof contract>>[0], "remove">),
  remove(transaction, { number }) {
    transaction.delete(`shipment/${number}`);
  },
});
