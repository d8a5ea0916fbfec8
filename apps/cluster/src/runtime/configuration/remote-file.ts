/** The settings of the HTTPS port for remote administration, in their stored and user-facing forms. */
import { hostname } from "node:os";
import { z } from "zod";
import { readCertificate } from "../../adapters/certificates/certificate-files.ts";

export const remoteSchema = z.object({
  address: z.string(),
  /** Host names and addresses under which administrators reach the port. */
  names: z.array(z.string()),
  /** Without it, the cluster's authority issues the certificate. */
  tls: z.object({ certificate: z.string(), key: z.string() }).optional(),
  /** `/metrics` needs no token. */
  openMetrics: z.boolean().optional(),
});
export type RemoteSettings = z.infer<typeof remoteSchema>;

/** Flags as they were given. */
export const remoteOptionsSchema = z.object({
  address: z.string().optional(),
  names: z.array(z.string()).optional(),
  tlsCert: z.string().optional(),
  tlsKey: z.string().optional(),
  openMetrics: z.boolean().optional(),
});
export type RemoteOptions = z.infer<typeof remoteOptionsSchema>;

export const isWildcard = (address: string): boolean => address === "0.0.0.0" || address === "::";

/** The URL that is shown to administrators and used in links. */
export function remoteUrl({ address, names, tls }: RemoteSettings, port: number): string {
  const name = names[0] ?? certifiedName(tls) ?? (isWildcard(address) ? hostname() : address);
  return `https://${name.includes(":") ? `[${name}]` : name.toLowerCase()}:${port}`;
}

function certifiedName(tls: RemoteSettings["tls"]): string | undefined {
  try {
    return tls && readCertificate(tls).names.find((name) => !name.startsWith("*"));
  } catch {
    // The listener reports unusable files.
    return undefined;
  }
}
