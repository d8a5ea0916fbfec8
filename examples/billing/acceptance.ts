/** The trusted part: who may do what, what each operation must write, and the replies. */
import {
  all,
  type CallFailure,
  defineAcceptance,
  emits,
  type QueryRows,
  resultsIn,
  type ValueOf,
} from "@redoubt/application";
import type contract from "./contract.ts";

type Billing = typeof contract;
type Invoice = ValueOf<Billing, "invoice">;
type WithCaller = { readonly data: { readonly caller: ValueOf<Billing, "member"> | null } };
type WithInvoice = { readonly data: { readonly invoice: Invoice | null } };

const isNotStaff = ({ data }: WithCaller): boolean => data.caller?.role !== "staff";

/** Staff see all invoices of their tenant, and a customer only their own. */
function isHidden({ data: { caller, invoice } }: WithCaller & WithInvoice): boolean {
  if (caller === null || invoice?.tenant !== caller.tenant) return true;
  return caller.role === "customer" && invoice.customer !== caller.user;
}

/** For use after the refusals, which have shown that it exists. */
const invoiceOf = ({ data }: WithInvoice): Invoice => data.invoice as Invoice;
const updated = (view: WithInvoice, fields: Partial<Invoice>) => ({
  [`invoice/${invoiceOf(view).id}`]: { ...invoiceOf(view), ...fields },
});
const listed = ({ data: { page } }: { readonly data: { readonly page: QueryRows<Invoice, number> } }) => ({
  invoices: page,
  total: page.count,
  next: page.next,
});

function statusAfterCharge({ status }: Invoice, failure: CallFailure | null): Invoice["status"] {
  if (status !== "charging") return status;
  if (failure?.reason === "rejected") return "open";
  return failure ? "unconfirmed" : "processing";
}

export default defineAcceptance<Billing>({
  register: {
    refusals: { taken: ({ data }) => data.person !== null },
    accept: resultsIn(({ input, newId }) => ({ [`user/${newId()}`]: { id: newId(), email: input.email } })),
    reply: ({ input, newId }) => ({ id: newId(), email: input.email }),
  },
  login: {
    refusals: { denied: ({ data }) => data.person === null },
    reply: ({ data }) => data.person as ValueOf<Billing, "user">,
  },
  "create-tenant": {
    accept: resultsIn(({ input: { name }, newId, user }) => ({
      [`tenant/${newId()}`]: { id: newId(), name },
      [`member/${newId()}/${user}`]: { role: "staff", tenant: newId(), user },
    })),
    reply: ({ input: { name }, newId }) => ({ id: newId(), name }),
  },
  "add-member": {
    refusals: {
      "not-staff": isNotStaff,
      unregistered: ({ data }) => data.person === null,
      duplicate: ({ data }) => data.existing !== null,
    },
    accept: resultsIn(({ input: { tenant, role }, data: { person } }) => ({
      [`member/${tenant}/${person?.id}`]: { role, tenant, user: person?.id },
    })),
    reply: ({ input: { tenant, role }, data: { person } }) => ({ role, tenant, user: person?.id as string }),
  },
  issue: {
    refusals: { "not-staff": isNotStaff, "not-customer": ({ data }) => data.recipient?.role !== "customer" },
    accept: resultsIn(({ input, newId, now }) => ({
      [`invoice/${newId()}`]: { ...input, id: newId(), issuedAt: now, status: "open", charges: 0, received: 0 },
    })),
    reply: ({ after, newId }) => after.get(`invoice/${newId()}`) as Invoice,
  },
  list: { refusals: { "not-staff": isNotStaff }, reply: listed },
  "list-mine": { refusals: { "not-member": ({ data }) => data.caller === null }, reply: listed },
  show: { refusals: { "not-found": isHidden }, reply: invoiceOf },
  pay: {
    refusals: { "not-found": isHidden, "not-open": (view) => invoiceOf(view).status !== "open" },
    accept: all(
      resultsIn((view) => updated(view, { status: "charging" })),
      emits((view) => [
        { name: "charge", payload: { invoice: view.input.id, amount: invoiceOf(view).amount, card: view.input.card } },
      ]),
    ),
    reply: (view) => ({ ...invoiceOf(view), status: "charging" }),
  },
  reopen: {
    refusals: {
      "not-staff": isNotStaff,
      "not-found": isHidden,
      "not-waiting": (view) => !["processing", "unconfirmed"].includes(invoiceOf(view).status),
    },
    accept: resultsIn((view) => updated(view, { status: "open" })),
    reply: (view) => ({ ...invoiceOf(view), status: "open" }),
  },
  charged: {
    refusals: { "not-found": ({ data }) => data.invoice === null },
    accept: resultsIn((view) => {
      const before = invoiceOf(view);
      return updated(view, { charges: before.charges + 1, status: statusAfterCharge(before, view.input.failure) });
    }),
    reply: () => null,
  },
  "payment-event": {
    refusals: {
      ignored: ({ input }) => input.type !== "payment_intent.succeeded" || input.data.object?.currency !== "eur",
      "not-found": ({ data }) => data.invoice === null,
    },
    accept: resultsIn((view) => {
      const before = invoiceOf(view);
      const received = before.received + (view.input.data.object?.amount_received ?? 0);
      return updated(view, { received, status: received < before.amount ? before.status : "paid" });
    }),
    reply: () => null,
  },
});
