/** The addresses of hosts: the one that a node advertises, and the one on which it listens. */
import { isIP } from "node:net";

const DNS_NAME = /^(?=.{1,253}$)([a-z0-9]([a-z0-9-]{0,61}[a-z0-9])?\.)*(?![\d]+$)[a-z0-9]([a-z0-9-]{0,61}[a-z0-9])?$/i;

export interface Endpoint {
  readonly address: string;
  readonly port: number;
}

export const isWildcard = (address: string): boolean => address === "0.0.0.0" || address === "::";

export const isLoopback = (address: string): boolean =>
  address === "localhost" || address === "::1" || (isIP(address) === 4 && address.startsWith("127."));

export const ADDRESS_EXPECTED = "expected the IP address or DNS name at which other hosts reach this one";

export const isAdvertisable = (address: string): boolean =>
  isIP(address) === 0 ? DNS_NAME.test(address) : !isWildcard(address);

/** A DNS name may not resolve yet, or may resolve to an address that is translated on its way. */
export const defaultBind = (address: string): string => (isIP(address) === 0 ? "0.0.0.0" : address);

export const endpointText = ({ address, port }: Endpoint): string =>
  isIP(address) === 6 ? `[${address}]:${port}` : `${address}:${port}`;

/** Parses HOST:PORT, with an IPv6 address in brackets. */
export function parseEndpoint(text: string): Endpoint | undefined {
  const [, bracketed, plain, digits] = /^(?:\[(.+)\]|([^:]+)):(\d{1,5})$/.exec(text) ?? [];
  const address = bracketed ?? plain;
  const port = Number(digits);
  return address !== undefined && isAdvertisable(address) && port > 0 && port < 65_536 ? { address, port } : undefined;
}
