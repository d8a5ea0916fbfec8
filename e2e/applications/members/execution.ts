import { defineExecution } from "@redoubt/application";
import type contract from "./contract.ts";

export default defineExecution<typeof contract>({
  register: (transaction, { email }, { newId }) => transaction.create(`user/${newId()}`, { id: newId(), email }),
  // Redoubt itself stores the password.
  "change-password": () => undefined,
  leave: (transaction, _input, { user }) => transaction.delete(`user/${user}`),
  "save-note": (transaction, { text, pin }, { user }) => transaction.set(`note/${user}`, { text, pinDigest: pin }),
});
