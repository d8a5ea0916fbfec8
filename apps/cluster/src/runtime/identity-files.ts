/** A server's key and certificate files. */
import { mkdirSync, renameSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import type { Component, ServerName } from "@redoubt/shared";
import { type CertificateAuthority, generateLinkKeyPair } from "../adapters/certificates/index.ts";
import { TLS_FILES } from "./data-layout.ts";

/** Writes the certificate last and atomically: its presence and timestamp signal that all files are ready. */
export function layDownKeys(folder: string, privateKeyPem: string, certificatePem: string): void {
  writeFileSync(join(folder, TLS_FILES.privateKey), privateKeyPem, { mode: 0o600 });
  const certificate = join(folder, TLS_FILES.certificate);
  writeFileSync(`${certificate}.tmp`, certificatePem, { mode: 0o600 });
  renameSync(`${certificate}.tmp`, certificate);
}

/**
 * Issues an identity directly from the certificate authority, without using a link. The manager and the agents on its
 * machine use this at startup and when all certificates have expired.
 */
export async function certifyHere(
  authority: CertificateAuthority,
  { component, server }: { readonly component: Component; readonly server: ServerName },
  folder: string,
): Promise<void> {
  const { privateKeyPem, publicKeyPem } = await generateLinkKeyPair();
  const { certificatePem } = await authority.issueCertificate({ component, server, publicKeyPem });
  mkdirSync(folder, { recursive: true, mode: 0o700 });
  writeFileSync(join(folder, TLS_FILES.authority), authority.certificatePem, { mode: 0o600 });
  layDownKeys(folder, privateKeyPem, certificatePem);
}
