import { compareContracts, compileContract, type OperationRoute, type RouteCsv } from "@redoubt/application/internal";
import { problemResponse } from "@redoubt/protocol";
import { expect, test } from "vitest";
import { z } from "zod";
import { openApiOf } from "../../../applications/openapi/openapi.ts";
import { RouteTable } from "../../../applications/routes/route-table.ts";
import { routeAnswer } from "./route-answer.ts";

const row = z.object({ memo: z.string().optional(), amount: z.int().optional(), note: z.string().optional() });

function compile(csv: RouteCsv | undefined, readOnly = true) {
  const route: OperationRoute = { method: "GET", path: "/invoices.csv", ...(csv && { csv }) };
  const output = z.object({ invoices: z.array(row), next: z.string().nullable() });
  const list = { title: "List", readOnly, route, input: z.object({}), output, access: [] };
  return compileContract({ name: "billing", title: "Billing", version: 1, objects: {}, operations: { list } });
}

function contractOf(csv: RouteCsv | undefined) {
  const compiled = compile(csv);
  if (!compiled.ok) throw new Error(JSON.stringify(compiled.error));
  return compiled.value;
}

function routeOf(csv: RouteCsv) {
  const match = new RouteTable(contractOf({ rows: "invoices", ...csv })).match("GET", "/invoices.csv", "");
  if (match.kind !== "own") throw new Error("no route");
  return match.route;
}

const answerTo = (reply: unknown, csv: RouteCsv = {}) =>
  routeAnswer(routeOf(csv), { status: 200, headers: { "redoubt-request-id": "1" }, bodyText: JSON.stringify(reply) });

test("the rows are sent in the columns of their schema, and formulas stay text", () => {
  const invoices = [{ amount: -5, memo: '=HYPERLINK("x")' }, { memo: "a,\nb" }];
  expect(answerTo({ invoices, next: null }, { next: "next" })).toEqual({
    status: 200,
    headers: { "redoubt-request-id": "1", "content-type": "text/csv; charset=utf-8" },
    bodyText: `memo,amount,note\r\n"'=HYPERLINK(""x"")",-5,\r\n"a,\nb",,\r\n`,
  });
});

test("the contract chooses columns, file name and byte-order mark, and a cursor cannot add a header", () => {
  const csv = { columns: ["amount"], next: "next", filename: "all.csv", bom: true };
  expect(answerTo({ invoices: [], next: "a\r\nb: c" }, csv)).toMatchObject({
    headers: { "content-disposition": 'attachment; filename="all.csv"', "redoubt-next": "a%0D%0Ab%3A%20c" },
    bodyText: "\ufeffamount\r\n",
  });
});

test("errors stay JSON, and a reply that cannot be written is one", () => {
  const refused = problemResponse("forbidden");
  expect(routeAnswer(routeOf({}), refused)).toEqual(refused);
  expect(answerTo({ invoices: Array(40_000).fill({}) }).status).toBe(422);
  expect(answerTo({ invoices: [], next: "a".repeat(9_000) }, { next: "next" }).status).toBe(422);
  expect(answerTo({ invoices: [], next: "\ud800" }, { next: "next" }).status).toBe(500);
});

test.each<[RouteCsv, string]>([
  [{}, '"rows" must name the field'],
  [{ rows: "next" }, 'rows: "next" must be'],
  [{ rows: "invoices", columns: ["sum"] }, 'a row has no field "sum"'],
  [{ rows: "invoices", next: "invoices" }, 'next: "invoices" must be'],
  [{ rows: "invoices", filename: 'a"\r\nb' }, "filename must be"],
])("a contract with %j is refused", (csv, message) => {
  expect(compile(csv)).toMatchObject({ error: [{ field: "route", message: expect.stringContaining(message) }] });
});

test("an operation that writes cannot answer with CSV", () => {
  expect(JSON.stringify(compile({ rows: "invoices" }, false))).toContain("must be read-only");
});

test("a new version may append columns, but neither move them nor change the format", () => {
  const withColumns = (...columns: string[]) => contractOf({ rows: "invoices", columns });
  const problemsOf = (next: ReturnType<typeof contractOf>) =>
    compareContracts(withColumns("memo"), { ...next, version: 2 }).problems.map(({ message }) => message);
  expect(problemsOf(withColumns("memo", "amount"))).toEqual([]);
  expect(problemsOf(withColumns("amount", "memo"))).toEqual([expect.stringContaining("must begin with memo")]);
  expect(problemsOf(contractOf(undefined))).toEqual(["the reply must stay CSV"]);
});

test("the OpenAPI document has the media type", () => {
  expect(openApiOf(contractOf({ rows: "invoices" }))).toHaveProperty(
    ["paths", "/invoices.csv", "get", "responses", "200", "content"],
    { "text/csv": { schema: { type: "string", description: "Columns: memo, amount, note" } } },
  );
});
