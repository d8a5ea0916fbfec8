/** docs/reference/http.md: the routes, headers and problem types of the client API. */
import { PROBLEMS, REQUEST_HEADERS, RESPONSE_HEADERS, ROUTES } from "./http-descriptions.mjs";
import { code, GENERATED_NOTE, page, table } from "./markdown.mjs";
import { constantsNamed, productSources, requireDescribed } from "./sources.mjs";

/** @typedef {import("./sources.mjs").Source} Source */

const DESCRIPTIONS = "http-descriptions.mjs";

/** @param {Source[]} sources */
function routesTable(sources) {
  const router = sources.find(({ text }) => text.includes("export function findRoute("))?.text ?? "";
  const paths = [...router.matchAll(/"(\/[a-z][^"]*)"/g)].map(([, path = ""]) => path);
  requireDescribed("route", paths, ROUTES, DESCRIPTIONS);
  return table(
    ["Request", "Meaning"],
    Object.values(ROUTES).map(([request, meaning]) => [code(request), meaning]),
  );
}

/** @param {string} kind @param {string[]} names @param {Record<string, string>} descriptions */
function headersTable(kind, names, descriptions) {
  requireDescribed(kind, names, descriptions, DESCRIPTIONS);
  return table(
    ["Header", "Meaning"],
    Object.entries(descriptions).map(([name, meaning]) => [code(name), meaning]),
  );
}

/** @param {Source[]} sources */
function problemsTable(sources) {
  /** @type {Record<string, { status: number, title: string }>} */
  const problems = Object.assign({}, ...constantsNamed(sources, "PROBLEMS", "PROBLEM_TYPE_BASE"));
  requireDescribed("problem type", Object.keys(problems), PROBLEMS, DESCRIPTIONS);
  const rows = Object.entries(problems)
    .sort(([leftName, left], [rightName, right]) => left.status - right.status || (leftName < rightName ? -1 : 1))
    .map(([name, { status, title }]) => [code(name), status, title, ...(PROBLEMS[name] ?? [])]);
  return table(["Type", "Status", "Title", "Meaning", "What the client should do"], rows);
}

const INTRODUCTION = `Clients reach the protected service through the traffic regulator, by default at \`http://127.0.0.1:7400\`. It speaks HTTP/1.1 and 1.0, and HTTPS once it has a certificate. Requests on one connection are answered in order. Sizes, timeouts and rate limits are in [Configuration](configuration.md#limits).

\`\`\`sh
curl http://127.0.0.1:7400/v1/operations/transfer -H "authorization: Bearer $KEY" \\
     -H 'content-type: application/json' -H 'idempotency-key: rent-11' -d '{"from":1,"to":2,"amount":250}'
\`\`\``;

const REQUEST_STATES = `\`GET /v1/requests/{id}\` returns \`requestId\`, \`operation\` and \`state\`:

${table(
  ["State", "Meaning"],
  [
    ["`pending`", "Admitted and not finished yet."],
    ["`verified`", "Finished. `status` and `body` are the reply, which may be a refusal."],
    [
      "`held`",
      "Quarantined and waiting for a reviewer until `heldUntil` (milliseconds since 1970); the call itself was answered with 202. It runs if it is released before then.",
    ],
    [
      "`rejected`",
      "Closed without taking effect. If a reviewer [runs it later](../security/quarantine.md#running-a-rejected-request), the state is that of the run, whose ID is in `runId`. A retry with the same key then gets the run's response.",
    ],
  ],
)}`;

const RETRIES = `Retry when there is no response, or the status is 408, 429, 502, 503 or 504. **Always retry with the same \`Idempotency-Key\` and the same input**: the request then takes effect at most once, and a finished request returns its stored reply. Honour \`Retry-After\`, and use exponential backoff with jitter. \`redoubt/client\` retries in this way.`;

const ERRORS = `Errors are problem documents (RFC 9457) with the content type \`application/problem+json\`. Match on \`type\`, which is stable; the wording of \`title\` and \`detail\` may change.

${table(
  ["Field", "Meaning"],
  [
    ["`type`", "`https://redoubt.dev/problems/` followed by a name from the table below."],
    ["`title`, `status`", "A summary, and the HTTP status."],
    ["`detail`", "Optional. An explanation of this occurrence."],
    ["`errors`", "Optional. A list of `field`, `expected` and `got`, one entry per invalid field."],
    ["`requestId`", "Optional. The ID of the request."],
  ],
)}

An application's own refusals, such as insufficient funds, have the type \`urn:redoubt:APPLICATION:REFUSAL\` and the status that its contract declares. They are final replies: a retry with the same key returns the same refusal. On its own routes, a contract can also change the status and body of the errors below ([Routes](../develop/routes.md)).`;

/** @param {Source[]} files */
export function httpPage(files) {
  const sources = productSources(files);
  /** @type {string[]} */
  const read = constantsNamed(sources, "NAMES", "Idempotency-Key").flatMap(Object.values);
  const exposed = constantsNamed(sources, "EXPOSED", "access-control-expose-headers").join();
  return page([
    "# HTTP API reference",
    GENERATED_NOTE,
    INTRODUCTION,
    "## Routes",
    routesTable(sources),
    "Every `GET` route also answers `HEAD`. An application can add REST routes of its own ([Routes](../develop/routes.md)).",
    REQUEST_STATES,
    "## Request headers",
    headersTable("request header", read, REQUEST_HEADERS),
    "`Connection` has its usual meaning. Other headers are ignored.",
    "## Response headers",
    headersTable("response header", exposed.replace(/^.*: /, "").trim().split(", "), RESPONSE_HEADERS),
    "## Retries",
    RETRIES,
    "## Errors",
    ERRORS,
    problemsTable(sources),
  ]);
}
