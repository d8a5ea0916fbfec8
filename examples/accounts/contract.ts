/** Accounts from start to end: registration, e-mail verification, login, password reset, logout and deletion. */
import { defineContract, secret } from "@redoubt/application";
import { z } from "zod";

const email = z.email().max(254).toLowerCase();
const password = secret(z.string().min(8).max(1024));
const code = secret(z.string().max(256));
const nothing = z.object({});
const profile = z.object({ email, isVerified: z.boolean() });

const byEmail = { find: "user", where: { email: "{email}" }, internal: [], as: "found" } as const;
const me = { object: "user/{$user}", mode: "read", as: "me" } as const;

const anybody = ["anonymous"];
const signedIn = ["user"];
const taken = { status: 409, title: "Taken", detail: "This address is registered already." };
const noAccount = { status: 401, title: "No account", detail: "There is no account for this token." };
/** Where index.html is served. A browser does not send the part after # to that server. */
const SITE = "http://localhost:8080";

export default defineContract({
  name: "accounts",
  title: "Accounts",
  version: 2,
  derived: true,
  users: {},
  cors: { origins: ["*"] },
  effects: { codes: { kind: "mail" } },
  objects: {
    user: {
      key: "{id}",
      schema: z.strictObject({ id: z.string(), email, isVerified: z.boolean() }),
      unique: [["email"]],
      sensitive: ["email"],
    },
  },
  operations: {
    register: {
      title: "Register",
      route: { method: "POST", path: "/users", status: 201 },
      allow: anybody,
      input: z.object({ email, password }),
      output: profile,
      access: [{ object: "user/{$new}", mode: "create" }],
      account: { action: "register", password: "password", token: "token" },
      refusals: { taken },
      onConflict: { "user.email": "taken" },
    },
    login: {
      title: "Log in",
      route: { method: "POST", path: "/login" },
      allow: anybody,
      readOnly: true,
      input: z.object({ email, password }),
      output: profile,
      access: [{ ...byEmail, internal: ["email", "isVerified"] }],
      account: { action: "login", user: "{found.id}", password: "password", token: "token", refusal: "invalid-login" },
      refusals: {
        "invalid-login": { status: 401, title: "Login failed", detail: "The address or password is wrong." },
      },
    },
    me: {
      title: "Show the caller",
      route: { method: "GET", path: "/me" },
      allow: signedIn,
      readOnly: true,
      input: nothing,
      output: profile,
      access: [me],
      refusals: { "no-account": noAccount },
    },
    "change-email": {
      title: "Change the caller's address",
      route: { method: "PUT", path: "/me/email" },
      allow: signedIn,
      input: z.object({ email }),
      output: profile,
      access: [{ ...me, mode: "write" }],
      refusals: { "no-account": noAccount, taken },
      onConflict: { "user.email": "taken" },
    },
    "send-verification": {
      title: "Mail a verification code",
      route: { method: "POST", path: "/me/verification", status: 202 },
      allow: signedIn,
      input: nothing,
      output: nothing,
      access: [me],
      account: {
        action: "send-verification",
        to: "{me.email}",
        effect: "codes",
        subject: "Confirm your address",
        text: `Open this link within a day to confirm your address:\n\n${SITE}/#verify={code}\n`,
      },
    },
    verify: {
      title: "Verify an address",
      route: { method: "POST", path: "/verification" },
      allow: anybody,
      input: z.object({ code }),
      output: profile,
      access: [{ ...me, mode: "write" }],
      account: { action: "verify", code: "code", to: "{me.email}" },
    },
    "forgot-password": {
      title: "Mail a reset code",
      route: { method: "POST", path: "/password/forgot", status: 202 },
      allow: anybody,
      input: z.object({ email }),
      output: nothing,
      access: [byEmail],
      account: {
        action: "send-reset",
        user: "{found.id}",
        to: "{found.email}",
        effect: "codes",
        subject: "Reset your password",
        text: `Open this link within an hour to choose a new password:\n\n${SITE}/#reset={code}\n`,
      },
    },
    "reset-password": {
      title: "Reset a password",
      route: { method: "POST", path: "/password/reset" },
      allow: anybody,
      input: z.object({ code, password }),
      output: profile,
      access: [me],
      account: { action: "reset", code: "code", to: "{me.email}", password: "password", token: "token" },
    },
    logout: {
      title: "Log out",
      route: { method: "POST", path: "/logout", status: 204 },
      allow: signedIn,
      readOnly: true,
      input: nothing,
      output: nothing,
      access: [],
      account: { action: "logout" },
    },
    "logout-everywhere": {
      title: "Log out everywhere",
      route: { method: "POST", path: "/logout/everywhere", status: 204 },
      allow: signedIn,
      readOnly: true,
      input: nothing,
      output: nothing,
      access: [],
      account: { action: "logout-everywhere" },
    },
    leave: {
      title: "Delete the caller's account",
      route: { method: "DELETE", path: "/me", status: 204 },
      allow: signedIn,
      input: nothing,
      output: nothing,
      access: [{ ...me, mode: "delete" }],
      account: { action: "delete" },
      refusals: { "no-account": noAccount },
    },
  },
});
