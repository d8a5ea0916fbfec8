/**
 * The first line of a request (RFC 9112 §3). `node:http` accepts repeated blanks and fragments in it, and cannot go on after an
 * unknown method or HTTP/1.2, so it is checked here first. Pure.
 */
import { type HttpProblem, malformed, shown } from "./http-problems.ts";

export interface RequestLine {
  readonly method: string;
  /** Path and query, percent-encoded as received; `*` for a server-wide request. */
  readonly target: string;
  readonly isHttp10: boolean;
}

const LINE = /^([!#$%&'*+.^_`|~0-9A-Za-z-]+) ([^ \t]+) HTTP\/(\d)\.(\d)\r$/;
const VISIBLE = /^[\x21-\x7e]+$/;
/** The absolute form, used with proxies. Its host is ignored (RFC 9112 §3.2.2). */
const ABSOLUTE = /^https?:\/\/[^/?#]+/i;

/** @param text without its line feed */
export function readRequestLine(text: string): RequestLine | HttpProblem {
  const field = "request line";
  const match = LINE.exec(text);
  if (!match) return malformed(field, "<method> <path> HTTP/1.1 and CR LF", shown(text.trimEnd()));
  const [, method, target, major, minor] = match as unknown as [string, string, string, string, string];
  if (major !== "1")
    return { name: "version-not-supported", field, expected: "HTTP/1.1", got: `HTTP/${major}.${minor}` };
  const path = readTarget(method, target);
  return path === undefined
    ? malformed(field, "a path or an http URL", shown(target))
    : { method, target: path, isHttp10: minor === "0" };
}

function readTarget(method: string, target: string): string | undefined {
  if (!VISIBLE.test(target) || target.includes("#")) return undefined;
  if (target.startsWith("/")) return target;
  if (target === "*") return method === "OPTIONS" ? target : undefined;
  // The authority form; the request is rejected later because of its method.
  if (method === "CONNECT") return target;
  const authority = ABSOLUTE.exec(target)?.[0];
  if (authority === undefined) return undefined;
  const path = target.slice(authority.length);
  return path.startsWith("/") ? path : `/${path}`;
}

/** The recognised methods, whether allowed or not (RFC 9110 §9, RFC 5789). */
export const METHODS: ReadonlySet<string> = new Set([
  "GET",
  "HEAD",
  "POST",
  "PUT",
  "DELETE",
  "OPTIONS",
  "TRACE",
  "PATCH",
]);

/** Whether a partial line could still become a request line with a known method. */
export function couldBeRequestLine(beginning: string): boolean {
  const [method = "", ...rest] = beginning.split(" ", 2);
  return rest.length > 0 ? METHODS.has(method) : [...METHODS].some((known) => known.startsWith(method));
}
