/**
 * Derives a request's framing from its complete header: the target host, the body length, and what follows the message.
 * Pure.
 */
import type { HttpProblem } from "./http-problems.ts";
import type { RequestFields } from "./request-fields.ts";
import type { RequestLine } from "./request-line.ts";

/** The body length in bytes, or "chunked". */
export type Framing = number | "chunked";

const HOST = /^(?:\[[0-9A-Fa-f:.]+\]|[A-Za-z0-9._~!$&'()*+,;=%-]*)(?::\d*)?$/;
const DIGITS = /^\d+$/;
const SHOWN_MAX = 60;

const shown = (text: string): string => JSON.stringify(text.slice(0, SHOWN_MAX));
const malformed = (field: string, expected: string, got: string): HttpProblem => ({
  name: "malformed-request",
  field,
  expected,
  got,
});

export function readFraming(line: RequestLine, fields: RequestFields): Framing | HttpProblem {
  const { host, contentLength, transferEncoding, expect } = fields;
  if (host === undefined) {
    if (!line.isHttp10) return malformed("Host", "the name of this server", "nothing");
  } else if (!HOST.test(host)) return malformed("Host", "a host name or address, with an optional port", shown(host));
  if (expect !== undefined && !line.isHttp10 && membersOf(expect).some((member) => member !== "100-continue"))
    return { name: "expectation-failed", field: "Expect", expected: "100-continue or nothing", got: shown(expect) };
  if (transferEncoding !== undefined) return readCodings(line, transferEncoding, contentLength);
  if (contentLength === undefined) return 0;
  return DIGITS.test(contentLength)
    ? Number(contentLength)
    : malformed("Content-Length", "a number of bytes", shown(contentLength));
}

/** RFC 9112 §6.1 and §6.3: any message with an ambiguous length is rejected. */
function readCodings(
  line: RequestLine,
  transferEncoding: string,
  contentLength: string | undefined,
): Framing | HttpProblem {
  const field = "Transfer-Encoding";
  if (contentLength !== undefined)
    return malformed(field, "no such header together with Content-Length", shown(transferEncoding));
  if (line.isHttp10) return malformed(field, "no such header in HTTP/1.0", shown(transferEncoding));
  const codings = membersOf(transferEncoding);
  if (codings.indexOf("chunked") !== codings.length - 1 || codings.length === 0)
    return malformed(field, "chunked, once and at the end", shown(transferEncoding));
  if (codings.length > 1)
    return { name: "not-implemented", field, expected: "only chunked", got: shown(transferEncoding) };
  return "chunked";
}

/** Members of a list, in lower case. */
const membersOf = (list: string): string[] =>
  list
    .toLowerCase()
    .split(",")
    .map((member) => member.trim())
    .filter((member) => member !== "");

/** Whether the client wants to use the connection again (RFC 9112 §9.3). */
export function isKeptAlive({ isHttp10 }: RequestLine, { connection }: RequestFields): boolean {
  if (connection === undefined) return !isHttp10;
  const options = membersOf(connection);
  return !options.includes("close") && (!isHttp10 || options.includes("keep-alive"));
}

export const expectsContinue = ({ isHttp10 }: RequestLine, { expect }: RequestFields): boolean =>
  expect !== undefined && !isHttp10 && membersOf(expect).length > 0;
