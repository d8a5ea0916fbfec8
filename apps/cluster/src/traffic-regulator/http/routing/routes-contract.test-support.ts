/** A contract that uses every HTTP feature, for the tests of routes and of their OpenAPI document. */
import {
  type ContractDefinition,
  type ContractJson,
  compileContract,
  publicUrl,
  secret,
} from "@redoubt/application/internal";
import { z } from "zod";

const common = { title: "Notes", output: z.array(z.string()), access: [] } as const;
const id = z.string().max(20);

const definition: ContractDefinition = {
  name: "notes",
  title: "Notes",
  version: 1,
  objects: {},
  operations: {
    list: {
      ...common,
      readOnly: true,
      allow: ["anonymous"],
      route: { method: "GET", path: "/" },
      input: z.strictObject({
        limit: z.int().max(100).default(20),
        ratio: z.number().optional(),
        tag: z.string().optional(),
        ids: z.array(z.int()).optional(),
        done: z.boolean().optional(),
        page: z.union([z.int(), z.enum(["last", "07"])]).nullish(),
      }),
    },
    read: { ...common, readOnly: true, route: { method: "GET", path: "/notes/{id}" }, input: z.strictObject({ id }) },
    search: {
      ...common,
      readOnly: true,
      route: { method: "GET", path: "/notes/search" },
      input: z.strictObject({ q: z.string(), in: z.array(z.string()) }),
    },
    visit: {
      ...common,
      route: { method: "GET", path: "/{code}/{n}" },
      input: z.strictObject({ code: id, n: z.int() }),
    },
    add: {
      ...common,
      route: { method: "POST", path: "/notes", status: 201 },
      input: z.strictObject({ text: z.string(), baseUrl: publicUrl() }),
    },
    edit: {
      ...common,
      allow: ["user"],
      route: { method: "PATCH", path: "/notes/{id}", query: ["notify"] },
      input: z.strictObject({ id, text: z.string().optional(), notify: z.boolean().optional() }).meta({ id: "Edit" }),
      refusals: {
        "not-yours": { status: 403, title: "Not yours", detail: "No.", body: { errors: ["{detail} forbidden"] } },
        "signed-out": { status: 401, title: "Signed out", detail: "Log in." },
      },
    },
    tag: {
      ...common,
      route: { method: "PUT", path: "/notes/{id}/tags", body: "tags" },
      input: z.strictObject({ id, tags: z.array(z.string()) }),
    },
    remove: { ...common, route: { method: "DELETE", path: "/notes/{id}", status: 204 }, input: z.strictObject({ id }) },
    clear: {
      ...common,
      route: { method: "DELETE", path: "/notes" },
      input: z.strictObject({ tag: z.string().optional() }),
    },
    transfer: {
      ...common,
      route: { method: "POST", path: "/transfers" },
      input: z.strictObject({ amount: z.int(), note: z.string().optional() }),
    },
  },
};

export function notesContract(more: Partial<ContractDefinition> = {}): ContractJson {
  const register = {
    ...common,
    allow: ["anonymous"],
    route: { method: "POST", path: "/users", status: 201 },
    input: z.object({ password: secret(z.string()) }),
    output: z.strictObject({ user: z.strictObject({ name: z.string() }) }),
    account: { action: "register", password: "password", token: "user.token" },
  } as const;
  const operations = { ...definition.operations, ...(more.users && { register }) };
  const compiled = compileContract({ ...definition, operations, ...more });
  if (!compiled.ok) throw new Error(JSON.stringify(compiled.error));
  return compiled.value;
}
