/** The contract: the service's objects and operations. It is compiled to JSON once; no server runs this file. */
import { defineContract, secret } from "@redoubt/application";
import { z } from "zod";

const id = z.string().max(64);
const name = z.string().regex(/^[a-z0-9-]{1,40}$/);
const email = z.email().max(254).toLowerCase();
const credentials = z.object({ email, password: secret(z.string().min(8).max(1024)) });
const amount = z.int().min(1).max(1000);
const wallet = z.strictObject({ name, owner: id, credits: z.int().min(-100) });

export default defineContract({
  name: "starter",
  title: "Credits",
  version: 1,
  derived: true,
  users: {},
  objects: {
    user: { key: "{id}", schema: z.strictObject({ id, email }), unique: [["email"]], sensitive: ["email"] },
    wallet: { key: "{name}", schema: wallet, indexes: { byOwner: { by: ["owner"] } } },
  },
  refusals: {
    denied: { status: 401, title: "Login failed", detail: "The address or password is wrong." },
    missing: { status: 404, title: "Not found", detail: "It does not exist, or is not yours." },
  },
  operations: {
    register: {
      title: "Register {email}",
      allow: ["anonymous"],
      account: { action: "register", password: "password", token: "token" },
      input: credentials,
      output: z.object({ id }),
      access: [{ object: "user/{$new}", mode: "create" }],
    },
    login: {
      title: "Log in as {email}",
      allow: ["anonymous"],
      readOnly: true,
      account: { action: "login", user: "{found.id}", password: "password", token: "token", refusal: "denied" },
      input: credentials,
      output: z.object({ id }),
      access: [{ find: "user", where: { email: "{email}" }, internal: ["id"], as: "found", orRefuse: "denied" }],
    },
    open: {
      title: "Open the wallet {name}",
      allow: ["user"],
      input: z.object({ name }),
      output: wallet,
      access: [{ object: "wallet/{name}", mode: "create" }],
    },
    list: {
      title: "List my wallets",
      allow: ["user"],
      readOnly: true,
      input: z.object({}),
      output: z.object({ wallets: z.array(wallet) }),
      access: [{ query: "wallet", where: { owner: "{$user}" }, as: "mine" }],
    },
    transfer: {
      title: "Transfer {amount} credits from {from} to {to}",
      allow: ["user"],
      input: z.object({ from: name, to: name, amount }),
      output: wallet,
      access: [
        { object: "wallet/{from}", mode: "write", as: "source", orRefuse: "missing" },
        { object: "wallet/{to}", mode: "write", internal: ["credits"], as: "target", orRefuse: "missing" },
      ],
      refusals: {
        "same-wallet": { status: 422, title: "Same wallet", detail: "Choose two different wallets." },
        overdrawn: { status: 422, title: "Overdrawn", detail: "A wallet may owe at most 100 credits." },
      },
    },
  },
});
