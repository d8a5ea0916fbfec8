/** The trusted part: who may do what, what each operation changes, and the replies. */
import {
  type CallFailure,
  defineAcceptance,
  type PolicyViewOf,
  type QueryRows,
  type ValueOf,
} from "@redoubt/application";
import type contract from "./contract.ts";

type Invoice = ValueOf<typeof contract, "invoice">;
type Member = ValueOf<typeof contract, "member">;

/** Staff see all invoices of their tenant, and a customer only their own. */
const isHidden = ({ data: { caller, invoice } }: { data: { caller: Member | null; invoice: Invoice } }): boolean =>
  caller?.tenant !== invoice.tenant || (caller.role === "customer" && invoice.customer !== caller.user);

const isWaiting = ({ status }: Invoice): boolean => status === "processing" || status === "unconfirmed";
const updated = (old: Invoice, fields: Partial<Invoice>) => ({ [`invoice/${old.id}`]: { ...old, ...fields } });
const listed = (page: QueryRows<Invoice, number>) => ({ invoices: page, total: page.count, next: page.next });

function statusAfterCharge({ status }: Invoice, failure: CallFailure | null): Invoice["status"] {
  if (status !== "charging") return status;
  if (failure?.reason === "rejected") return "open";
  return failure ? "unconfirmed" : "processing";
}

const isStaff = ({ data }: { data: { member: Member | null } }): boolean => data.member?.role === "staff";
const isProvider = ({ caller }: PolicyViewOf<typeof contract, "invoice">): boolean => caller.startsWith("provider:");
const maySee = (view: PolicyViewOf<typeof contract, "invoice">): boolean =>
  isStaff(view) || (view.data.member !== null && view.value.customer === view.user);

export default defineAcceptance<typeof contract>({
  $guards: { staff: ({ data }) => data.caller?.role === "staff" },
  $invariants: { invoice: { covered: ({ status, amount, received }) => status !== "paid" || received >= amount } },
  // The second check. It holds for every operation, whatever that operation's own code lets in.
  $policies: {
    user: { read: ({ value, user }) => value.id === user, create: true },
    tenant: { create: ({ caller }) => caller === "user" },
    member: {
      read: (view) => isStaff(view) || view.value.user === view.user,
      create: (view) => isStaff(view) || (view.data.tenant === null && view.value.user === view.user),
    },
    invoice: {
      read: (view) => isProvider(view) || maySee(view),
      create: (view) => isStaff(view) && view.value.status === "open" && view.value.received === 0,
      change(view) {
        const { before, after, changed } = view;
        const pays = before.status === "open" && after.status === "charging" && maySee(view);
        const reopens = isWaiting(before) && after.status === "open" && isStaff(view);
        return isProvider(view) || (changed.join() === "status" && (pays || reopens));
      },
    },
  },
  $effects: {
    charge({ payload, before, after }) {
      const [old, next] = [before, after].map((objects) => objects.get(`invoice/${payload.invoice}`));
      return old?.status === "open" && next?.status === "charging" && payload.amount === old.amount;
    },
  },
  register: {
    change: ({ input, newId }) => ({ [`user/${newId()}`]: { id: newId(), email: input.email } }),
    reply: ({ after, newId }) => after.getOrThrow(`user/${newId()}`),
  },
  login: { reply: ({ data }) => data.person },
  "create-tenant": {
    change: ({ input: { name }, newId, user }) => ({
      [`tenant/${newId()}`]: { id: newId(), name },
      [`member/${newId()}/${user}`]: { role: "staff", tenant: newId(), user },
    }),
    reply: ({ after, newId }) => after.getOrThrow(`tenant/${newId()}`),
  },
  "add-member": {
    change: ({ input: { tenant, role }, data: { person } }) => ({
      [`member/${tenant}/${person.id}`]: { role, tenant, user: person.id },
    }),
    reply: ({ after, input, data }) => after.getOrThrow(`member/${input.tenant}/${data.person.id}`),
  },
  issue: {
    refusals: { "not-customer": ({ data }) => data.recipient?.role !== "customer" },
    change: ({ input, newId, now }) => ({
      [`invoice/${newId()}`]: { ...input, id: newId(), issuedAt: now, status: "open", charges: 0, received: 0 },
    }),
    reply: ({ after, newId }) => after.getOrThrow(`invoice/${newId()}`),
  },
  list: { reply: ({ data }) => listed(data.page) },
  "list-mine": { refusals: { "not-member": ({ data }) => !data.caller }, reply: ({ data }) => listed(data.page) },
  show: { refusals: { "not-found": isHidden }, reply: ({ data }) => data.invoice },
  pay: {
    refusals: { "not-found": isHidden, "not-open": ({ data }) => data.invoice.status !== "open" },
    change: ({ input: { card }, data: { invoice } }) => ({
      ...updated(invoice, { status: "charging" }),
      effects: [{ name: "charge", payload: { invoice: invoice.id, amount: invoice.amount, card } }],
    }),
    reply: ({ after, input }) => after.getOrThrow(`invoice/${input.id}`),
  },
  reopen: {
    refusals: { "not-found": isHidden, "not-waiting": ({ data }) => !isWaiting(data.invoice) },
    change: ({ data }) => updated(data.invoice, { status: "open" }),
    reply: ({ after, input }) => after.getOrThrow(`invoice/${input.id}`),
  },
  charged: {
    change: ({ input, data: { invoice } }) =>
      updated(invoice, { charges: invoice.charges + 1, status: statusAfterCharge(invoice, input.failure) }),
  },
  "payment-event": {
    refusals: {
      ignored: ({ input }) => input.type !== "payment_intent.succeeded" || input.data.object?.currency !== "eur",
    },
    change({ input, data: { invoice } }) {
      const received = invoice.received + (input.data.object?.amount_received ?? 0);
      return updated(invoice, { received, status: received < invoice.amount ? invoice.status : "paid" });
    },
  },
});
