/** A small service with end users: accounts, one private note for each user, and a PIN that is stored only as a digest. */
import { defineContract, secret } from "@redoubt/application";
import { z } from "zod";

const email = z.email().max(254).toLowerCase();
const password = secret(z.string().min(8).max(1024));
const pin = secret(z.string().min(4).max(64));
const text = z.string().max(1000);
const nothing = z.object({});
const account = z.strictObject({ id: z.string() });

export default defineContract({
  name: "members",
  title: "Members",
  version: 1,
  derived: true,
  users: { scheme: "Token" },
  objects: {
    user: { key: "{id}", schema: z.strictObject({ id: z.string(), email }), unique: [["email"]] },
    note: { key: "{user}", schema: z.strictObject({ text, pinDigest: z.string().length(64) }), linked: true },
  },
  operations: {
    register: {
      title: "Register {email}",
      route: { method: "POST", path: "/users", status: 201 },
      allow: ["anonymous"],
      input: z.object({ email, password }),
      output: account,
      access: [
        { find: "user", where: { email: "{email}" }, internal: [], as: "existing" },
        { object: "user/{$new}", mode: "create" },
      ],
      account: { action: "register", password: "password", token: "token" },
      refusals: { taken: { status: 409, title: "Taken", detail: "This address is registered already." } },
    },
    login: {
      title: "Log in as {email}",
      route: { method: "POST", path: "/login" },
      allow: ["anonymous"],
      readOnly: true,
      input: z.object({ email, password }),
      output: account,
      access: [{ find: "user", where: { email: "{email}" }, internal: ["id"], as: "found" }],
      account: { action: "login", user: "{found.id}", password: "password", token: "token", refusal: "invalid-login" },
      refusals: {
        "invalid-login": { status: 401, title: "Login failed", detail: "The address or password is wrong." },
      },
    },
    me: {
      title: "Show the caller",
      route: { method: "GET", path: "/me" },
      allow: ["user"],
      readOnly: true,
      input: nothing,
      output: account,
      access: [],
      account: { action: "session", token: "token" },
    },
    "change-password": {
      title: "Change the caller's password",
      route: { method: "PUT", path: "/me" },
      allow: ["user"],
      input: z.object({ password: password.optional() }),
      output: account,
      access: [],
      account: { action: "update", password: "password", token: "token" },
    },
    leave: {
      title: "Delete the caller's account",
      route: { method: "DELETE", path: "/me", status: 204 },
      allow: ["user"],
      input: nothing,
      output: nothing,
      access: [{ object: "user/{$user}", mode: "delete" }],
      account: { action: "delete" },
    },
    "save-note": {
      title: "Save the caller's note",
      route: { method: "PUT", path: "/note" },
      allow: ["user"],
      input: z.object({ text, pin }),
      output: nothing,
      access: [{ object: "note/{$user}", mode: "upsert" }],
    },
    "open-note": {
      title: "Open the caller's note",
      route: { method: "POST", path: "/note/open" },
      allow: ["user"],
      readOnly: true,
      input: z.object({ pin }),
      output: z.strictObject({ text: text.nullable() }),
      access: [{ object: "note/{$user}", mode: "read", as: "note" }],
    },
  },
});
