import {
  type ContractDefinition,
  inputProblems,
  type OperationContract,
  refusalProblem,
} from "@redoubt/application/internal";
import { type AdmitRequest, problemResponse } from "@redoubt/protocol";
import { afterEach, describe, expect, test } from "vitest";
import { RouteTable } from "../../../applications/routes/route-table.ts";
import { type Answer, type ClientApi, type ClientApiConfiguration, openClientApi } from "../client-api.ts";
import { type RawAnswer, RawClient } from "../raw-client.test-support.ts";
import { notesContract } from "./routes-contract.test-support.ts";

const open: { close(): unknown }[] = [];
afterEach(async () => {
  for (const each of open.splice(0).reverse()) await each.close();
});

const plain = notesContract();
const JSON_TYPE = "content-type: application/json";
const STATUS_NAMES = { 400: "malformed-request", 413: "too-large", 415: "unsupported-media-type" } as const;

/** Answers a valid request with its operation and input. */
const echo = ({ inputProblem, operation, inputText }: AdmitRequest): Answer =>
  inputProblem
    ? problemResponse(STATUS_NAMES[inputProblem.status], inputProblem)
    : { status: 200, headers: { "content-type": "application/json" }, bodyText: `["${operation}",${inputText}]` };

function refusal(name: string): Answer {
  const problem = refusalProblem(plain, plain.operations.edit as OperationContract, name);
  const headers = { "content-type": "application/problem+json" };
  return { status: problem?.status ?? 0, headers, bodyText: JSON.stringify(problem) };
}

/** `line` is "METHOD target". All requests share one connection, so a wrongly framed answer breaks the next. */
type Ask = (line: string, body?: string, headers?: readonly string[]) => Promise<RawAnswer>;

async function start(
  more?: Partial<ContractDefinition>,
  core: (request: AdmitRequest) => Answer = echo,
  configuration: Partial<ClientApiConfiguration> = {},
): Promise<{ ask: Ask; api: ClientApi }> {
  const contract = more ? notesContract(more) : plain;
  const api: ClientApi = await openClientApi(
    { host: "127.0.0.1", port: 0, openApi: {}, ownRoutes: new RouteTable(contract), ...configuration },
    {
      admit: (request) => api.respond(request.exchange, core(request)),
      lookUp: ({ exchange }) => api.respond(exchange, problemResponse("unknown-request")),
      abandon: () => undefined,
      isReady: () => false,
      validateInput: (operation, input) => ({ problems: inputProblems(contract, operation, input), validatedBy: "1" }),
    },
  );
  const client = new RawClient(api.port);
  open.push(api, client);
  const ask: Ask = async (line, body = "", headers = body === "" ? [] : [JSON_TYPE]) => {
    client.send([`${line} HTTP/1.1`, "host: a", ...headers, `content-length: ${body.length}`, "", body].join("\r\n"));
    return (await client.read(line.startsWith("HEAD"))) as RawAnswer;
  };
  return { ask, api };
}

