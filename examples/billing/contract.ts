/** Invoicing for several companies (tenants). Staff issue invoices, and customers pay them by card. */
import { callResult, defineContract, secret } from "@redoubt/application";
import { z } from "zod";

const id = z.string().min(1).max(64);
const email = z.email().max(254).toLowerCase();
const password = secret(z.string().min(8).max(1024));
const cents = z.int().min(1).max(100_000_000);
const role = z.enum(["staff", "customer"]);
/** `unconfirmed`: the provider may have charged the card, so the customer cannot pay again. */
const status = z.enum(["open", "charging", "processing", "unconfirmed", "paid"]);

const user = z.strictObject({ id, email });
const tenant = z.strictObject({ id, name: z.string().min(1).max(100) });
const member = z.strictObject({ tenant: id, user: id, role });
const invoice = z.strictObject({
  id,
  tenant: id,
  customer: id,
  number: z.string().min(1).max(30),
  amount: cents,
  issuedAt: z.int(),
  status,
  /** How many card payments have had an outcome. */
  charges: z.int().min(0),
  /** The sum that the provider has confirmed. */
  received: z.int().min(0),
});

/** `card` is the ID of a Stripe PaymentMethod, never a card's number. */
const charge = {
  payload: z.strictObject({ invoice: id, amount: cents, card: z.string().min(1).max(100) }),
  response: z.object({ id: z.string().max(255) }),
};
/** What is kept of a PaymentIntent. Other objects must match too, or Stripe would get 400 for their events. */
const payment = z.object({
  amount_received: z.int().nullish(),
  currency: z.string().nullish(),
  metadata: z.object({ invoice: id.optional() }).nullish(),
});

const refusal = (status: number, title: string, detail: string) => ({ status, title, detail });

const caller = { object: "member/{tenant}/{$user}", mode: "read", as: "caller" } as const;
const byEmail = { find: "user", where: { email: "{email}" }, internal: ["id", "email"], as: "person" } as const;
const registered = { ...byEmail, orRefuse: "unregistered" } as const;
const theInvoice = { object: "invoice/{id}", mode: "write", as: "invoice", orRefuse: "not-found" } as const;
const named = z.object({ tenant: id, id });
const paging = { limit: 50, after: "{cursor}", count: true, as: "page" } as const;
const listInput = z.object({ tenant: id, cursor: z.string().optional() });
const listOutput = z.object({ invoices: z.array(invoice), total: z.int(), next: z.string().nullable() });
const lookups = { member: caller.object } as const;
const listing = { readOnly: true, input: listInput, output: listOutput } as const;

