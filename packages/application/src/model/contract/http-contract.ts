/**
 * The HTTP side of a contract: routes, CORS and the shape of errors. Only the traffic regulator's HTTP layer reads it; inside the
 * protocol a success is always 200 and a refusal always its problem document.
 */
import { z } from "zod";
import type { JsonSchema, OperationContract } from "./contract-json.ts";
import { alternativesOf, fieldNamesOf, fieldSchemas, isScalarSchema, itemsOf } from "./json-schema.ts";

export const ROUTE_METHODS = ["GET", "POST", "PUT", "PATCH", "DELETE"] as const;
export type RouteMethod = (typeof ROUTE_METHODS)[number];

/** Route of an operation besides `POST /v1/operations/{name}`. */
export interface OperationRoute {
  readonly method: RouteMethod;
  /** A segment in braces is a field of the input: `/articles/{slug}/comments`. */
  readonly path: string;
  /** Status of a success; default 200. 204 sends no body. */
  readonly status?: 200 | 201 | 202 | 204;
  /** Input fields that come from the query string. Default: for GET and DELETE all that can, otherwise none. */
  readonly query?: readonly string[];
  /** The input field that receives the whole body, for bodies that are not objects. */
  readonly body?: string;
  /** Makes it the endpoint of a provider's webhooks. */
  readonly verify?: RouteVerification;
  /** Sends a success as CSV instead of JSON. Only for read-only operations. */
  readonly csv?: RouteCsv;
}

export interface RouteCsv {
  /** The field of the reply that is the array of rows. Default: the reply itself. */
  readonly rows?: string;
  /** Default: all fields of a row, in the order of its schema. */
  readonly columns?: readonly string[];
  /** The field of the reply that holds the next page's cursor, which is sent in the header `Redoubt-Next`. */
  readonly next?: string;
  /** Makes browsers save the file under this name. */
  readonly filename?: string;
  /** Starts with a byte-order mark, without which Excel misreads UTF-8. */
  readonly bom?: boolean;
}

export const WEBHOOK_SCHEMES = ["standard-webhooks", "stripe", "github"] as const;
export type WebhookScheme = (typeof WEBHOOK_SCHEMES)[number];

/** The regulator checks the signature and stores the event. The operation then runs once, like a scheduled one. */
export interface RouteVerification {
  readonly scheme: WebhookScheme;
  /** The name under which the operator sets the signing secret. */
  readonly secret: string;
  /** How far the signed timestamp may be from the regulator's clock. Default 300. */
  readonly toleranceSeconds?: number;
  /**
   * Only for `github`, which signs no ID. With `delivery`, the default, events differ by `X-GitHub-Delivery`. With `body`, a
   * captured request cannot be replayed under another ID, but an event with the body of an earlier one is dropped.
   */
  readonly identifyBy?: "body" | "delivery";
}

export interface CorsContract {
  /** `https://app.example.com`, or `*` alone for every origin. */
  readonly origins: readonly string[];
  /** Allows requests made with `credentials: "include"`; needs explicit origins. */
  readonly credentials?: boolean;
}

/** In the strings of `body`, `{title}`, `{detail}`, `{status}`, `{constraint}`, `{constraintKind}` and `{objectType}` are replaced. */
export interface ErrorContract {
  readonly status?: number;
  readonly body?: unknown;
}

/** How the regulator's own errors look on the contract's routes. */
export interface ErrorsContract {
  readonly invalidInput?: ErrorContract;
  readonly unauthenticated?: ErrorContract;
  readonly forbidden?: ErrorContract;
  /** A path that no route matches. */
  readonly notFound?: ErrorContract;
  /** Every error without an entry of its own; it keeps its status. */
  readonly other?: Pick<ErrorContract, "body">;
}

const ERROR_KINDS: Readonly<Record<number, Exclude<keyof ErrorsContract, "other">>> = {
  400: "invalidInput",
  401: "unauthenticated",
  403: "forbidden",
  404: "notFound",
};

/** Status and body template on a route for an error of the regulator with this status. No body: the problem document. */
export function errorShape(errors: ErrorsContract | undefined, status: number): { status: number; body: unknown } {
  const kind = ERROR_KINDS[status];
  const declared = kind && errors?.[kind];
  return { status: declared?.status ?? status, body: declared?.body ?? errors?.other?.body };
}

/** Public URL of the service. @limit Sizes */
export const PUBLIC_URL_LENGTH_MAX = 2_048;
const PUBLIC_URL_KEYWORD = "x-redoubt-public-url";

/**
 * An input field that the traffic regulator always fills with the service's public URL, which has no trailing slash. The default
 * applies in the test kit, where there is no regulator.
 */
export const publicUrl = (): z.ZodDefault<z.ZodString> =>
  z
    .string()
    .max(PUBLIC_URL_LENGTH_MAX)
    .default("http://localhost")
    .meta({ [PUBLIC_URL_KEYWORD]: true });

export const isPublicUrlSchema = (schema: JsonSchema): boolean => schema[PUBLIC_URL_KEYWORD] === true;

export const publicUrlFields = (input: JsonSchema): string[] =>
  [...fieldSchemas(input)].filter(([, schema]) => isPublicUrlSchema(schema)).map(([name]) => name);

/** The field that a segment of a route's path names; undefined for a literal segment. */
export const parameterOf = (segment: string): string | undefined => /^\{([A-Za-z_]\w{0,63})\}$/.exec(segment)?.[1];

/** A route's path without the names of its parameters: two paths with the same shape match the same requests. */
export const pathShape = (path: string): string =>
  path.includes("{") ? path.replace(/\{[^}]*\}/g, "{}").replace(/\/$/, "") : path;

/** The fields of the rows that a route sends as CSV; empty if `rows` names no array of objects. */
export function csvFields({ rows }: RouteCsv, output: JsonSchema): string[] {
  const array = rows === undefined ? output : fieldSchemas(output).get(rows);
  return fieldNamesOf((array && itemsOf(array)) ?? {});
}

/** Undefined unless its route answers with CSV. */
export const csvColumnsOf = ({ route, output }: OperationContract): readonly string[] | undefined =>
  route?.csv && (route.csv.columns ?? csvFields(route.csv, output));

/** Scalars and arrays of scalars can be written in a query string. */
export const isQuerySchema = (schema: JsonSchema): boolean =>
  alternativesOf(schema).every((each) => isScalarSchema(itemsOf(each) ?? each));

/** Where each field of an input comes from on a route. Fields filled with the public URL are in none of the lists. */
export interface RouteFields {
  readonly path: readonly string[];
  readonly query: readonly string[];
  readonly body: readonly string[];
  /** False for GET, and when the path gives every field: a body that is sent is ignored. */
  readonly readsBody: boolean;
}

export function routeFields(route: OperationRoute, input: OperationContract["input"]): RouteFields {
  const path = route.path.split("/").flatMap((segment) => parameterOf(segment) ?? []);
  const rest = [...fieldSchemas(input)].filter(([name, schema]) => !path.includes(name) && !isPublicUrlSchema(schema));
  const prefersQuery = route.method === "GET" || route.method === "DELETE";
  const query =
    route.query ??
    rest.filter(([name, schema]) => prefersQuery && name !== route.body && isQuerySchema(schema)).map(([name]) => name);
  const body = rest.map(([name]) => name).filter((name) => !query.includes(name));
  const takesAnyField = typeof input.additionalProperties === "object";
  return { path, query, body, readsBody: route.method !== "GET" && (rest.length > 0 || takesAnyField) };
}
