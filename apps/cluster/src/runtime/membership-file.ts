/**
 * The membership that a node agent stores on disk, so that it can start its servers on its own after a power cut. It is
 * accepted only with the manager's signature.
 */
import { replaceFile } from "../adapters/disk/replace-file.ts";
import { existsSync, readFileSync } from "node:fs";
import { type MembershipMessage, membershipText, type ServerOrder } from "@redoubt/shared";
import { openEvidenceSigner, openEvidenceVerifier } from "../adapters/certificates/index.ts";
import { pemBlocks } from "../adapters/certificates/trust.ts";

export function signMembership(
  membership: Omit<MembershipMessage, "signature">,
  privateKeyPem: string,
): MembershipMessage {
  const signature = openEvidenceSigner(privateKeyPem)(Buffer.from(membershipText(membership))).toString("hex");
  return { ...membership, signature };
}

/** During a rotation there are two public keys in a row, and either is accepted. */
export function isSignedMembership(membership: MembershipMessage, publicKeyPem: string): boolean {
  const [text, signature] = [Buffer.from(membershipText(membership)), Buffer.from(membership.signature, "hex")];
  return pemBlocks(publicKeyPem).some((key) => openEvidenceVerifier(key)?.(text, signature));
}

export function writeMembership(file: string, membership: MembershipMessage): void {
  replaceFile(file, JSON.stringify(membership), { mode: 0o600, folderMode: 0o777, isShared: true });
}

/** Undefined if the file is missing; throws if the manager's signature is invalid. */
export function readMembership(file: string, publicKeyPem: string): MembershipMessage | undefined {
  if (!existsSync(file)) return undefined;
  const membership = JSON.parse(readFileSync(file, "utf8")) as MembershipMessage;
  if (!isSignedMembership(membership, publicKeyPem))
    throw new Error(`${file} is not signed by the configuration manager`);
  return membership;
}

export const companionOrder = (companion: MembershipMessage["companions"][number]): ServerOrder => ({
  server: companion.name,
  // It needs no certificate, and the runner issues none to a component that certifies itself.
  component: "configuration-manager",
  port: 1,
  desired: "running",
  incarnation: companion.incarnation,
  settings: companion.settings,
});
