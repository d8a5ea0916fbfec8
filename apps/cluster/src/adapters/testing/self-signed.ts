/** A self-signed certificate for a test's database server or client, which is its own authority. */
import "reflect-metadata";
import { KeyObject } from "node:crypto";
import * as x509 from "@peculiar/x509";

export interface SelfSigned {
  readonly certificate: string;
  readonly key: string;
}

/** The name is the common name, and there are no alternative names, as in PostgreSQL's manual. */
export async function selfSigned(name: string): Promise<SelfSigned> {
  const signingAlgorithm = { name: "ECDSA", namedCurve: "P-256", hash: "SHA-256" };
  const keys = await crypto.subtle.generateKey(signingAlgorithm, true, ["sign", "verify"]);
  const certificate = await x509.X509CertificateGenerator.createSelfSigned({
    name: `CN=${name}`,
    notBefore: new Date(Date.now() - 60_000),
    keys,
    signingAlgorithm,
    extensions: [new x509.BasicConstraintsExtension(true)],
  });
  const key = KeyObject.from(keys.privateKey).export({ type: "pkcs8", format: "pem" });
  return { certificate: certificate.toString("pem"), key: String(key) };
}
