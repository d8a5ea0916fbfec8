/** Stores digests as 32 bytes instead of 64-character strings, for tables with millions of entries. */
import { DIGEST_BYTES, type Digest, digestAt } from "@redoubt/shared";

export const readDigest = (bytes: Uint8Array, at: number): Digest => digestAt(bytes, at) as Digest;

export function isDigestAt(bytes: Uint8Array, at: number, other: Uint8Array, otherAt: number): boolean {
  for (let index = 0; index < DIGEST_BYTES; index++) if (bytes[at + index] !== other[otherAt + index]) return false;
  return true;
}
