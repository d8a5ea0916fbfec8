/** Password verifiers: `scrypt$COST$KEY$SALT$HASH`. The hash is salted and keyed, so a verifier alone allows no guessing. */
import { scrypt, timingSafeEqual } from "node:crypto";
import { keyedDigest, type UserKeys } from "./user-keys.ts";

/** log2 of scrypt's N. With r = 8, one hash takes 32 MiB. */
export const PASSWORD_COST = 15;
export const SALT_BYTES = 16;
const VERIFIER = /^scrypt\$([1-9]|1[0-7])\$([0-9a-f]{8})\$([\w-]{22})\$([\w-]{43})$/;

function hashOf(keys: UserKeys, password: string, salt: Buffer, cost: number): Promise<Buffer> {
  // Keyboards differ in how they compose the same characters.
  const keyed = keyedDigest(keys.passwords, password.normalize("NFKC"));
  const options = { N: 2 ** cost, r: 8, p: 1, maxmem: 256 * 1024 * 1024 };
  return new Promise((resolve, reject) =>
    scrypt(keyed, salt, 32, options, (error, hash) => (error ? reject(error) : resolve(hash))),
  );
}

export async function makeVerifier(keys: UserKeys, password: string, salt: Buffer, cost: number): Promise<string> {
  const hash = await hashOf(keys, password, salt, cost);
  return ["scrypt", cost, keys.id, salt.toString("base64url"), hash.toString("base64url")].join("$");
}

/** Without a verifier it hashes at `cost` all the same, so that an unknown user takes as long as a wrong password. */
export async function checkPassword(
  keys: UserKeys,
  password: string,
  verifier: string | null,
  cost: number,
): Promise<"right" | "wrong" | "other-key"> {
  const [, storedCost, keyId, salt = "", stored] = VERIFIER.exec(verifier ?? "") ?? [];
  const hash = await hashOf(keys, password, Buffer.from(salt, "base64url"), Number(storedCost ?? cost));
  if (stored === undefined) return "wrong";
  if (keyId !== keys.id) return "other-key";
  return timingSafeEqual(hash, Buffer.from(stored, "base64url")) ? "right" : "wrong";
}
