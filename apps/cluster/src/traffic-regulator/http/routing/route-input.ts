/** Merges path, query string and body of a request into the one input of its operation. Pure. */

import type { FieldProblem } from "@redoubt/protocol";
import type { RequestFields } from "../../../adapters/http/request-fields.ts";
import { ParameterValues, type QueryString, splitQuery } from "../../../applications/routes/parameters.ts";
import { type OwnRoute, type RouteMatch, segmentsOf } from "../../../applications/routes/route-table.ts";
import type { InputFields } from "../../../applications/routes/unread-fields.ts";
import { invalidInput, mediaTypeProblem, type ParsedInput, parseBody } from "../request-input.ts";

/** As much of a form is searched as a query string can hold. */
const FORM_BYTES_MAX = 16 * 1024;

const isObject = (value: unknown): value is Readonly<Record<string, unknown>> =>
  typeof value === "object" && value !== null && !Array.isArray(value);

/** The path wins over the query string, and both win over the body. */
export function routeInput(
  { route, path, query }: Extract<RouteMatch, { kind: "own" }>,
  fields: RequestFields,
  body: Buffer,
): ParsedInput {
  const parameters = new ParameterValues();
  const unread = splitQuery(query);
  parameters.readQuery(route.query, unread);
  const segments = segmentsOf(path);
  route.segments.forEach((each, at) => {
    if (typeof each !== "string") parameters.readSegment(each, segments[at] ?? "");
  });
  if (parameters.problems.length > 0) return invalidInput(parameters.problems);
  const fromBody = bodyFields(route, fields, body);
  // The schema reports a body that is no object.
  if (!fromBody.ok || !isObject(fromBody.value)) return fromBody;
  const value = { ...fromBody.value, ...parameters.values };
  const problem =
    overrideIn(unread, route.methods) ??
    route.fields.problemIn("query string", unread.keys(), value) ??
    (route.readsBody ? undefined : route.fields.problemIn("body", namesIn(body), value)) ??
    route.fields.emptyFilterIn(parameters.empty) ??
    route.fields.unknownIn("query string", unread.keys()) ??
    (route.readsBody ? route.fields.unknownInBody(fromBody.value) : route.fields.unknownIn("body", namesIn(body)));
  if (problem) return invalidInput([problem]);
  // A query string has no way to write an empty array.
  for (const { name, isArray, isRequired } of route.query)
    if (isArray && isRequired && !Object.hasOwn(value, name)) value[name] = [];
  return { ok: true, value };
}

/** The input of `POST /v1/operations/{name}`. `known` is undefined for an operation that does not exist. */
export function operationInput(
  known: InputFields | undefined,
  query: string,
  fields: RequestFields,
  body: Buffer,
): ParsedInput {
  const parsed = mediaTypeProblem(fields) ?? parseBody(body);
  if (!parsed.ok || !isObject(parsed.value)) return parsed;
  const unread = splitQuery(query);
  const problem =
    overrideIn(unread, ["POST"]) ??
    known?.problemIn("query string", unread.keys(), parsed.value) ??
    known?.unknownIn("query string", unread.keys()) ??
    known?.unknownInBody(parsed.value);
  return problem ? invalidInput([problem]) : parsed;
}

/** `?_method=DELETE` asks for another route. */
const overrideIn = (query: QueryString, methods: readonly string[]): FieldProblem | undefined =>
  query.get("_method")?.some((method = "") => !methods.includes(method.toUpperCase()))
    ? { field: "_method", expected: "no override; send the method itself" }
    : undefined;

/** The field names in a body that is not read, whether it is JSON or a form. */
function namesIn(body: Buffer): Iterable<string> {
  if (body.length === 0) return [];
  const parsed = parseBody(body);
  if (parsed.ok) return isObject(parsed.value) ? Object.keys(parsed.value) : [];
  return splitQuery(body.toString("utf8", 0, FORM_BYTES_MAX)).keys();
}

function bodyFields({ readsBody, bodyField }: OwnRoute, fields: RequestFields, body: Buffer): ParsedInput {
  if (!readsBody || body.length === 0) return { ok: true, value: {} };
  const parsed = mediaTypeProblem(fields) ?? parseBody(body);
  return parsed.ok && bodyField !== undefined ? { ok: true, value: { [bodyField]: parsed.value } } : parsed;
}

/** Whatever a client sent in these fields is replaced. */
export function withPublicUrl(input: unknown, names: readonly string[] | undefined, url: string): unknown {
  if (names === undefined || !isObject(input)) return input;
  return { ...input, ...Object.fromEntries(names.map((name) => [name, url])) };
}
