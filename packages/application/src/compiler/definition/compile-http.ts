/** Checks the HTTP side of a contract when it is bundled: routes, refusal bodies, `publicUrl()`, `cors` and `errors`. */
import type { ContractDefinition } from "../../authoring/define-contract.ts";
import type { ContractJson, JsonSchema, OperationContract } from "../../model/contract/contract-json.ts";
import {
  type CorsContract,
  csvFields,
  type ErrorContract,
  type ErrorsContract,
  isPublicUrlSchema,
  isQuerySchema,
  type OperationRoute,
  parameterOf,
  pathShape,
  type RouteCsv,
  routeFields,
} from "../../model/contract/http-contract.ts";
import { fieldSchemas, isScalarSchema, requires, typesOf } from "../../model/contract/json-schema.ts";
import type { Report } from "../../model/contract/problems.ts";
import { mapSchemas } from "../../model/schemas/schema-walk.ts";

/** Paths reserved by the client API. */
const OWN_PATHS = /^\/(healthz|readyz|v1\/openapi\.json|v1\/(operations|requests)(\/.*)?)$/;
const LITERAL_SEGMENT = /^(?!\.\.?$)[A-Za-z0-9._~:@-]*$/;
/** Path of a route. @limit Contracts and queries */
const PATH_LENGTH_MAX = 256;
/** Custom body of a refusal or an error, as JSON. @limit Contracts and queries */
const BODY_LENGTH_MAX = 4_096;
/** CORS origins. @limit Contracts and queries */
const ORIGINS_MAX = 100;
/** As browsers send it: lower case, no path, no default port. */
const ORIGIN = /^[a-z][a-z0-9+.-]*:\/\/(\[[0-9a-f:.]+\]|[a-z0-9._-]+)(:\d{1,5})?$/;
const DEFAULT_PORT = /^(http:.*:80|https:.*:443)$/;

/** Reports every problem, and returns the members that the contract's JSON gets. */
export function compileHttp(
  { cors, errors }: ContractDefinition,
  operations: Readonly<Record<string, OperationContract>>,
  reportIn: (where: string) => Report,
): Pick<ContractJson, "cors" | "errors"> {
  const taken = new Map<string, string>();
  for (const operation of Object.values(operations)) {
    const { name, route } = operation;
    const report = reportIn(`operation ${name}`);
    checkPublicUrl(operation, report);
    for (const [refusal, { body }] of Object.entries(operation.refusals))
      checkBody(body, (message) => report("refusals", `"${refusal}": ${message}`));
    if (!route) continue;
    checkRoute(operation, route, (message) => report("route", message));
    const key = `${route.method} ${pathShape(route.path)}`;
    const other = taken.get(key);
    if (other !== undefined) report("route", `${route.path} is already the path of operation ${other}`);
    taken.set(key, name);
  }
  const report = reportIn("contract");
  if (cors) checkCors(cors, (message) => report("cors", message));
  if (errors) checkErrors(errors, (message) => report("errors", message));
  return { ...(cors && { cors }), ...(errors && { errors }) };
}

function checkRoute(operation: OperationContract, route: OperationRoute, report: (message: string) => void): void {
  const { path, status } = route;
  const isSegment = (segment: string): boolean => LITERAL_SEGMENT.test(segment) || parameterOf(segment) !== undefined;
  if (!path.startsWith("/") || path.length > PATH_LENGTH_MAX || !path.split("/").every(isSegment))
    report(
      `"${path}" must be a path such as /articles/{slug} of at most ${PATH_LENGTH_MAX} characters; each segment is one {field}, or letters, digits and . _ ~ : @ -`,
    );
  const colonParameter = /\/:(\w+)/.exec(path)?.[1];
  if (colonParameter !== undefined) report(`write the parameter :${colonParameter} as {${colonParameter}}`);
  if (OWN_PATHS.test(path)) report(`${path} is reserved; choose another path`);
  if (status === 202 && operation.onQuarantine === "hold")
    report('status 202 is reserved for held requests when onQuarantine is "hold"; choose another status');
  if (route.csv) checkCsv(operation, route.csv, (message) => report(`csv: ${message}`));
  // An input that did not compile has been reported already.
  if (operation.input.type === "object") checkFields(operation.input, route, report);
}

