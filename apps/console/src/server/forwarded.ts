/** What the proxies in front of the console report about a request. Each proxy may append to these headers, so all are lists. */
import { BlockList, isIP } from "node:net";

/** The console listens on loopback only, so the nearest proxy is always there. */
const LOOPBACK = ["127.0.0.0/8", "::1"];
const HOPS_MAX = 16;

const familyOf = (address: string) => (isIP(address) === 6 ? "ipv6" : "ipv4");

/** The value that the outermost proxy set. */
export const firstForwarded = (headers: Headers | undefined, name: "host" | "proto"): string | undefined =>
  headers?.get(`x-forwarded-${name}`)?.split(",")[0]?.trim();

/** The host name that the browser asked for. */
export const hostOf = (headers: Headers | undefined) => firstForwarded(headers, "host") ?? headers?.get("host");

/**
 * The last address in X-Forwarded-For that is not a trusted proxy. Whatever precedes it may have been made up by the client.
 * @param proxies addresses and networks, as the manager has checked them
 */
export function clientAddress(headers: Headers, proxies: readonly string[]): string {
  const trusted = new BlockList();
  for (const network of [...LOOPBACK, ...proxies]) {
    const [address = "", bits] = network.split("/");
    if (bits === undefined) trusted.addAddress(address, familyOf(address));
    else trusted.addSubnet(address, Number(bits), familyOf(address));
  }
  let client = "127.0.0.1";
  for (const hop of (headers.get("x-forwarded-for") ?? "").split(",").slice(-HOPS_MAX).reverse()) {
    // Some proxies add the client's port.
    const address = hop.trim().replace(/^\[(.*)\](?::\d+)?$|^([\d.]+):\d+$/, "$1$2");
    if (isIP(address) === 0) break;
    client = address;
    if (!trusted.check(address, familyOf(address))) break;
  }
  return client;
}

/** The same request with the client alone in X-Forwarded-For, which rate limits, sessions and the audit log read. */
export function fromClient(request: Request, proxies: readonly string[]): Request {
  const headers = new Headers(request.headers);
  headers.set("x-forwarded-for", clientAddress(headers, proxies));
  const { url, method, body } = request;
  return new Request(url, { method, headers, body, duplex: "half" } as RequestInit);
}
