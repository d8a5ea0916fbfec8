/** What the proxies in front of the console report about a request. Each proxy may append to these headers, so all are lists. */
import { BlockList, isIP } from "node:net";
import { type ForwardedClient, findForwardedClient } from "@redoubt/shared";

/** The console listens on loopback only, so the nearest proxy is always there. */
const LOOPBACK = ["127.0.0.0/8", "::1"];
/** What Next.js puts in X-Forwarded-For when the request has no such header. */
const OWN_SOCKET = /^(?:(?:::ffff:)?127\.[\d.]+|::1)$/;

const familyOf = (address: string) => (isIP(address) === 6 ? "ipv6" : "ipv4");

/** The value that the outermost proxy set. */
export const firstForwarded = (headers: Headers | undefined, name: "host" | "proto"): string | undefined =>
  headers?.get(`x-forwarded-${name}`)?.split(",")[0]?.trim();

/** The host name that the browser asked for. */
export const hostOf = (headers: Headers | undefined) => firstForwarded(headers, "host") ?? headers?.get("host");

/**
 * The client that the trusted proxies name in X-Forwarded-For or Forwarded.
 * @param proxies addresses and networks, as the manager has checked them
 */
export function clientAddress(headers: Headers, proxies: readonly string[]): ForwardedClient {
  const trusted = new BlockList();
  for (const network of [...LOOPBACK, ...proxies]) {
    const [address = "", bits] = network.split("/");
    if (bits === undefined) trusted.addAddress(address, familyOf(address));
    else trusted.addSubnet(address, Number(bits), familyOf(address));
  }
  const forwardedFor = headers.get("x-forwarded-for") ?? undefined;
  return findForwardedClient(
    {
      forwardedFor: OWN_SOCKET.test(forwardedFor ?? "") ? undefined : forwardedFor,
      forwarded: headers.get("forwarded") ?? undefined,
    },
    (address) => trusted.check(address, familyOf(address)),
  );
}

/**
 * The same request with the client alone in X-Forwarded-For, which rate limits, sessions and the audit log read. A 400 response
 * if the client's address cannot be read.
 */
export function fromClient(request: Request, proxies: readonly string[]): Request | Response {
  const client = clientAddress(request.headers, proxies);
  if (!client.ok) {
    const message = `${client.field}: expected ${client.expected}, got ${client.got}. Check the proxy's configuration.`;
    return Response.json({ code: "UNREADABLE_CLIENT_ADDRESS", message }, { status: 400 });
  }
  const headers = new Headers(request.headers);
  headers.set("x-forwarded-for", client.address ?? "127.0.0.1");
  const { url, method, body } = request;
  return new Request(url, { method, headers, body, duplex: "half" } as RequestInit);
}