describe("a request becomes one input:", () => {
  test.each([
    ["GET /", "", "list", {}],
    ["GET /?limit=05&ratio=-1.5e1&tag=7&done=false", "", "list", { limit: 5, ratio: -15, tag: "7", done: false }],
    ["GET /?limit=&tag=&ids=&done=", "", "list", {}],
    ["GET /?done&_=1&%zz=%&__proto__=1&utm=a&utm=b", "", "list", { done: true }],
    ["GET /?ids=1&ids=2&ids%5B%5D=3", "", "list", { ids: [1, 2, 3] }],
    ["GET /?ids%5B0%5D=7&ids[10]=9&ids[2]=8", "", "list", { ids: [7, 8, 9] }],
    ["GET /?_limit=1&utm_tag=a&page_size=3&_method=get", "{}", "list", {}],
    ["GET /?tag=a+b%2Bc%26%F0%9F%90%89=d", "", "list", { tag: "a b+c&🐉=d" }],
    ["GET /?page=07", "", "list", { page: "07" }],
    ["GET /?page=7", "", "list", { page: 7 }],
    ["GET /?page=null", "", "list", { page: null }],
    ["GET /", '{"other":1', "list", {}],
    ["GET /notes/search?q=", "", "search", { q: "", in: [] }],
    ["GET /notes/%73earch/?q=a", "", "search", { q: "a", in: [] }],
    ["GET /notes/a%2Fb+%C3%A9%2541", "", "read", { id: "a/b+é%41" }],
    ["GET /notes/7/?id=8", "", "read", { id: "7" }],
    ["GET /other/7", "", "visit", { code: "other", n: 7 }],
    ["PATCH /notes/search", "", "edit", { id: "search" }],
    ["PATCH /notes/a?notify=1&other=q", '{"id":"b","notify":false}', "edit", { id: "a", notify: true }],
    ["PUT /notes/a/tags", '["x"]', "tag", { id: "a", tags: ["x"] }],
    ["DELETE /notes?tag=a", "", "clear", { tag: "a" }],
    ["DELETE /notes", '{"tag":"a"}', "clear", { tag: "a" }],
    ["POST /transfers?amount=5", '{"amount":5}', "transfer", { amount: 5 }],
  ])("%s %s", async (line, body, operation, input) => {
    const { ask } = await start();
    expect(JSON.parse((await ask(line, body)).body)).toEqual([operation, input]);
  });

  test.each([
    ["GET /?limit=ten", "", "/limit"],
    ["GET /?limit=1.5", "", "/limit"],
    ["GET /?limit=0x10", "", "/limit"],
    ["GET /?ratio=1e999", "", "/ratio"],
    ["GET /?tag=a&tag=b", "", "/tag: expected one value"],
    ["GET /?tag[]=a", "", "/tag: expected tag=value in the query string, got another notation"],
    ["GET /?ratio=1&ratio[gte]=2", "", "/ratio"],
    ["GET /?ids[0][a]=1", "", "/ids"],
    ["GET /?ids.0=1", "", "/ids"],
    ["GET /?filter[tag]=a", "", "/tag"],
    ["GET /?tag!=a", "", "/tag"],
    ["GET /?limit=1&amp;tag=a", "", "/tag"],
    ["DELETE /notes?Tag=a", "", "/tag"],
    ["GET /", '{"tag":"a"}', "/tag: expected tag=value in the query string, got it in the body"],
    ["GET /", "tag=a", "/tag"],
    ["POST /transfers?note=x", '{"amount":5}', "/note: expected it in the path or the JSON body"],
    ["POST /v1/operations/clear?tag=a", "{}", "/tag"],
    ["POST /notes?_method=DELETE", '{"text":"a"}', "_method"],
    ["GET /?ids=1&ids=x", "", "/ids/1"],
    ["GET /?done=maybe", "", "/done"],
    ["GET /?tag=%ff", "", "/tag: expected percent-encoded UTF-8"],
    ["GET /notes/%E0%A4%A", "", "/id: expected percent-encoded UTF-8"],
    ["GET /notes/search", "", "/q"],
    ["POST /notes", "", "/text"],
    ["PATCH /notes/a", "[]", "(body)"],
    ["PATCH /notes/a", '{"__proto__":{}}', "__proto__"],
    ["POST /v1/operations/clear", "", "must be JSON"],
  ])("not %s %s", async (line, body, detail) => {
    const { ask } = await start();
    const answer = await ask(line, body, [JSON_TYPE]);
    expect([answer.status, JSON.parse(answer.body).detail]).toEqual([400, expect.stringContaining(detail)]);
  });

  test.each([
    ["PATCH /notes/a", 'If-Match: "7"', 412],
    ["DELETE /notes/a", "if-match: *", 412],
    ["POST /v1/operations/clear", "If-None-Match: *", 412],
    ["PATCH /notes/a", "If-Unmodified-Since: Sat, 29 Oct 1994 19:43:31 GMT", 412],
    ["PATCH /notes/a", "Content-Range: bytes 0-1/9", 400],
    ["PATCH /notes/a", "X-HTTP-Method-Override: DELETE", 400],
    ["PATCH /notes/a", "X-HTTP-Method: DELETE", 400],
    ["PATCH /notes/a", "X-Method-Override: patch", 200],
    ["PATCH /notes/a", 'If-None-Match: "7"', 200],
    ["GET /notes/a", "If-None-Match: *", 200],
    ["GET /notes/a", "Range: bytes=0-1", 200],
  ])("%s with %s is %i", async (line, header, status) => {
    const { ask } = await start();
    expect((await ask(line, "{}", [JSON_TYPE, header])).status).toBe(status);
  });

  test("the media type matters only for a body that is read", async () => {
    const { ask } = await start();
    const form = ["content-type: application/x-www-form-urlencoded"];
    expect((await ask("PATCH /notes/a", "", form)).status).toBe(200);
    expect((await ask("DELETE /notes/a", "a=1", form)).status).toBe(204);
    expect((await ask("PATCH /notes/a", "a=1", form)).status).toBe(415);
  });

  test.each(["/notes", "/v1/operations/add"])("no client chooses the public URL at %s", async (path) => {
    const body = '{"text":"a","baseUrl":"http://other.example"}';
    const local = await start();
    expect(JSON.parse((await local.ask(`POST ${path}`, body)).body)[1].baseUrl).toBe(local.api.url);
    const named = await start(undefined, echo, { publicUrl: "https://api.example" });
    expect(JSON.parse((await named.ask(`POST ${path}`, body)).body)[1].baseUrl).toBe("https://api.example");
  });
});