export default defineContract({
  name: "billing",
  title: "Billing",
  version: 3,
  derived: true,
  users: {},
  refusals: {
    "not-staff": refusal(403, "Staff only", "You are not on this tenant's staff."),
    "not-found": refusal(404, "Invoice not found", "You have no invoice with this ID."),
  },
  guards: { staff: { access: [caller], refusal: "not-staff" } },
  objects: {
    user: { key: "{id}", schema: user, unique: [["email"]], sensitive: ["email"] },
    tenant: { key: "{id}", schema: tenant, linked: true },
    member: {
      key: "{tenant}/{user}",
      schema: member,
      linked: true,
      lookups: { ...lookups, tenant: "tenant/{tenant}" },
    },
    invoice: {
      key: "{id}",
      schema: invoice,
      lookups,
      immutable: ["id", "tenant", "customer", "number", "amount", "issuedAt"],
      indexes: {
        ofTenant: { by: ["tenant"], order: ["-issuedAt"] },
        ofCustomer: { by: ["tenant", "customer"], order: ["-issuedAt"] },
      },
    },
  },
  effects: {
    charge: {
      kind: "call",
      ...charge,
      then: "charged",
      encoding: "form",
      idempotencyHeader: "Idempotency-Key",
      headers: { "Stripe-Version": "2026-12-16.endive" },
      body: {
        amount: "{amount}",
        currency: "eur",
        payment_method: "{card}",
        allowed_payment_method_types: ["card"],
        confirm: true,
        error_on_requires_action: true,
        metadata: { invoice: "{invoice}" },
      },
    },
  },
  operations: {
    register: {
      title: "Register {email}",
      allow: ["anonymous"],
      route: { method: "POST", path: "/users", status: 201 },
      account: { action: "register", password: "password", token: "token" },
      input: z.object({ email, password }),
      output: user,
      access: [{ object: "user/{$new}", mode: "create" }],
      refusals: { taken: refusal(409, "Address taken", "An account has this address already.") },
      onConflict: { "user.email": "taken" },
    },
    login: {
      title: "Log in as {email}",
      allow: ["anonymous"],
      readOnly: true,
      route: { method: "POST", path: "/login" },
      account: { action: "login", user: "{person.id}", password: "password", token: "token", refusal: "denied" },
      input: z.object({ email, password }),
      output: user,
      access: [{ ...byEmail, orRefuse: "denied" }],
      refusals: { denied: refusal(401, "Login failed", "The address or the password is wrong.") },
    },
    "create-tenant": {
      title: "Create tenant {name}",
      allow: ["user"],
      route: { method: "POST", path: "/tenants", status: 201 },
      input: tenant.pick({ name: true }),
      output: tenant,
      access: [
        { object: "tenant/{$new}", mode: "create" },
        { object: "member/{$new}/{$user}", mode: "create" },
      ],
    },
    "add-member": {
      title: "Add {email} as {role}",
      guard: "staff",
      route: { method: "POST", path: "/tenants/{tenant}/members", status: 201 },
      input: z.object({ tenant: id, email, role }),
      output: member,
      access: [registered, { object: "member/{tenant}/{person.id}", mode: "create" }],
      refusals: {
        unregistered: refusal(422, "No account", "Nobody has registered with this address."),
        duplicate: refusal(409, "Already a member", "This user belongs to the tenant already."),
      },
      onConflict: { "member.key": "duplicate" },
    },
    issue: {
      title: "Issue invoice {number}",
      guard: "staff",
      route: { method: "POST", path: "/tenants/{tenant}/invoices", status: 201 },
      input: invoice.pick({ tenant: true, customer: true, number: true, amount: true }),
      output: invoice,
      access: [
        { object: "member/{tenant}/{customer}", mode: "read", as: "recipient" },
        { object: "invoice/{$new}", mode: "create" },
      ],
      refusals: { "not-customer": refusal(422, "Not a customer", "Add this user as a customer first.") },
    },
    list: {
      title: "List the invoices of {tenant}",
      guard: "staff",
      route: { method: "GET", path: "/tenants/{tenant}/invoices" },
      ...listing,
      access: [{ query: "invoice", where: { tenant: "{tenant}" }, ...paging }],
    },
    "list-mine": {
      title: "List my invoices from {tenant}",
      allow: ["user"],
      route: { method: "GET", path: "/tenants/{tenant}/my-invoices" },
      ...listing,
      access: [caller, { query: "invoice", where: { tenant: "{tenant}", customer: "{$user}" }, ...paging }],
      refusals: { "not-member": refusal(403, "Members only", "You do not belong to this tenant.") },
    },
    show: {
      title: "Show invoice {id}",
      allow: ["user"],
      readOnly: true,
      route: { method: "GET", path: "/tenants/{tenant}/invoices/{id}" },
      input: named,
      output: invoice,
      access: [caller, { ...theInvoice, mode: "read" }],
    },
    pay: {
      title: "Pay invoice {id}",
      allow: ["user"],
      route: { method: "POST", path: "/tenants/{tenant}/invoices/{id}/payments", status: 202 },
      input: named.extend({ card: charge.payload.shape.card }),
      output: invoice,
      access: [caller, theInvoice],
      effects: { charge: { max: 1 } },
      refusals: { "not-open": refusal(409, "Not open", "The invoice is paid, or is being paid.") },
    },
    reopen: {
      title: "Reopen invoice {id}",
      description: "For staff who have seen at the provider that a payment did not go through.",
      guard: "staff",
      route: { method: "POST", path: "/tenants/{tenant}/invoices/{id}/reopen" },
      input: named,
      output: invoice,
      access: [theInvoice],
      refusals: {
        "not-waiting": refusal(409, "Not waiting", "The invoice is not waiting for the provider's confirmation."),
      },
    },
    charged: {
      title: "Record the outcome of a card payment",
      input: callResult(charge),
      output: z.null(),
      access: [{ ...theInvoice, object: "invoice/{request.invoice}" }],
    },
    "payment-event": {
      title: "Record the provider's event {type}",
      route: { method: "POST", path: "/webhooks/payments", verify: { scheme: "stripe", secret: "payments" } },
      input: z.object({ type: z.string().max(255), data: z.object({ object: payment.optional() }) }),
      output: z.null(),
      access: [{ ...theInvoice, object: "invoice/{data.object.metadata.invoice}" }],
      refusals: { ignored: refusal(422, "Ignored", "The event is not a payment in euros.") },
    },
  },
});
