import { expect, test } from "vitest";
import { z } from "zod";
import { notesContract } from "../../traffic-regulator/http/routing/routes-contract.test-support.ts";
import { openApiOf } from "./openapi.ts";
import { servingProblems } from "../serving-problems.ts";

const contract = notesContract({
  users: { scheme: "Token" },
  errors: { invalidInput: { status: 422, body: { errors: ["{detail}"] } } },
});
const document = openApiOf(contract);
const at = (...path: readonly (string | number)[]): unknown =>
  path.reduce<unknown>((value, step) => (value as Record<string, unknown> | undefined)?.[step], document);
const keysAt = (...path: readonly (string | number)[]): string[] => Object.keys(at(...path) ?? {});
const SCHEMA = ["content", "application/json", "schema"] as const;

test("a server can start with every kind of route", () => expect(servingProblems(contract)).toEqual([]));

test("each field is described where the route reads it", () => {
  expect(keysAt("paths", "/notes/{id}")).toEqual(["get", "patch", "delete"]);
  expect(at("paths", "/notes/{id}", "patch", "parameters")).toMatchObject([
    { name: "id", in: "path", required: true, schema: { type: "string" } },
    { name: "notify", in: "query", required: false },
    { name: "Idempotency-Key", in: "header" },
  ]);
  expect(keysAt("paths", "/notes/{id}", "patch", "requestBody", ...SCHEMA, "properties")).toEqual(["text"]);
  expect(at("paths", "/", "get", "parameters", 0)).toMatchObject({ required: false, schema: { default: 20 } });
  expect(at("paths", "/notes/{id}/tags", "put", "requestBody", ...SCHEMA, "type")).toBe("array");
  expect(at("paths", "/", "get", "requestBody")).toBeUndefined();
  expect(at("paths", "/notes/{id}", "delete", "requestBody")).toBeUndefined();
  expect(JSON.stringify(document)).not.toContain("baseUrl");
});

test("statuses and bodies are the route's, and /v1 keeps its own", () => {
  const edit = ["paths", "/notes/{id}", "patch", "responses"];
  expect(keysAt("paths", "/notes", "post", "responses")[0]).toBe("201");
  expect(keysAt("paths", "/notes/{id}", "delete", "responses", 204)).toEqual(["description", "headers"]);
  expect(at(...edit, 400)).toBeUndefined();
  expect(at(...edit, 422, ...SCHEMA)).toMatchObject({ properties: { errors: { items: { type: "string" } } } });
  expect(keysAt(...edit, 403, "content")).toEqual(["application/json", "application/problem+json"]);
  expect(keysAt("paths", "/v1/operations/edit", "post", "responses", 403, "content")).toHaveLength(1);
  expect(keysAt("paths", "/v1/operations/add", "post", "responses").slice(0, 2)).toEqual(["200", "400"]);
});

test("end users: who may call, and the token in the reply", () => {
  expect(at("components", "securitySchemes", "userToken")).toMatchObject({ in: "header", name: "Authorization" });
  expect(at("paths", "/", "get", "security")).toContainEqual({});
  expect(at("paths", "/notes/{id}", "patch", "security")).toEqual([{ userToken: [] }]);
  expect(at("paths", "/transfers", "post", "security")).toBeUndefined();
  const user = ["paths", "/users", "post", "responses", 201, ...SCHEMA, "properties", "user"];
  expect(at(...user, "required")).toEqual(["name", "token"]);
});

test("a 409 lists the constraints that the operation can violate and does not map to a refusal", () => {
  const note = z.object({ id: z.string(), title: z.string(), slug: z.string() });
  const common = { title: "Note", input: note, output: z.null() };
  const own = notesContract({
    objects: { note: { key: "{id}", schema: note, unique: [["title"], ["slug"]], immutable: ["slug"] } },
    operations: {
      add: {
        ...common,
        access: [{ object: "note/{id}", mode: "create" }],
        refusals: { taken: { status: 422, title: "Taken", detail: "Taken." } },
        onConflict: { "note.slug": "taken" },
      },
      edit: { ...common, access: [{ object: "note/{id}", mode: "write" }] },
      show: { ...common, access: [{ object: "note/{id}", mode: "read" }] },
    },
  });
  const membersOf = (name: string): unknown =>
    [
      "paths",
      `/v1/operations/${name}`,
      "post",
      "responses",
      409,
      "content",
      "application/problem+json",
      "schema",
      "properties",
    ].reduce<unknown>((value, step) => (value as Record<string, unknown>)[step], openApiOf(own));
  expect(membersOf("add")).toMatchObject({
    constraint: { enum: ["key", "title"] },
    constraintKind: { enum: ["key", "unique"] },
    objectType: { enum: ["note"] },
  });
  expect(membersOf("edit")).toMatchObject({ constraint: { enum: ["title", "slug", "immutable slug"] } });
  expect(membersOf("show")).toBeUndefined();
  expect(servingProblems(own)).toEqual([]);
});
