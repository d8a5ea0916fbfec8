/** Merges path, query string and body of a request into the one input of its operation. Pure. */

import type { RequestFields } from "../../../adapters/http/request-fields.ts";
import { ParameterValues } from "../../../applications/routes/parameters.ts";
import { type OwnRoute, type RouteMatch, segmentsOf } from "../../../applications/routes/route-table.ts";
import { invalidInput, mediaTypeProblem, type ParsedInput, parseBody } from "../request-input.ts";

const isObject = (value: unknown): value is Readonly<Record<string, unknown>> =>
  typeof value === "object" && value !== null && !Array.isArray(value);

/** The path wins over the query string, and both win over the body. */
export function routeInput(
  { route, path, query }: Extract<RouteMatch, { kind: "own" }>,
  fields: RequestFields,
  body: Buffer,
): ParsedInput {
  const parameters = new ParameterValues();
  parameters.readQuery(route.query, query);
  const segments = segmentsOf(path);
  route.segments.forEach((each, at) => {
    if (typeof each !== "string") parameters.readSegment(each, segments[at] ?? "");
  });
  if (parameters.problems.length > 0) return invalidInput(parameters.problems);
  const fromBody = bodyFields(route, fields, body);
  // The schema reports a body that is no object.
  if (!fromBody.ok || !isObject(fromBody.value)) return fromBody;
  const value = { ...fromBody.value, ...parameters.values };
  // A query string has no way to write an empty array.
  for (const { name, isArray, isRequired } of route.query)
    if (isArray && isRequired && !Object.hasOwn(value, name)) value[name] = [];
  return { ok: true, value };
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
