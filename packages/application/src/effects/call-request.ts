/** The path, headers and body of a call's request: their checks in a contract, and their values for one payload. */
import { fail, ok, type Result } from "@redoubt/shared";
import type { JsonSchema } from "../contract/contract-json.ts";
import type { CallContract, CallOptions } from "./effect-contract.ts";

type Report = (field: string, message: string) => void;
type Fields = Readonly<Record<string, unknown>>;

export const CALL_OPTIONS = ["path", "body", "headers", "idempotencyHeader", "keyLifetimeSeconds"] as const;

const KEY = "$key";
const PARAMETER = /\{([^{}]+)\}/g;
const PLACEHOLDER = /^\{([\w$.-]+)\}$/;
const PATH = /^\/[\w.~:@,=+/-]*$/;
/** Some servers decode a slash, or cut off what follows a semicolon, before they resolve dots. */
const DOT_SEGMENT = /(^|[/\\])\.\.?($|[/\\;])/;
const HEADER_NAME = /^[A-Za-z][\w-]{0,63}$/;
const HEADER_VALUE = /^[\x20-\x7e]{1,1024}$/;
const RESERVED_HEADER =
  /^(authorization|connection|content-(encoding|length)|expect|host|keep-alive|proxy-.*|te|trailer|transfer-encoding|upgrade)$/i;

/** In lower case; null if the provider has no idempotency keys. */
export const keyHeaderOf = ({ idempotencyHeader = "Idempotency-Key" }: CallOptions): string | null =>
  idempotencyHeader?.toLowerCase() ?? null;

/** Whether the contract says that the provider recognises a repeat by its key. Sending a key does not prove that. */
export const isRepeatable = ({ idempotencyHeader, keyLifetimeSeconds }: CallOptions): boolean =>
  idempotencyHeader === undefined ? keyLifetimeSeconds !== undefined : idempotencyHeader !== null;

const parametersOf = (path: string): string[] => [...path.matchAll(PARAMETER)].map(([, name = ""]) => name);

/** A placeholder without a value is left out. */
function filled(template: unknown, lookUp: (name: string) => unknown): unknown {
  const [, name] = (typeof template === "string" && PLACEHOLDER.exec(template)) || [];
  if (name !== undefined) return lookUp(name);
  if (typeof template !== "object" || template === null) return template;
  const entries = Object.entries(template)
    .map(([key, inner]) => [key, filled(inner, lookUp)] as const)
    .filter(([, value]) => value !== undefined);
  return Array.isArray(template) ? entries.map(([, value]) => value) : Object.fromEntries(entries);
}

/** Returns the options that the call gives. */
export function compileRequest(call: CallOptions, payload: JsonSchema, report: Report): CallOptions {
  const { path = "/", body } = call;
  const fields = (payload.properties ?? {}) as Readonly<Record<string, JsonSchema>>;
  const required = (payload.required ?? []) as readonly string[];
  if (!PATH.test(path.replace(PARAMETER, "x")) || DOT_SEGMENT.test(path))
    report("path", "must be like /orders/{order}/capture, without a query or dot segments");
  for (const name of parametersOf(path))
    if (!required.includes(name) || !["string", "integer"].includes(String(fields[name]?.type)))
      report("path", `{${name}} must be a required string or integer field of the payload`);
  filled(body, (name) => {
    if (name !== KEY && !Object.hasOwn(fields, name))
      report("body", `{${name}} is not a top-level field of the payload`);
  });
  checkHeaders(call, report);
  return Object.fromEntries(CALL_OPTIONS.flatMap((name) => (call[name] === undefined ? [] : [[name, call[name]]])));
}

function checkHeaders(call: CallOptions, report: Report): void {
  const used = new Set<string>();
  const use = (field: string, name: string): void => {
    if (!HEADER_NAME.test(name)) report(field, `"${name}" is not a header name`);
    else if (RESERVED_HEADER.test(name)) report(field, `${name} is set by Redoubt or by the operator`);
    else if (used.has(name.toLowerCase())) report(field, `${name} is already a header of this call`);
    used.add(name.toLowerCase());
  };
  const keyHeader = keyHeaderOf(call);
  if (keyHeader !== null) use("idempotencyHeader", keyHeader);
  for (const [name, value] of Object.entries(call.headers ?? {})) {
    use("headers", name);
    if (!HEADER_VALUE.test(value)) report("headers", `${name}: must be one line of 1 to 1024 ASCII characters`);
  }
}

export interface CallRequest {
  /** Below the operator's URL; empty for that URL itself. */
  readonly path: string;
  readonly headers: Readonly<Record<string, string>>;
  /** Not yet encoded. */
  readonly body: unknown;
}

/** Fails if a value of the payload would lead to another path than the declared one. */
export function callRequest(call: CallContract, key: string, payload: unknown): Result<CallRequest, string> {
  const { path = "" } = call;
  const fields = Object(payload) as Fields;
  const field = (name: string): unknown => (Object.hasOwn(fields, name) ? fields[name] : undefined);
  const text = (name: string): string => String(field(name) ?? "");
  const parameters = parametersOf(path);
  const unfit = parameters.find((name) => /^$|\p{Surrogate}/u.test(text(name)) || DOT_SEGMENT.test(text(name)));
  if (unfit !== undefined) return fail(`The path parameter ${unfit} is empty, malformed, or has a segment . or ..`);
  const rest = Object.entries(fields).filter(([name]) => !parameters.includes(name));
  const plain = parameters.length === 0 ? payload : Object.fromEntries(rest);
  const keyHeader = keyHeaderOf(call);
  return ok({
    path: path.replace(PARAMETER, (_, name: string) => encodeURIComponent(text(name))),
    headers: { ...call.headers, ...(keyHeader !== null && { [keyHeader]: key }) },
    body: call.body ? filled(call.body, (name) => (name === KEY ? key : field(name))) : plain,
  });
}