describe("answers", () => {
  test("have the route's status, 204 and HEAD have no body, and /v1 stays 200", async () => {
    const { ask } = await start();
    const removed = await ask("DELETE /notes/a");
    expect([removed.status, removed.headers["content-length"], removed.headers["content-type"]]).toEqual([
      204,
      undefined,
      undefined,
    ]);
    expect(await ask("HEAD /notes/a")).toMatchObject({ status: 200, headers: { "content-length": "19" } });
    expect((await ask("POST /notes", '{"text":"a"}')).status).toBe(201);
    expect((await ask("POST /v1/operations/remove", '{"id":"a"}')).status).toBe(200);
  });

  test.each([
    ["POST /notes/a", 405, "GET, HEAD, PATCH, DELETE"],
    ["GET /transfers", 405, "POST"],
    ["OPTIONS /transfers", 405, "POST"],
    ["HEAD /other/7", 405, "GET"],
    ["GET /notes//", 404, undefined],
    ["GET /a/b/c/d", 404, undefined],
    ["POST /v1/openapi.json", 405, "GET, HEAD"],
  ])("%s is %i", async (line, status, allow) => {
    const answer = await (await start()).ask(line);
    expect([answer.status, answer.headers.allow]).toEqual([status, allow]);
  });

  test("a refusal has its own body on the route only, and 401 has a challenge", async () => {
    const more = { users: { scheme: "Token" }, errors: { other: { body: "other" } } };
    const { ask } = await start(more, ({ inputText }) => refusal(JSON.parse(inputText).id));
    expect(await ask("PATCH /notes/not-yours")).toMatchObject({
      status: 403,
      headers: { "content-type": "application/json" },
      body: '{"errors":["{detail} forbidden"]}',
    });
    expect((await ask("POST /v1/operations/edit", '{"id":"not-yours"}')).body).toBe(refusal("not-yours").bodyText);
    expect(await ask("PATCH /notes/signed-out")).toMatchObject({
      status: 401,
      headers: { "www-authenticate": "Token" },
      body: refusal("signed-out").bodyText,
    });
  });

  test("the regulator's errors take the contract's shape, with their headers and with text kept as text", async () => {
    const errors = {
      invalidInput: { status: 422, body: { errors: ["{detail}"] } },
      forbidden: { status: 404 },
      other: { body: { code: "{status}", text: "{status}: {title}" } },
    };
    const detail = '"$&" {title}';
    const { ask } = await start({ errors }, ({ operation }) =>
      operation === "list"
        ? problemResponse("malformed-request", { detail })
        : problemResponse("not-ready", { retryAfterSeconds: 1 }),
    );
    expect(await ask("GET /")).toMatchObject({ status: 422, body: JSON.stringify({ errors: [detail] }) });
    const unavailable = await ask("GET /notes/a");
    expect(unavailable).toMatchObject({ status: 503, headers: { "retry-after": "1" } });
    expect(JSON.parse(unavailable.body)).toEqual({ code: 503, text: expect.stringMatching(/^503: \w/) });
    expect(JSON.parse((await ask("GET /a/b/c/d")).body).code).toBe(404);
    expect((await ask("POST /v1/operations/list", "{}")).status).toBe(400);
  });

  test("an error body can name the constraint of a conflict", async () => {
    const conflict = problemResponse("duplicate", { detail: "Taken." });
    const fields = { constraint: "title", constraintKind: "unique", objectType: "note" };
    const bodyText = JSON.stringify({ ...JSON.parse(conflict.bodyText), ...fields });
    const errors = { other: { body: ["{constraint}", "{constraintKind} of {objectType}"] } };
    const { ask } = await start({ errors }, () => ({ ...conflict, bodyText }));
    expect(await ask("GET /notes/a")).toMatchObject({ status: 409, body: '["title","unique of note"]' });
    expect(await ask("GET /a/b/c/d")).toMatchObject({ status: 404, body: '[""," of "]' });
  });

  test("an error with only another status stays a problem document", async () => {
    const { ask } = await start({ errors: { invalidInput: { status: 422 } } });
    const { status, body } = await ask("GET /?limit=x");
    expect([status, JSON.parse(body)]).toMatchObject([422, { status: 422, errors: [{ field: "/limit" }] }]);
  });
});