function checkCsv(operation: OperationContract, csv: RouteCsv, report: (message: string) => void): void {
  const { rows, columns, next, filename } = csv;
  if (!operation.readOnly || operation.account) report("the operation must be read-only, and not a login");
  if (operation.route?.status === 204) report("status 204 has no body");
  const fields = csvFields(csv, operation.output);
  if (fields.length === 0)
    report(
      rows === undefined
        ? 'the output must be an array of objects, or "rows" must name the field that is one'
        : `rows: "${rows}" must be a field of the output that is an array of objects`,
    );
  else for (const name of columns ?? []) if (!fields.includes(name)) report(`columns: a row has no field "${name}"`);
  if (columns?.length === 0) report("columns must name at least one field");
  if (next !== undefined && !typesOf(fieldSchemas(operation.output).get(next) ?? {}).has("string"))
    report(`next: "${next}" must be a field of the output that is a string or null`);
  if (filename !== undefined && !/^\w[\w .-]{0,99}$/.test(filename))
    report("filename must be 1 to 100 letters, digits, spaces and . _ -");
}

function checkFields(input: JsonSchema, route: OperationRoute, report: (message: string) => void): void {
  const schemas = fieldSchemas(input);
  const { path, query, body } = routeFields(route, input);
  const seen = new Set<string>();
  const named = (name: string, place: string): JsonSchema | undefined => {
    const schema = schemas.get(name);
    if (!schema) report(`${place}: there is no field "${name}" in the input`);
    else if (isPublicUrlSchema(schema)) report(`${place}: "${name}" is a publicUrl(), which no client can set`);
    else if (seen.has(name)) report(`${place}: "${name}" is used twice`);
    seen.add(name);
    return schema;
  };
  for (const name of path) {
    const schema = named(name, "path");
    if (schema && !isScalarSchema(schema)) report(`path: "${name}" must be a string, a number or a boolean`);
  }
  for (const name of query) {
    const schema = named(name, "query");
    if (schema && !isQuerySchema(schema))
      report(`query: "${name}" must be a string, a number, a boolean or an array of those`);
  }
  if (route.body !== undefined) named(route.body, "body");
  if (route.method === "GET" && route.body !== undefined) report("body: a GET request has no body");
  if (route.method !== "GET" && route.body === undefined) return;
  for (const name of body)
    if (name !== route.body && requires(input, name))
      report(`no request can set the required field "${name}": it is not in the path, the query string or the body`);
}

function checkPublicUrl({ input, output }: OperationContract, report: Report): void {
  const hasInside = (schema: JsonSchema): boolean => {
    let found = false;
    mapSchemas(schema, (inner) => {
      found ||= isPublicUrlSchema(inner) || hasInside(inner);
      return inner;
    });
    return found;
  };
  if ([...fieldSchemas(input).values()].some(hasInside))
    report("input", "publicUrl() must be a field of the input itself, not nested or wrapped");
  if (hasInside(output)) report("output", "publicUrl() is for inputs; use z.string() in a reply");
}

function checkBody(body: unknown, report: (message: string) => void): void {
  if (body === undefined) return;
  try {
    const text = JSON.stringify(body) as string | undefined;
    if (text === undefined) report("body must be a JSON value");
    else if (text.length > BODY_LENGTH_MAX) report(`body must have at most ${BODY_LENGTH_MAX} characters as JSON`);
  } catch {
    report("body must be a JSON value");
  }
}

function checkCors({ origins, credentials }: CorsContract, report: (message: string) => void): void {
  if (origins.length === 0 || origins.length > ORIGINS_MAX) report(`origins must have 1 to ${ORIGINS_MAX} entries`);
  if (origins.includes("*") && origins.length > 1) report('"*" allows every origin and must stand alone');
  if (origins.includes("*") && credentials) report('browsers refuse credentials with "*"; list the origins');
  for (const origin of origins)
    if (origin !== "*" && (!ORIGIN.test(origin) || DEFAULT_PORT.test(origin)))
      report(
        `"${origin}" must be "*" or an origin such as https://app.example.com, in lower case, without a path or a default port`,
      );
}

function checkErrors(errors: ErrorsContract, report: (message: string) => void): void {
  for (const [kind, error] of Object.entries(errors) as [string, ErrorContract | undefined][]) {
    const status = error?.status;
    if (status !== undefined && (!Number.isInteger(status) || status < 400 || status > 499))
      report(`${kind}: status must be 400 to 499`);
    checkBody(error?.body, (message) => report(`${kind}: ${message}`));
  }
}
