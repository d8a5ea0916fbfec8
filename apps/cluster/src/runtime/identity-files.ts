/** A server's key and certificate files. */
import { replaceFile } from "../adapters/disk/replace-file.ts";
import { chmodSync, chownSync, mkdirSync, readFileSync, statSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import type { Component, ServerName } from "@redoubt/shared";
import { type CertificateAuthority, generateLinkKeyPair } from "../adapters/certificates/index.ts";
import { pinsOf } from "../adapters/certificates/trust.ts";
import { isServerId } from "../adapters/supervisor/index.ts";
import { dataLayout, TLS_FILES } from "./data-layout.ts";

/** Writes a private file. If its folder belongs to the group of a server's user id, that server may read it. */
export function writeForServer(file: string, content: string | Uint8Array): void {
  writeFileSync(file, content, { mode: 0o600 });
  shareWithServer(file);
}

/** Like {@link writeForServer}, atomically. */
export const replaceForServer = (file: string, content: string | Uint8Array): void =>
  replaceFile(file, content, { mode: 0o600, flush: false, prepare: shareWithServer });

function shareWithServer(file: string): void {
  const { gid } = statSync(dirname(file));
  if (!isServerId(gid) || process.getuid?.() !== 0) return;
  chownSync(file, 0, gid);
  chmodSync(file, 0o640);
}

/** Writes the certificate last and atomically: its presence and timestamp signal that all files are ready. */
export function writeKeys(folder: string, privateKeyPem: string, certificatePem: string): void {
  writeForServer(join(folder, TLS_FILES.privateKey), privateKeyPem);
  replaceForServer(join(folder, TLS_FILES.certificate), certificatePem);
}

/** The pins of the authorities that a node's agent trusts. */
export const trustedPins = (data: string, node: string): string[] =>
  pinsOf(readFileSync(join(dataLayout(data).tls(node, node), TLS_FILES.authority), "utf8"));

/**
 * Issues an identity directly from the certificate authority, without using a link. The manager does this for itself,
 * and `redoubt up` for the agents of the first host.
 */
export async function certifyHere(
  authority: CertificateAuthority,
  { component, server }: { readonly component: Component; readonly server: ServerName },
  folder: string,
): Promise<void> {
  const { privateKeyPem, publicKeyPem } = await generateLinkKeyPair();
  const { certificatePem } = await authority.issueCertificate({ component, server, publicKeyPem });
  mkdirSync(folder, { recursive: true, mode: 0o700 });
  replaceFile(join(folder, TLS_FILES.authority), authority.trustedPem, { mode: 0o600 });
  writeKeys(folder, privateKeyPem, certificatePem);
}
