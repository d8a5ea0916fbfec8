/** The handlers. They run on untrusted servers and only write; refusals and replies are in acceptance.ts. */
import { defineExecution, type ValueOf } from "@redoubt/application";
import type contract from "./contract.ts";

type Invoice = ValueOf<typeof contract, "invoice">;

export default defineExecution<typeof contract>({
  async register(transaction, { email }, { newId }) {
    await transaction.create(`user/${newId()}`, { id: newId(), email });
  },
  async "create-tenant"(transaction, { name }, { newId, user }) {
    await transaction.create(`tenant/${newId()}`, { id: newId(), name });
    await transaction.create(`member/${newId()}/${user}`, { tenant: newId(), user: user as string, role: "staff" });
  },
  async "add-member"(transaction, { tenant, role }, { data }) {
    const user = data.person?.id as string;
    await transaction.create(`member/${tenant}/${user}`, { tenant, user, role });
  },
  async issue(transaction, input, { newId, now }) {
    const unpaid = { status: "open", charges: 0, received: 0 } as const;
    await transaction.create(`invoice/${newId()}`, { ...input, ...unpaid, id: newId(), issuedAt: now });
  },
  pay(transaction, { id, card }, { data }) {
    const invoice = data.invoice as Invoice;
    transaction.set(`invoice/${id}`, { ...invoice, status: "charging" });
    transaction.emit("charge", { invoice: id, amount: invoice.amount, card });
  },
  reopen(transaction, { id }, { data }) {
    transaction.set(`invoice/${id}`, { ...(data.invoice as Invoice), status: "open" });
  },
  charged(transaction, { failure }, { data }) {
    const invoice = { ...(data.invoice as Invoice) };
    invoice.charges += 1;
    // The provider's webhook may have come first.
    if (invoice.status === "charging") {
      if (failure === null) invoice.status = "processing";
      else invoice.status = failure.reason === "rejected" ? "open" : "unconfirmed";
    }
    transaction.set(`invoice/${invoice.id}`, invoice);
  },
  "payment-event"(transaction, event, { data }) {
    const invoice = { ...(data.invoice as Invoice) };
    invoice.received += event.data.object?.amount_received ?? 0;
    if (invoice.received >= invoice.amount) invoice.status = "paid";
    transaction.set(`invoice/${invoice.id}`, invoice);
  },
});
