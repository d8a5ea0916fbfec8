import { describe, expect, test } from "vitest";
import { z } from "zod";
import type { ContractDefinition } from "../../authoring/define-contract.ts";
import type { ContractJson } from "../../model/contract/contract-json.ts";
import { publicUrl, publicUrlFields, routeFields } from "../../model/contract/http-contract.ts";
import { compareContracts } from "../versions/compatibility.ts";
import { compileContract } from "./compile-contract.ts";

type Draft = Record<string, unknown>;

const input = z.object({
  id: z.int(),
  tags: z.array(z.string()).optional(),
  patch: z.object({ title: z.string() }).optional(),
  baseUrl: publicUrl(),
});
const operation = (fields: Draft): Draft => ({ title: "Edit", input, output: z.null(), access: [], ...fields });
const routed = (method: string, path: string, more: Draft = {}): Draft =>
  operation({ route: { method, path, ...more } });
const compile = (operations: Draft, more: Draft = {}) =>
  compileContract({
    name: "notes",
    title: "Notes",
    version: 1,
    objects: {},
    operations,
    ...more,
  } as ContractDefinition);

function compiled(operations: Draft, more: Draft = {}): ContractJson {
  const result = compile(operations, more);
  if (!result.ok) throw new Error(JSON.stringify(result.error));
  return result.value;
}

function problems(operations: Draft, more: Draft = {}): string {
  const result = compile(operations, more);
  return result.ok ? "" : result.error.map(({ field, message }) => `${field}: ${message}`).join("\n");
}

test("a contract without cors and errors has no such members", () => {
  const contract = compiled({ edit: operation({}) });
  expect(["cors", "errors"].filter((name) => name in contract)).toEqual([]);
});

test("methods share a path, and refusals may have any 4xx status and a body", () => {
  const refusals = { no: { status: 403, title: "No", detail: "No.", body: { errors: ["no"] } } };
  const { operations } = compiled({
    root: routed("GET", "/"),
    read: routed("GET", "/notes/{id}"),
    edit: { ...routed("PATCH", "/notes/{id}", { status: 204 }), refusals },
  });
  expect(operations.edit).toMatchObject({ route: { status: 204 }, refusals });
  expect(publicUrlFields(operations.edit?.input ?? {})).toEqual(["baseUrl"]);
});

test.each([
  ["GET", {}, { query: ["tags"], body: ["patch"], readsBody: false }],
  ["DELETE", {}, { query: ["tags"], body: ["patch"], readsBody: true }],
  ["PUT", {}, { query: [], body: ["tags", "patch"], readsBody: true }],
  ["PUT", { query: ["tags"] }, { query: ["tags"], body: ["patch"], readsBody: true }],
])("the fields of %s %j", (method, more, expected) => {
  const { edit } = compiled({ edit: routed(method, "/{id}", more) }).operations;
  expect(edit?.route && routeFields(edit.route, edit.input)).toEqual({ path: ["id"], ...expected });
});

describe("bundling refuses", () => {
  test.each([
    [routed("GET", "notes"), "must be a path such as"],
    [routed("GET", "/notes/{id}.json"), "must be a path such as"],
    [routed("GET", "/notes/:id"), "write the parameter :id as {id}"],
    [routed("GET", "/v1/openapi.json"), "is reserved"],
    [routed("GET", "/{slug}"), 'path: there is no field "slug"'],
    [routed("GET", "/{id}/{id}"), '"id" is used twice'],
    [routed("GET", "/{tags}"), '"tags" must be a string, a number or a boolean'],
    [routed("GET", "/{baseUrl}"), "which no client can set"],
    [routed("PUT", "/", { query: ["patch"] }), "or an array of those"],
    [routed("GET", "/", { query: [] }), 'no request can set the required field "id"'],
    [routed("PUT", "/", { body: "tags" }), 'no request can set the required field "id"'],
    [routed("GET", "/", { body: "tags" }), "a GET request has no body"],
    [routed("GET", "/", { status: 302 }), "must be 200, 201, 202 or 204"],
    [routed("TRACE", "/"), "method"],
    [{ ...routed("POST", "/", { status: 202 }), onQuarantine: "hold" }, "reserved for held requests"],
    [operation({ input: z.object({ a: z.object({ url: publicUrl() }) }) }), "a field of the input itself"],
    [operation({ refusals: { no: { status: 500, title: "", detail: "" } } }), "400 to 499"],
    [operation({ refusals: { no: { status: 400, title: "", detail: "", body: 1n } } }), "must be a JSON value"],
  ])("an operation (%#)", (edit, message) => expect(problems({ edit })).toContain(message));

  test.each([
    [{ cors: { origins: [] } }, "1 to 100 entries"],
    [{ cors: { origins: ["https://a.example/"] } }, "without a path"],
    [{ cors: { origins: ["https://a.example:443"] } }, "default port"],
    [{ cors: { origins: ["*"], credentials: true } }, "list the origins"],
    [{ errors: { invalidInput: { status: 200 } } }, "status must be 400 to 499"],
    [{ errors: { invalidInpt: {} } }, 'did you mean "invalidInput"'],
  ])("%j", (more, message) => expect(problems({ edit: operation({}) }, more)).toContain(message));

  test("two routes that match the same requests", () => {
    const other = { ...routed("GET", "/notes/{slug}/"), input: z.object({ slug: z.string() }) };
    expect(problems({ read: routed("GET", "/notes/{id}"), other })).toContain("is already the path of operation read");
  });
});

describe("a new version", () => {
  const edit = routed("PUT", "/notes/{id}");
  const before = compiled({ edit }, { cors: { origins: ["*"] } });
  const compare = (operations: Draft, more: Draft = {}) =>
    compareContracts(before, compiled(operations, { version: 2, cors: { origins: ["*"] }, ...more }));

  test.each([
    [routed("PATCH", "/notes/{id}"), "PUT /notes/{id} is missing"],
    [routed("PUT", "/notes/{id}", { status: 204 }), "status must stay 200: clients check it"],
    [routed("PUT", "/notes/{id}", { query: ["tags"] }), '"tags" moves from the body to the query string'],
  ])("may not break a route (%#)", (next, message) =>
    expect(compare({ edit: next }).problems).toMatchObject([{ where: "operation edit", field: "route", message }]),
  );

  test("may add routes; lost origins and shadowed paths are noted", () => {
    expect(compare({ edit, read: routed("GET", "/notes/{id}") })).toMatchObject({ problems: [], notes: [] });
    const { problems, notes } = compare({ edit, all: routed("PUT", "/notes/all") }, { cors: undefined });
    expect(problems).toEqual([]);
    expect(notes.map(({ field }) => field)).toEqual(["cors", "route"]);
  });
});
