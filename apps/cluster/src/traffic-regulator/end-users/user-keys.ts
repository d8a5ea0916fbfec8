/**
 * The keys that regulators use for end users and secrets. The file of a new cluster holds one secret, from which all are
 * derived. After a rotation it holds JSON: a new secret, and those keys of the earlier ones on which stored data depends.
 */
import { createHmac, hkdfSync } from "node:crypto";
import { readFileSync } from "node:fs";
import type { SignCode } from "@redoubt/application";
import { z } from "zod";
import { fileVersion } from "../../adapters/disk/file-version.ts";
import { tryOr } from "../../adapters/try-or.ts";

const SECRET_LENGTH_MIN = 32;

export interface UserKeys {
  /** Identifies the secret in verifiers, so that a replaced secret is noticed. */
  readonly id: string;
  /** The number of rotations so far. */
  readonly generation: number;
  readonly tokens: Buffer;
  readonly codes: Buffer;
  readonly passwords: Buffer;
  /** The password keys of the cluster's other secrets, by ID. They check verifiers, and make none. */
  readonly otherPasswords: ReadonlyMap<string, Buffer>;
  /** These three are never rotated: request IDs, applications' objects and credentials hold values made with them. */
  readonly salts: Buffer;
  readonly digests: Buffer;
  readonly fingerprints: Buffer;
}

const hexKey = z.string().regex(/^[0-9a-f]{64}$/);
const rotatedSchema = z.object({
  secret: z.string().min(SECRET_LENGTH_MIN),
  generation: z.int().nonnegative(),
  otherPasswords: z.record(z.string(), hexKey),
  salts: hexKey,
  digests: hexKey,
  fingerprints: hexKey,
});

export function deriveUserKeys(secret: string): UserKeys {
  const derive = (purpose: string): Buffer => Buffer.from(hkdfSync("sha256", secret, "", `redoubt ${purpose}`, 32));
  return {
    id: derive("key id").toString("hex", 0, 4),
    generation: 0,
    tokens: derive("tokens"),
    codes: derive("codes"),
    passwords: derive("passwords"),
    otherPasswords: new Map(),
    salts: derive("salts"),
    digests: derive("digests"),
    fingerprints: derive("fingerprints"),
  };
}

const rotatedOf = (text: string) => (text.startsWith('{"secret"') ? rotatedSchema.parse(JSON.parse(text)) : undefined);

/** Throws if the text is damaged. */
export function parseUserKeys(text: string): UserKeys {
  const rotated = rotatedOf(text);
  if (text.trim().length < SECRET_LENGTH_MIN) throw new Error("the user key is too short");
  if (!rotated) return deriveUserKeys(text.trim());
  const bytes = (hex: string): Buffer => Buffer.from(hex, "hex");
  return {
    ...deriveUserKeys(rotated.secret),
    generation: rotated.generation,
    otherPasswords: new Map(Object.entries(rotated.otherPasswords).map(([id, key]) => [id, bytes(key)])),
    salts: bytes(rotated.salts),
    digests: bytes(rotated.digests),
    fingerprints: bytes(rotated.fingerprints),
  };
}

/**
 * The file's two next contents. Every regulator must have `meanwhile` before any has `after`, so that each can check the
 * verifiers that another one makes.
 */
export function rotatedUserKeys(text: string, secret: string): { meanwhile: string; after: string } {
  const keys = parseUserKeys(text);
  const write = (inUse: string, generation: number, other: UserKeys): string => {
    const otherPasswords = [...keys.otherPasswords, [other.id, other.passwords] as const];
    return JSON.stringify({
      secret: inUse,
      generation,
      otherPasswords: Object.fromEntries(otherPasswords.map(([id, key]) => [id, key.toString("hex")])),
      salts: keys.salts.toString("hex"),
      digests: keys.digests.toString("hex"),
      fingerprints: keys.fingerprints.toString("hex"),
    });
  };
  const old = rotatedOf(text)?.secret ?? text.trim();
  return {
    meanwhile: write(old, keys.generation, deriveUserKeys(secret)),
    after: write(secret, keys.generation + 1, keys),
  };
}

/** Throws when the file is missing or damaged. A new secret would invalidate every password, so none is made here. */
export function readUserKeys(file: string): UserKeys {
  const text = readFileSync(file, "utf8");
  const keys = tryOr(() => parseUserKeys(text), undefined);
  if (!keys) throw new Error(`${file} is damaged: restore it from a backup`);
  return keys;
}

const isSuccessor = (next: UserKeys, keys: UserKeys): boolean =>
  next.generation >= keys.generation && next.digests.equals(keys.digests);

/** Follows the file through rotations. Once it has been read, any other change to it is ignored. */
export function followUserKeys(file: string): () => UserKeys {
  let keys: UserKeys | undefined;
  let known = "";
  return () => {
    const state = fileVersion(file);
    keys ??= readUserKeys(file);
    if (state === known) return keys;
    const next = tryOr(() => readUserKeys(file), undefined);
    if (next) known = state;
    if (next && isSuccessor(next, keys)) keys = next;
    return keys;
  };
}

/** The texts are encoded as a JSON array, so different lists never have the same encoding. */
export const keyedDigest = (key: Buffer, ...texts: readonly string[]): Buffer =>
  createHmac("sha256", key).update(JSON.stringify(texts)).digest();

/** Derives the IDs and seeds of requests from a key that is never rotated. It returns undefined until the file can be read. */
export function keyDeriver(read: () => UserKeys): (text: string) => string | undefined {
  let key: Buffer | undefined;
  return (text) => {
    key ??= tryOr(() => keyedDigest(read().salts, "seeds"), undefined);
    return key && createHmac("sha256", key).update(text).digest("hex");
  };
}

/** Signs reset and verification codes, with 128 bits. The manager's mailer uses it too. */
export const codeSigner =
  ({ codes }: UserKeys): SignCode =>
  (claim) =>
    keyedDigest(codes, claim).toString("hex", 0, 16);
