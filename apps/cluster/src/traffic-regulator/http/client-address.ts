/**
 * The address a request comes from: the socket's, except behind a trusted proxy, which says it in `X-Forwarded-For` or
 * `Forwarded` (RFC 7239). Nobody else is believed about an address, and of a proxy only what it has added itself: the last hop
 * that is no trusted proxy.
 */
import { BlockList, isIP } from "node:net";

const HOPS_MAX = 16;

export interface ForwardingFields {
  readonly forwardedFor: string | undefined;
  readonly forwarded: string | undefined;
}

/** The proxies name two clients, or one in a text that cannot be read: one of the two fields came from the client itself. */
export const AMBIGUOUS = Symbol("ambiguous");

/** `::ffff:1.2.3.4` → `1.2.3.4`. */
const plain = (address: string): string => address.trim().replace(/^::ffff:(?=\d+\.\d+\.\d+\.\d+$)/i, "");

/** Addresses and networks (`10.0.0.0/8`, `2001:db8::/32`) whose word about a client is taken. */
export class TrustedProxies {
  readonly #list = new BlockList();
  readonly isEmpty: boolean;

  /** @throws {Error} naming what is neither an address nor a network */
  constructor(ranges: readonly string[]) {
    this.isEmpty = ranges.length === 0;
    for (const range of ranges) {
      const [address = "", bits, ...more] = range.split("/");
      const version = isIP(address);
      const most = version === 4 ? 32 : 128;
      if (version === 0 || more.length > 0 || (bits !== undefined && !(/^\d{1,3}$/.test(bits) && Number(bits) <= most)))
        throw new Error(`${range}: an address or a network expected, such as 10.0.0.1 or 10.0.0.0/8`);
      this.#list.addSubnet(address, bits === undefined ? most : Number(bits), version === 4 ? "ipv4" : "ipv6");
    }
  }

  has(address: string): boolean {
    const version = this.isEmpty ? 0 : isIP(address);
    return version !== 0 && this.#list.check(address, version === 4 ? "ipv4" : "ipv6");
  }
}

export function clientAddress(
  socketAddress: string,
  { forwardedFor, forwarded }: ForwardingFields,
  proxies: TrustedProxies,
): string | typeof AMBIGUOUS {
  const nearest = plain(socketAddress);
  if (!proxies.has(nearest)) return nearest;
  const told: string[] = [];
  if (forwardedFor !== undefined) told.push(lastOutside(forwardedFor.split(","), proxies) ?? nearest);
  if (forwarded !== undefined) {
    const hops = forwardedHops(forwarded);
    if (!hops) return AMBIGUOUS;
    told.push(lastOutside(hops, proxies) ?? nearest);
  }
  const [client = nearest, other = client] = told;
  return client === other ? client : AMBIGUOUS;
}

/** Undefined when the proxies hide it or name none. */
function lastOutside(hops: readonly string[], proxies: TrustedProxies): string | undefined {
  const named = hops.filter((hop) => hop.trim() !== "").slice(-HOPS_MAX);
  for (const hop of named.reverse()) {
    const address = hopAddress(hop);
    if (!proxies.has(address)) return isIP(address) === 0 ? undefined : address;
  }
  return undefined;
}

/** `[2001:db8::1]:4711` → `2001:db8::1`, `192.0.2.7:4711` → `192.0.2.7`. */
function hopAddress(hop: string): string {
  const text = hop.trim();
  const withPort = /^\[([^\]]*)\](?::\w+)?$/.exec(text) ?? /^(\d+\.\d+\.\d+\.\d+):\w+$/.exec(text);
  return plain(withPort?.[1] ?? text);
}

const PAIR = /[ \t]*(?:([\w!#$%&'*+.^`|~-]+)=(?:"((?:[^"\\]|\\.)*)"|([^\s;,"]*)))?[ \t]*([;,]|$)/y;

/** The `for` of each element; undefined when the field is not in order. */
function forwardedHops(field: string): string[] | undefined {
  const hops = [""];
  PAIR.lastIndex = 0;
  while (PAIR.lastIndex < field.length) {
    const pair = PAIR.exec(field);
    if (!pair) return undefined;
    const [, name, quoted, bare = "", end] = pair;
    if (name?.toLowerCase() === "for") hops[hops.length - 1] = quoted?.replace(/\\(.)/g, "$1") ?? bare;
    if (end === ",") hops.push("");
  }
  return hops;
}
