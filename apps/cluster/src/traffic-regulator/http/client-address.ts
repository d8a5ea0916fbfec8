/** The address of a request's client: the socket's, or the one that a trusted proxy forwards. */
import { BlockList, isIP } from "node:net";
import { type ForwardedClient, type ForwardingHeaders, findForwardedClient, parseIpAddress } from "@redoubt/shared";

/** Addresses and networks (`10.0.0.0/8`, `2001:db8::/32`) whose forwarding headers are trusted. */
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

export type ClientAddress = { readonly ok: true; readonly address: string } | Extract<ForwardedClient, { ok: false }>;

/** @param peer the socket's address, from {@link peerAddress} */
export function clientAddress(peer: string, headers: ForwardingHeaders, proxies: TrustedProxies): ClientAddress {
  if (!proxies.has(peer)) return { ok: true, address: peer };
  const found = findForwardedClient(headers, (address) => proxies.has(address));
  if (!found.ok) return found;
  return { ok: true, address: found.address === undefined || proxies.has(found.address) ? peer : found.address };
}

/** Empty for a socket that is already closed. */
export const peerAddress = (remoteAddress = ""): string => parseIpAddress(remoteAddress) ?? "";
