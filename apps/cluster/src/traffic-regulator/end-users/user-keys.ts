/**
 * The keys that regulators use for end users and secrets. The file of a new cluster holds one secret, from which all are
 * derived. After a rotation it holds JSON: a new secret, and those keys of the earlier ones on which stored data depends.
 */
import { createHmac, hkdfSync } from "node:crypto";
import { readFileSync } from "node:fs";
import type { SignCode } from "@redoubt/application/internal";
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
  /** After a restore, the keys of tokens and codes are derived from this instead, until the next rotation. */
  tokenSecret: z.string().min(SECRET_LENGTH_MIN).optional(),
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
  const { tokens, codes } = deriveUserKeys(rotated.tokenSecret ?? rotated.secret);
  return {
    ...deriveUserKeys(rotated.secret),
    tokens,
    codes,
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
  const old = storedOf(text);
  const withPasswordsOf = ({ id, passwords }: UserKeys) => ({ ...old.otherPasswords, [id]: passwords.toString("hex") });
  const next = { secret, tokenSecret: undefined, generation: keys.generation + 1 };
  return {
    meanwhile: JSON.stringify({ ...old, otherPasswords: withPasswordsOf(deriveUserKeys(secret)) }),
    after: JSON.stringify({ ...old, ...next, otherPasswords: withPasswordsOf(keys) }),
  };
}

/** The file's content with which all tokens and codes are invalid. Verifiers, and so the IDs of retries, stay the same. */
export const withNewTokenSecret = (text: string, tokenSecret: string): string =>
  JSON.stringify({ ...storedOf(text), tokenSecret });

/** The JSON form of either content. Its first entry must be the secret. */
function storedOf(text: string): z.infer<typeof rotatedSchema> {
  const { salts, digests, fingerprints } = parseUserKeys(text);
  const constant = {
    salts: salts.toString("hex"),
    digests: digests.toString("hex"),
    fingerprints: fingerprints.toString("hex"),
  };
  return rotatedOf(text) ?? { secret: text.trim(), generation: 0, otherPasswords: {}, ...constant };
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

/**
 * Follows the file through rotations. Once it has been read, any other change to it is ignored.
 * @param recheckMs saves a system call in most requests, and must be far shorter than a step of a rotation
 */
export function followUserKeys(file: string, recheckMs = 0): () => UserKeys {
  let keys: UserKeys | undefined;
  let known = "";
  let checkedAt = 0;
  return () => {
    if (keys && performance.now() - checkedAt < recheckMs) return keys;
    checkedAt = performance.now();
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
