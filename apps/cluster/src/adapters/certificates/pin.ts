/** The pin by which a host that has no file of the cluster yet recognises its certificate authority. */
import { createHash, X509Certificate } from "node:crypto";

/** SHA-256 of the authority's public key, in hexadecimal. It stays the same when the certificate is reissued. */
export function authorityPin(certificate: string | Buffer): string {
  const key = new X509Certificate(certificate).publicKey.export({ type: "spki", format: "der" });
  return createHash("sha256").update(key).digest("hex");
}
