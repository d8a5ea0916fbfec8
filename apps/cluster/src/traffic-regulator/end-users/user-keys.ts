/** The keys that regulators use for end users and secrets, all derived from one secret of the cluster. */
import { createHmac, hkdfSync } from "node:crypto";
import { readFileSync } from "node:fs";
import type { SignCode } from "@redoubt/application";

const SECRET_LENGTH_MIN = 32;

export interface UserKeys {
  /** Identifies the secret in verifiers, so that a replaced secret is noticed. */
  readonly id: string;
  readonly tokens: Buffer;
  readonly passwords: Buffer;
  readonly salts: Buffer;
  readonly digests: Buffer;
  readonly fingerprints: Buffer;
  readonly codes: Buffer;
}

export function deriveUserKeys(secret: string): UserKeys {
  const derive = (purpose: string): Buffer => Buffer.from(hkdfSync("sha256", secret, "", `redoubt ${purpose}`, 32));
  return {
    id: derive("key id").toString("hex", 0, 4),
    tokens: derive("tokens"),
    passwords: derive("passwords"),
    salts: derive("salts"),
    digests: derive("digests"),
    fingerprints: derive("fingerprints"),
    codes: derive("codes"),
  };
}

/** Throws when the file is missing or damaged. A new secret would invalidate every password, so none is made here. */
export function readUserKeys(file: string): UserKeys {
  const secret = readFileSync(file, "utf8").trim();
  if (secret.length < SECRET_LENGTH_MIN) throw new Error(`${file} is damaged: restore it from a backup`);
  return deriveUserKeys(secret);
}

/** The texts are encoded as a JSON array, so different lists never have the same encoding. */
export const keyedDigest = (key: Buffer, ...texts: readonly string[]): Buffer =>
  createHmac("sha256", key).update(JSON.stringify(texts)).digest();

/** Signs reset and verification codes, with 128 bits. The manager's mailer uses it too. */
export const codeSigner =
  ({ codes }: UserKeys): SignCode =>
  (claim) =>
    keyedDigest(codes, claim).toString("hex", 0, 16);
