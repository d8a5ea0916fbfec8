/** Digests as bytes: 32 in place of a text of 64 characters, for tables that hold millions. */
import { DIGEST_BYTES, type Digest, digestAt } from "@redoubt/shared";

export const readDigest = (bytes: Uint8Array, at: number): Digest => digestAt(bytes, at) as Digest;

export function isDigestAt(bytes: Uint8Array, at: number, other: Uint8Array, otherAt: number): boolean {
  for (let index = 0; index < DIGEST_BYTES; index++) if (bytes[at + index] !== other[otherAt + index]) return false;
  return true;
}

/** Twice as large, with the same content. */
export function grown(bytes: Uint8Array): Uint8Array {
  const larger = new Uint8Array(bytes.length * 2);
  larger.set(bytes);
  return larger;
}
