/**
 * Trust bundles: the authorities that a process accepts, as PEM certificates in a row. The first one issues certificates.
 * A second one is present only during a rotation.
 */
import { createHash, X509Certificate } from "node:crypto";
import { authorityPin } from "./pin.ts";

export const pemBlocks = (text: string): string[] => text.match(/-----BEGIN [^-]+-----[^-]+-----END [^-]+-----/g) ?? [];

export const pinsOf = (bundle: string): string[] => pemBlocks(bundle).map(authorityPin);

/** The authority of the bundle that has signed the certificate. */
export function issuerIn(bundle: string, certificatePem: string): string | undefined {
  const certificate = new X509Certificate(certificatePem);
  return pemBlocks(bundle).find((authority) => certificate.verify(new X509Certificate(authority).publicKey));
}

export const isOfFirstAuthority = (bundle: string, certificatePem: string): boolean =>
  issuerIn(bundle, certificatePem) === pemBlocks(bundle)[0];

/** Identifies a bundle's keys and their order by a number, which fits into a health report. */
export const bundleStamp = (bundle: string): number =>
  createHash("sha256").update(pinsOf(bundle).join()).digest().readUIntBE(0, 6);

/** The stamp of the bundle that a process uses. It is negative until the first authority has certified the process. */
export const trustStamp = ({
  authorityPem,
  certificatePem,
}: {
  authorityPem: string;
  certificatePem: string;
}): number => bundleStamp(authorityPem) * (isOfFirstAuthority(authorityPem, certificatePem) ? 1 : -1);
