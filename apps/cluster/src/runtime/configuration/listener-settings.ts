/** What the servers derive from the client listener's entry in cluster.json. */
import { certificateUrl, readCertificate } from "../../adapters/certificates/certificate-files.ts";
import type { ClusterFile } from "./cluster-file.ts";
import type { Door } from "./listener-file.ts";

export const LOCAL = "127.0.0.1";
/** The default: local clients only. */
export const CLOSED: Door = { address: LOCAL, trustedProxies: [] };

/** Where clients on other machines find the service; undefined when they cannot. */
export function publicUrl(door: Door | undefined, port: number): string | undefined {
  return door?.publicUrl ?? (door?.tls && certificateUrl(readCertificate(door.tls), door.address, port));
}

const ANY = new Set(["0.0.0.0", "::"]);

/** The addresses to listen on. Loopback is always included, for local clients. */
export const doorAddresses = (address: string): string[] =>
  ANY.has(address) ? [address] : [...new Set([LOCAL, address])];

/** Settings of the traffic regulator. */
export const doorSettings = ({ address, tls, trustedProxies, publicUrl }: Door = CLOSED): Record<string, string> => ({
  clientAddress: address,
  trustedProxies: trustedProxies.join(","),
  ...(publicUrl && { publicUrl }),
  ...(tls && { clientCertificate: tls.certificate, clientKey: tls.key }),
});

/** Blocking these addresses would lock out the cluster itself, or all clients of a proxy. */
export const neverBlocked = ({ nodes, door }: Pick<ClusterFile, "nodes" | "door">): string[] => [
  ...new Set([...nodes.map(({ address }) => address), ...(door?.trustedProxies ?? [])]),
];
