/** A request that changes many objects is refused if a filter may have been lost on the way. */
import { type AccessDefinition, compileContract } from "@redoubt/application/internal";
import { expect, it } from "vitest";
import { z } from "zod";
import type { RequestFields } from "../../../adapters/http/request-fields.ts";
import { RouteTable } from "../../../applications/routes/route-table.ts";
import { operationInput, routeInput } from "./route-input.ts";

const input = z.object({ topic: z.string().optional() });
const operation = (method: "GET" | "DELETE" | "POST", path: string, ...access: AccessDefinition[]) => ({
  title: "Notes",
  route: { method, path },
  readOnly: method === "GET",
  input,
  output: z.null(),
  access,
});
const notes = { query: "note", where: { topic: "{topic}" } };
const first = { object: "note/first", mode: "delete", as: "first" } as const;
const compiled = compileContract({
  name: "notes",
  title: "Notes",
  version: 1,
  objects: {
    note: { key: "{id}", schema: z.object({ topic: z.string() }), indexes: { all: {}, of: { by: ["topic"] } } },
  },
  operations: {
    list: operation("GET", "/notes", notes),
    clear: operation("DELETE", "/notes", { ...notes, mode: "delete" }),
    mark: operation("POST", "/notes", { ...notes, mode: "write" }),
    wipe: operation("DELETE", "/all", { query: "note", mode: "delete" }),
    cascade: operation("DELETE", "/first", first, { query: "note", where: { topic: "{first.topic}" }, mode: "delete" }),
  },
});
if (!compiled.ok) throw new Error(JSON.stringify(compiled.error));
const routes = new RouteTable(compiled.value);
const fields = { contentType: "application/json" } as RequestFields;

it.each([
  ["DELETE /notes?topic=drafts", true],
  ["DELETE /notes?topic=drafts&_=123", true],
  ["DELETE /notes?topic=", false],
  ["DELETE /notes?topic", false],
  ["DELETE /notes?topics=drafts", false],
  ["DELETE /notes?topic=drafts&state=old", false],
  ['DELETE /notes {"topics":"drafts"}', false],
  ['POST /notes {"topic":"drafts"}', true],
  ['POST /notes {"topics":"drafts"}', false],
  ["DELETE /all?year=2020", false],
  ["DELETE /first?topic=&utm_source=mail", true],
  ["GET /notes?topic=&utm_source=mail", true],
])("%s is read: %s", (request, isRead) => {
  const [method = "", target = "", body = ""] = request.split(" ");
  const [path = "", query = ""] = target.split("?");
  const match = routes.match(method, path, query);
  expect(match.kind === "own" ? routeInput(match, fields, Buffer.from(body)).ok : match).toBe(isRead);
});

it("refuses a misspelt filter on the operation's own path too", () => {
  const isRead = (name: string) => operationInput(routes.fieldsOf(name), "", fields, Buffer.from('{"topics":"a"}')).ok;
  expect([isRead("clear"), isRead("list")]).toEqual([false, true]);
});
