/** Builds the path, headers and body of a call's request from one payload. */
import { fail, ok, type Result } from "@redoubt/shared";
import type { CallContract, CallOptions } from "../../model/contract/effect-contract.ts";
import type { JsonObject } from "../../model/values/json-values.ts";

export const KEY = "$key";
export const PARAMETER = /\{([^{}]+)\}/g;
const PLACEHOLDER = /^\{([\w$.-]+)\}$/;

/** Some servers decode a slash, or cut off what follows a semicolon, before they resolve dots. */
export const DOT_SEGMENT = /(^|[/\\])\.\.?($|[/\\;])/;

/** In lower case; null if the provider has no idempotency keys. */
export const keyHeaderOf = ({ idempotencyHeader = "Idempotency-Key" }: CallOptions): string | null =>
  idempotencyHeader?.toLowerCase() ?? null;

/** Whether the contract says that the provider recognises a repeat by its key. Sending a key does not prove that. */
export const isRepeatable = ({ idempotencyHeader, keyLifetimeSeconds }: CallOptions): boolean =>
  idempotencyHeader === undefined ? keyLifetimeSeconds !== undefined : idempotencyHeader !== null;

export const parametersOf = (path: string): string[] => [...path.matchAll(PARAMETER)].map(([, name = ""]) => name);

/** A placeholder without a value is left out. */
export function filled(template: unknown, lookUp: (name: string) => unknown): unknown {
  const [, name] = (typeof template === "string" && PLACEHOLDER.exec(template)) || [];
  if (name !== undefined) return lookUp(name);
  if (typeof template !== "object" || template === null) return template;
  const entries = Object.entries(template)
    .map(([key, inner]) => [key, filled(inner, lookUp)] as const)
    .filter(([, value]) => value !== undefined);
  return Array.isArray(template) ? entries.map(([, value]) => value) : Object.fromEntries(entries);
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
  const fields = Object(payload) as JsonObject;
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
