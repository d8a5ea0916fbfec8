/** Names the field and the cause when a request's header or framing is refused, by `node:http` or in addition to it. Pure. */
import { type HttpProblem, malformed, shown } from "./http-problems.ts";
import type { RequestFields } from "./request-fields.ts";
import type { RequestLine } from "./request-line.ts";

const HOST = /^(?:\[[0-9A-Fa-f:.]+\]|[A-Za-z0-9._~!$&'()*+,;=%-]*)(?::\d*)?$/;

/** What `node:http` accepts, but a proxy in front of it could understand differently (RFC 9112 §3.2 and §6.1). */
export function headerProblem({ isHttp10 }: RequestLine, fields: RequestFields): HttpProblem | undefined {
  const { host, transferEncoding, expect } = fields;
  if (host === undefined && !isHttp10) return malformed("Host", "the name of this server", "nothing");
  if (host && !HOST.test(host)) return malformed("Host", "a host name or address, with an optional port", shown(host));
  if (expect && !isHttp10 && expect.toLowerCase() !== "100-continue")
    return { name: "expectation-failed", field: "Expect", expected: "100-continue or nothing", got: shown(expect) };
  if (transferEncoding === undefined) return undefined;
  const [field, got] = ["Transfer-Encoding", shown(transferEncoding)];
  if (isHttp10) return malformed(field, "no such header in HTTP/1.0", got);
  if (transferEncoding.toLowerCase() === "chunked") return undefined;
  return /,\s*chunked$/i.test(transferEncoding)
    ? { name: "not-implemented", field, expected: "only chunked", got }
    : malformed(field, "chunked, once and at the end", got);
}

/** The error of a `clientError` event. */
export interface ParseError extends Error {
  readonly code?: string;
  readonly reason?: string;
  readonly bytesParsed?: number;
  readonly rawPacket?: Buffer;
}

/** @param part where the parser was */
export function parseProblem({ code, reason = "", rawPacket, bytesParsed = 0 }: ParseError, part: string): HttpProblem {
  if (/Transfer-Encoding/.test(reason))
    return malformed("Transfer-Encoding", "chunked, once, at the end and without Content-Length", shown(reason));
  if (/Content-Length/.test(reason)) return malformed("Content-Length", "one number of bytes", shown(reason));
  if (code === "HPE_LF_EXPECTED" || code === "HPE_CR_EXPECTED")
    return malformed(part, "lines that end with CR LF", "an incomplete line ending");
  const expected = part === "header" ? "<name>: <value>" : "a hexadecimal size, and that many bytes";
  const byte = code === "HPE_INVALID_HEADER_TOKEN" ? rawPacket?.[bytesParsed] : undefined;
  return malformed(part, expected, byte === undefined ? shown(reason) : `the byte ${byte}`);
}
