/** Checks the path, headers and body that a contract gives to a call. */
import { DOT_SEGMENT, filled, KEY, keyHeaderOf, PARAMETER, parametersOf } from "../../engine/effects/call-request.ts";
import type { JsonSchema } from "../../model/contract/contract-json.ts";
import type { CallOptions } from "../../model/contract/effect-contract.ts";
import type { Report } from "../../model/contract/problems.ts";

export const CALL_OPTIONS = ["path", "body", "headers", "idempotencyHeader", "keyLifetimeSeconds"] as const;

const PATH = /^\/[\w.~:@,=+/-]*$/;

const HEADER_NAME = /^[A-Za-z][\w-]{0,63}$/;
const HEADER_VALUE = /^[\x20-\x7e]{1,1024}$/;
const RESERVED_HEADER =
  /^(authorization|connection|content-(encoding|length)|expect|host|keep-alive|proxy-.*|te|trailer|transfer-encoding|upgrade)$/i;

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
