/** The handlers. Redoubt itself stores passwords and mails codes, so those operations have nothing to do here. */
import { defineExecution } from "@redoubt/application";
import type contract from "./contract.ts";

export default defineExecution<typeof contract>({
  register: (transaction, { email }, { newId }) =>
    transaction.create(`user/${newId()}`, { id: newId(), email, isVerified: false }),
  "change-email"(transaction, { email }, { data: { me } }) {
    if (me) transaction.set(`user/${me.id}`, { ...me, email, isVerified: false });
  },
  verify(transaction, _input, { data: { me } }) {
    if (me) transaction.set(`user/${me.id}`, { ...me, isVerified: true });
  },
  leave: (transaction, _input, { user }) => transaction.delete(`user/${user}`),
  "send-verification": () => undefined,
  "forgot-password": () => undefined,
  "reset-password": () => undefined,
});