describe("CORS", () => {
  const origin = "https://app.example";
  const from = [`origin: ${origin}`];
  const preflight = ["access-control-request-method: PATCH", "access-control-request-headers: authorization,x y,x-a"];

  test("is off unless the contract asks for it", async () => {
    const { status, headers } = await (await start()).ask("OPTIONS /notes/a", "", [...from, ...preflight]);
    expect([status, Object.keys(headers).filter((name) => name.startsWith("access-"))]).toEqual([405, []]);
  });

  test.each(["*", origin])("%s: preflights pass, and every answer has the headers", async (allowed) => {
    const { ask } = await start({ cors: { origins: [allowed] } });
    for (const path of ["/notes/a", "/a/b/c/d", "/v1/operations/edit"])
      expect(await ask(`OPTIONS ${path}`, "", [...from, ...preflight])).toMatchObject({
        status: 204,
        headers: {
          "access-control-allow-origin": allowed,
          "access-control-allow-methods": expect.stringContaining("PATCH"),
          "access-control-allow-headers": "authorization, x-a",
        },
      });
    const answers = [];
    for (const line of ["GET /", "GET /?limit=x", "GET /a/b/c/d", "PUT /", "OPTIONS /", "GET /readyz", "BREW /"])
      answers.push(await ask(line, "", from));
    answers.push(await ask("GET /", "", [...from, `x-long: ${"a".repeat(17_000)}`]));
    expect(answers.map(({ status }) => status)).toEqual([200, 400, 404, 405, 204, 503, 501, 431]);
    for (const { headers } of answers) {
      expect(headers["access-control-allow-origin"]).toBe(allowed);
      expect(headers["access-control-expose-headers"]).toContain("Redoubt-Request-Id");
    }
  });

  test("an origin that is not listed gets nothing, also after a listed one on the same connection", async () => {
    const { ask } = await start({ cors: { origins: [origin], credentials: true } });
    expect((await ask("GET /", "", from)).headers["access-control-allow-credentials"]).toBe("true");
    for (const others of [[], ["origin: null"], [`origin: ${origin}.other.example`], [...from, "origin: null"]]) {
      const { headers } = await ask("GET /", "", others);
      expect([headers["access-control-allow-origin"], headers.vary]).toEqual([undefined, "Origin"]);
    }
    expect((await ask("OPTIONS /", "", ["origin: null", ...preflight])).status).toBe(403);
  });
});
