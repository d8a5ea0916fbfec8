/** What the servers derive from the client listener's entry in cluster.json. */
import { certificateUrl, readCertificate } from "../../adapters/certificates/certificate-files.ts";
import type { ClusterFile } from "./cluster-file.ts";
import type { ListenerSettings } from "./listener-file.ts";

export const LOCAL = "127.0.0.1";
/** The default: local clients only. */
export const CLOSED: ListenerSettings = { address: LOCAL, trustedProxies: [] };

/** Where clients on other machines find the service; undefined when they cannot. */
export function publicUrl(listener: ListenerSettings | undefined, port: number): string | undefined {
  return (
    listener?.publicUrl ?? (listener?.tls && certificateUrl(readCertificate(listener.tls), listener.address, port))
  );
}

const ANY = new Set(["0.0.0.0", "::"]);

/** The addresses to listen on. Loopback is always included, for local clients. */
export const listenerAddresses = (address: string): string[] =>
  ANY.has(address) ? [address] : [...new Set([LOCAL, address])];

/** Settings of the traffic regulator. */
export const listenerSettings = ({
  address,
  tls,
  trustedProxies,
  publicUrl,
  tracing,
}: ListenerSettings = CLOSED): Record<string, string> => ({
  clientAddress: address,
  trustedProxies: trustedProxies.join(","),
  ...(publicUrl && { publicUrl }),
  ...(tracing?.endpoint && { tracing: JSON.stringify(tracing) }),
  ...(tls && { clientCertificate: tls.certificate, clientKey: tls.key }),
});

/** Blocking these addresses would lock out the cluster itself, or all clients of a proxy. */
export const neverBlocked = ({ nodes, door: listener }: Pick<ClusterFile, "nodes" | "door">): string[] => [
  ...new Set([...nodes.map(({ address }) => address), ...(listener?.trustedProxies ?? [])]),
];
