/**
 * Finds the client in the `X-Forwarded-For` and `Forwarded` (RFC 7239) headers of a trusted proxy. The client is the last hop that
 * is not a trusted proxy; anything before it may have been made up. The client API and the console both use this.
 */
import { parseIpAddress } from "./ip-address.ts";

export interface ForwardingHeaders {
  readonly forwardedFor?: string | undefined;
  readonly forwarded?: string | undefined;
}

export type ForwardedClient =
  /** Without an address if the headers name nobody. It is a trusted proxy's if the chain ends or is hidden there. */
  | { readonly ok: true; readonly address: string | undefined }
  | { readonly ok: false; readonly field: string; readonly expected: string; readonly got: string };

const HOPS_MAX = 16;
const SHOWN_LENGTH_MAX = 80;
/** How proxies state that they do not know the client or will not name it: RFC 7239 §6, and nginx for a Unix socket. */
const HIDDEN = /^(?:(?:unknown|_[\w.-]+)(?::[\w.-]+)?|unix:.*)$/i;
const NOBODY: ForwardedClient = { ok: true, address: undefined };

/** A proxy that writes only one of the two headers passes on the client's other one, so they must not name different clients. */
export function findForwardedClient(
  { forwardedFor, forwarded }: ForwardingHeaders,
  isTrusted: (address: string) => boolean,
): ForwardedClient {
  const first = forwardedFor === undefined ? NOBODY : lastHop("X-Forwarded-For", forwardedFor.split(","), isTrusted);
  if (forwarded === undefined || !first.ok) return first;
  const hops = forwardedHops(forwarded);
  if (!hops) return unreadable("Forwarded", "a list of name=value pairs", forwarded);
  const second = lastHop("Forwarded", hops, isTrusted);
  if (forwardedFor === undefined || !second.ok) return second;
  const [one, other] = [first, second].map(({ address }) => (address && !isTrusted(address) ? address : undefined));
  return one === other
    ? first
    : { ok: false, field: "Forwarded", expected: "the client that X-Forwarded-For names", got: "a different client" };
}

function lastHop(field: string, hops: readonly string[], isTrusted: (address: string) => boolean): ForwardedClient {
  const named = hops.map((hop) => hop.trim().replace(/^"(.*)"$/, "$1")).filter((hop) => hop !== "");
  let address: string | undefined;
  for (const hop of named.slice(-HOPS_MAX).reverse()) {
    if (HIDDEN.test(hop)) break;
    address = parseIpAddress(hop);
    if (address === undefined) return unreadable(field, "an IP address", hop);
    if (!isTrusted(address)) break;
  }
  return { ok: true, address };
}

const unreadable = (field: string, expected: string, text: string): ForwardedClient => ({
  ok: false,
  field,
  expected,
  got: JSON.stringify(text.slice(0, SHOWN_LENGTH_MAX)),
});

const PAIR = /(?:([\w!#$%&'*+.^`|~-]+)=(?:"((?:[^"\\]|\\.)*)"|([^\s;,"]*))[ \t]*)?(?:([;,])[ \t]*|$)/y;

/** The `for` value of each element; undefined if the header is malformed. An element without one hides its client. */
function forwardedHops(header: string): string[] | undefined {
  const text = header.trim();
  const hops: string[] = [];
  let hop = "";
  PAIR.lastIndex = 0;
  while (PAIR.lastIndex < text.length) {
    const pair = PAIR.exec(text);
    if (!pair) return undefined;
    const [, name, quoted, bare = "", separator] = pair;
    if (name?.toLowerCase() === "for") hop = quoted?.replace(/\\(.)/g, "$1") ?? bare;
    if (name !== undefined) hop ||= "unknown";
    if (separator !== ",") continue;
    hops.push(hop);
    hop = "";
  }
  return [...hops, hop];
}
