/**
 * Password verifiers: `scrypt$COSTpLANES$KEY$SALT$HASH`. The hash is salted and keyed, so a verifier alone allows no
 * guessing. Those of earlier releases have no `pLANES`, and one lane.
 */
import { randomBytes, scrypt, timingSafeEqual } from "node:crypto";
import { keyedDigest, type UserKeys } from "./user-keys.ts";

/** log2 of scrypt's N. With r = 8, one hash takes 32 MiB. */
export const PASSWORD_COST = 15;
/** scrypt's p. OWASP rates N = 2^15 with p = 3 like N = 2^17 with p = 1, which needs four times the memory. */
const LANES = 3;
export const SALT_BYTES = 16;
const VERIFIER = /^scrypt\$([1-9]|1[0-7])(?:p([1-9]))?\$([0-9a-f]{8})\$([\w-]{22})\$([\w-]{43})(?:\$([\w-]{16}))?$/;

interface Work {
  readonly cost: number;
  readonly lanes: number;
}

interface Verifier extends Work {
  readonly keyId: string;
  readonly salt: Buffer;
  readonly hash: Buffer;
  /** Of the verifier that this one replaced without a change of the password. */
  readonly fingerprint: string | undefined;
}

function parse(verifier: string | null): Verifier | undefined {
  const [, cost, lanes = "1", keyId = "", salt = "", hash = "", fingerprint] = VERIFIER.exec(verifier ?? "") ?? [];
  if (cost === undefined) return undefined;
  const bytes = { salt: Buffer.from(salt, "base64url"), hash: Buffer.from(hash, "base64url") };
  return { cost: Number(cost), lanes: Number(lanes), keyId, ...bytes, fingerprint };
}

function hashOf(key: Buffer, password: string, salt: Buffer, { cost, lanes }: Work): Promise<Buffer> {
  // Keyboards differ in how they compose the same characters.
  const keyed = keyedDigest(key, password.normalize("NFKC"));
  const options = { N: 2 ** cost, r: 8, p: lanes, maxmem: 256 * 1024 * 1024 };
  return new Promise((resolve, reject) =>
    scrypt(keyed, salt, 32, options, (error, hash) => (error ? reject(error) : resolve(hash))),
  );
}

/** How many lanes at `cost` the work falls short of a new verifier's. */
const lanesMissing = (work: Work, cost: number): number => LANES - Math.floor(work.lanes * 2 ** (work.cost - cost));

export async function makeVerifier(keys: UserKeys, password: string, salt: Buffer, cost: number): Promise<string> {
  const hash = await hashOf(keys.passwords, password, salt, { cost, lanes: LANES });
  return ["scrypt", `${cost}p${LANES}`, keys.id, salt.toString("base64url"), hash.toString("base64url")].join("$");
}

/** A failure always takes the work of a new verifier, so its time tells neither whether a user exists nor since when. */
export async function checkPassword(
  keys: UserKeys,
  password: string,
  verifier: string | null,
  cost: number,
): Promise<"right" | "wrong" | "other-key"> {
  const stored = parse(verifier);
  const key = stored && (stored.keyId === keys.id ? keys.passwords : keys.otherPasswords.get(stored.keyId));
  const isOwn = stored !== undefined && key !== undefined;
  if (isOwn && timingSafeEqual(await hashOf(key, password, stored.salt, stored), stored.hash)) return "right";
  const lanes = isOwn ? lanesMissing(stored, cost) : LANES;
  if (lanes > 0) await hashOf(keys.passwords, password, Buffer.alloc(SALT_BYTES), { cost, lanes });
  return stored && !isOwn ? "other-key" : "wrong";
}

/** Changes whenever the password is set, and reveals nothing about it. */
export const fingerprintOf = (keys: UserKeys, verifier: string): string =>
  parse(verifier)?.fingerprint ?? keyedDigest(keys.fingerprints, verifier).toString("base64url", 0, 12);

/** A replacement for a verifier that is weaker than a new one, or has an earlier key. It keeps the fingerprint, so that tokens stay valid. */
export async function strongerVerifier(
  keys: UserKeys,
  password: string,
  verifier: string,
  cost: number,
): Promise<string | undefined> {
  const stored = parse(verifier);
  if (!stored || (lanesMissing(stored, cost) <= 0 && stored.keyId === keys.id)) return undefined;
  return [await makeVerifier(keys, password, randomBytes(SALT_BYTES), cost), fingerprintOf(keys, verifier)].join("$");
}
