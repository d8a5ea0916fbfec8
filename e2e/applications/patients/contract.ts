/** A service that spreads a patient's values as far as it can: into an index, replies, effects and the log. */
import { defineContract, secret } from "@redoubt/application";
import { z } from "zod";

const id = z.string().max(64);
const email = z.email().max(254).toLowerCase();
const password = secret(z.string().min(8).max(1024));
const text = z.string().max(200);
const patient = z.strictObject({ id, email, name: text, city: text });
const me = { object: "patient/{$user}", mode: "read", as: "me", orRefuse: "missing" } as const;
const ofPatient = { allow: ["user"], input: z.object({ text }) } as const;

export default defineContract({
  name: "patients",
  title: "Patients",
  version: 1,
  derived: true,
  users: {},
  effects: { letter: { kind: "mail" }, referral: { kind: "webhook", payload: z.strictObject({ text }) } },
  objects: {
    // The city is not marked, and goes all the same.
    patient: {
      key: "{id}",
      schema: patient,
      unique: [["email"]],
      indexes: { byName: { order: ["name"] } },
      sensitive: ["email", "name"],
    },
  },
  refusals: { missing: { status: 404, title: "Not found", detail: "There is no such patient." } },
  operations: {
    register: {
      title: "Register {email}",
      allow: ["anonymous"],
      account: { action: "register", password: "password", token: "token" },
      input: z.object({ email, password, name: text, city: text }),
      output: z.object({ id }),
      access: [{ object: "patient/{$new}", mode: "create" }],
    },
    login: {
      title: "Log in as {email}",
      allow: ["anonymous"],
      readOnly: true,
      account: { action: "login", user: "{found.id}", password: "password", token: "token", refusal: "missing" },
      input: z.object({ email, password }),
      output: z.object({ id }),
      access: [{ find: "patient", where: { email: "{email}" }, internal: ["id"], as: "found", orRefuse: "missing" }],
    },
    enquire: {
      title: "Enquire",
      allow: ["anonymous"],
      readOnly: true,
      input: z.object({ email, text }),
      output: z.null(),
      access: [],
    },
    me: { title: "Show me", allow: ["user"], readOnly: true, input: z.object({}), output: patient, access: [me] },
    directory: {
      title: "List the patients",
      allow: ["user"],
      readOnly: true,
      input: z.object({}),
      output: z.array(text),
      access: [{ query: "patient", internal: ["name"], as: "all" }],
    },
    rename: { title: "Rename to {text}", ...ofPatient, output: z.null(), access: [{ ...me, mode: "write" }] },
    write: { title: "Write {text}", ...ofPatient, output: z.null(), access: [me], effects: { letter: { max: 1 } } },
    refer: { title: "Refer {text}", ...ofPatient, output: z.null(), access: [me], effects: { referral: { max: 1 } } },
    remark: { title: "Remark {text}", ...ofPatient, output: text, access: [{ ...me, mode: "write" }] },
    greet: {
      title: "Greet {id}",
      allow: ["user"],
      input: z.object({ id }),
      output: z.null(),
      access: [
        { ...me, mode: "write" },
        { object: "patient/{id}", mode: "read", internal: ["id"], as: "other", orRefuse: "missing" },
      ],
    },
    leave: {
      title: "Leave",
      allow: ["user"],
      account: { action: "delete" },
      input: z.object({}),
      output: z.object({}),
      access: [{ ...me, mode: "delete" }],
    },
  },
});
