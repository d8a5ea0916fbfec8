/** Headers that change what a request means and that no operation can honour. Ignoring one would do something else than was asked. Pure. */
import type { HttpProblem } from "../../adapters/http/http-problems.ts";
import type { RequestFields } from "../../adapters/http/request-fields.ts";

export function unsupportedHeader(method: string, fields: RequestFields): HttpProblem | undefined {
  const { methodOverride, ifMatch, ifNoneMatch, ifUnmodifiedSince, contentRange } = fields;
  if (methodOverride !== undefined && methodOverride.toUpperCase() !== method)
    return {
      name: "malformed-request",
      field: "X-HTTP-Method-Override",
      expected: "no override; send the method itself",
    };
  const isRead = method === "GET" || method === "HEAD";
  // No reply has an entity tag, so none matches (RFC 9110 §13.1.1). Only an operation knows whether its target exists.
  if (ifMatch !== undefined && !(isRead && ifMatch === "*")) return precondition("If-Match");
  if (isRead) return undefined;
  if (ifNoneMatch === "*") return precondition("If-None-Match");
  if (ifUnmodifiedSince !== undefined) return precondition("If-Unmodified-Since");
  // RFC 9110 §14.5.
  if (contentRange !== undefined)
    return { name: "malformed-request", field: "Content-Range", expected: "the whole body" };
  return undefined;
}

const precondition = (field: string): HttpProblem => ({
  name: "precondition-failed",
  field,
  expected: "no precondition, because this service cannot evaluate one",
});
