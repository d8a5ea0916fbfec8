/** `place-wrongly` makes a change that its acceptance test rejects. */
import { defineExecution, type Handler } from "@redoubt/application";
import type contract from "./contract.ts";

type Orders = typeof contract;

const place: Handler<Orders, "place"> = async (transaction, { order, email, remindInMs }, { now }) => {
  await transaction.create(`order/${order}`, { reminders: 0, remindedBy: null });
  transaction.emit("receipt", { to: email, subject: `Order ${order}`, text: "Thank you." });
  transaction.emit("placed", { order });
  transaction.emit("reminder", { order }, { at: now + remindInMs });
  return { order };
};

export default defineExecution<Orders>({
  place,
  "place-wrongly": (transaction, input, context) =>
    place(transaction, { ...input, email: "other@example.org" }, context),
  async remind(transaction, { order }, { principal }) {
    const before = await transaction.get(`order/${order}`);
    transaction.set(`order/${order}`, { reminders: (before?.reminders ?? 0) + 1, remindedBy: principal });
    return null;
  },
  show: (transaction, { order }) => transaction.get(`order/${order}`),
});
