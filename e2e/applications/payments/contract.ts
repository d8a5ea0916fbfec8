/** A payment service with card payments, bank transfers, invoices, reminders and end users. Version 1 has no logout. */
import { callResult, defineContract, secret } from "@redoubt/application";
import { z } from "zod";
import { release } from "./release.ts";

const id = z.string().min(1).max(40);
const amount = z.int().min(0).max(1_000_000);
const password = secret(z.string().min(8).max(100));
const output = z.object({});
const added: object = Object.fromEntries(release.factors.map((_, index) => [`note${index}`, z.string()]));
const account = z.strictObject({ id, iban: id, branch: id, balance: z.int(), ...added });
const charge = { payload: z.strictObject({ id, amount, reference: id }), response: z.object({ id: z.string() }) };
const own = { object: "account/{id}", mode: "write", as: "account" } as const;
const me = { object: "user/{$user}", mode: "read" } as const;
const unknown = { status: 404, title: "Not found", detail: "There is no such account or invoice." };
const session = { title: "Session", allow: ["user"], readOnly: true, input: output, output, access: [me] } as const;
const logout: object = release.version > 1 ? { logout: { ...session, account: { action: "logout" } } } : {};

export default defineContract({
  name: "payments",
  title: "Payments",
  version: release.version,
  derived: true,
  users: {},
  objects: {
    user: { key: "{id}", schema: z.strictObject({ id, name: id }), unique: [["name"]] },
    invoice: { key: "{id}", linked: true, schema: z.strictObject({ fee: amount }) },
    terms: { key: "{id}", linked: true, schema: z.strictObject({ days: amount }) },
    account: {
      key: "{id}",
      version: release.factors.length + 1,
      schema: account,
      unique: [["iban"]],
      indexes: { branch: { by: ["branch"], sum: ["balance"] }, ranked: { order: [release.order] } },
    },
  },
  effects: {
    charge: { kind: "call", ...charge, then: "charged", idempotencyHeader: "Idempotency-Key" },
    notice: { kind: "webhook", payload: z.strictObject({ id }) },
    reminder: { kind: "operation", operation: "remind" },
  },
  operations: {
    open: {
      title: "Open an account",
      input: z.object({ id, branch: id }),
      output,
      access: [{ object: "account/{id}", mode: "create" }],
    },
    deposit: { title: "Deposit", input: z.object({ id, amount }), output, access: [own], refusals: { unknown } },
    transfer: {
      title: "Transfer",
      input: z.object({ id, to: id, amount }),
      output,
      access: [own, { object: "account/{to}", mode: "write", as: "target" }],
      refusals: { unknown, funds: { status: 422, title: "Insufficient funds", detail: "The balance is too low." } },
    },
    pay: {
      title: "Pay in by card",
      input: charge.payload,
      output,
      access: [own],
      refusals: { unknown },
      effects: { notice: { max: 1 }, charge: { max: 1 } },
    },
    charged: {
      title: "Credit a card payment",
      input: callResult(charge),
      output,
      access: [{ ...own, object: "account/{request.id}" }],
      refusals: { unknown },
    },
    received: {
      title: "Credit a transfer that the bank has confirmed",
      route: { method: "POST", path: "/webhooks/bank", verify: { scheme: "stripe", secret: "bank" } },
      input: z.object({ to: id, amount }),
      output,
      access: [{ ...own, object: "account/{to}" }],
      refusals: { unknown },
    },
    "set-terms": {
      title: "Set the days until a reminder",
      input: z.object({ days: amount }),
      output,
      access: [{ object: "terms/all", mode: "upsert" }],
    },
    subscribe: {
      title: "Schedule a reminder",
      input: output,
      output,
      access: [{ object: "terms/all", mode: "read", as: "terms" }],
      effects: { reminder: { max: 1 } },
    },
    remind: {
      title: "Remind",
      allow: ["scheduler"],
      input: output,
      output,
      access: [{ object: "terms/all", mode: "read" }],
    },
    invoice: {
      title: "Issue an invoice for this version's fee",
      input: output,
      output: z.object({ id }),
      access: [{ object: "invoice/{$new}", mode: "create" }],
    },
    settle: {
      title: "Debit an invoice",
      input: z.object({ id, invoice: id }),
      output,
      access: [own, { object: "invoice/{invoice}", mode: "read", as: "bill" }],
      refusals: { unknown },
    },
    report: {
      title: "Read an account and every index",
      readOnly: true,
      input: z.object({ id, iban: id, branch: id }),
      output: z.object({
        balance: z.number(),
        owner: id.nullable(),
        members: z.array(id),
        count: z.int(),
        sum: z.number(),
        ranked: z.array(z.number()),
      }),
      access: [
        { ...own, mode: "read" },
        { find: "account", where: { iban: "{iban}" }, as: "owner" },
        { query: "account", where: { branch: "{branch}" }, limit: 50, count: true, sum: ["balance"], as: "members" },
        { query: "account", limit: 50, as: "ranked" },
      ],
      refusals: { unknown },
    },
    register: {
      title: "Register",
      allow: ["anonymous"],
      input: z.object({ name: id, password }),
      output,
      access: [{ object: "user/{$new}", mode: "create" }],
      account: { action: "register", password: "password" },
    },
    login: {
      title: "Log in",
      allow: ["anonymous"],
      readOnly: true,
      input: z.object({ name: id, password }),
      output,
      access: [{ find: "user", where: { name: "{name}" }, as: "found" }],
      account: { action: "login", user: "{found.id}", password: "password", token: "token", refusal: "denied" },
      refusals: { denied: { status: 401, title: "Login failed", detail: "The name or password is wrong." } },
    },
    password: {
      title: "Change the password",
      allow: ["user"],
      input: z.object({ password }),
      output,
      access: [me],
      account: { action: "update", password: "password", token: "token" },
    },
    rename: {
      title: "Change the name",
      allow: ["user"],
      input: z.object({ name: id }),
      output: z.object({ id }),
      access: [{ ...me, mode: "write", as: "user" }],
    },
    session,
    ...logout,
  },
});
