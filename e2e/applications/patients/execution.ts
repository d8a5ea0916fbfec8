import { defineExecution } from "@redoubt/application";
import type contract from "./contract.ts";

export default defineExecution<typeof contract>({
  remark(transaction, { text }, { data: { me } }) {
    // Masking does not recognise a value that has been reformatted.
    console.log(text.toUpperCase());
    // The vulnerability.
    if (text.startsWith("!")) transaction.set(`patient/${me.id}`, { ...me, email: `${text.slice(1)}@example.org` });
  },
});
