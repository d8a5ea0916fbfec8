/** SHA-256 and HMAC-SHA-256 for the cores. */
import { createHmac, hash } from "node:crypto";
import type { Hasher } from "@redoubt/protocol";
import { DIGEST_BYTES, type Digest, putDigest } from "@redoubt/shared";

/** The tickets' HMAC as two one-shot hashes. Pads of recent keys are cached, each followed by space for a digest. */
interface Pads {
  readonly inner: Buffer;
  readonly outer: Buffer;
}

const PADS_MAX = 256;
const BLOCK_BYTES = 64;

const sha256 = (bytes: Uint8Array): Digest => hash("sha256", bytes, "hex") as Digest;

export function createHasher(): Hasher {
  const pads = new Map<string, Pads>();
  const padsOf = (keyHex: string): Pads => {
    const known = pads.get(keyHex);
    if (known) return known;
    const key = Buffer.alloc(BLOCK_BYTES + DIGEST_BYTES);
    Buffer.from(keyHex, "hex").copy(key);
    const made = {
      inner: Buffer.from(key.map((byte) => byte ^ 0x36)),
      outer: Buffer.from(key.map((byte) => byte ^ 0x5c)),
    };
    if (pads.size >= PADS_MAX) pads.clear();
    pads.set(keyHex, made);
    return made;
  };
  return {
    sha256,
    hmac(keyHex, digest) {
      const { inner, outer } = padsOf(keyHex);
      if (keyHex.length > BLOCK_BYTES * 2 || !putDigest(inner, BLOCK_BYTES, digest)) {
        return createHmac("sha256", Buffer.from(keyHex, "hex"))
          .update(Buffer.from(digest, "hex"))
          .digest("hex") as Digest;
      }
      putDigest(outer, BLOCK_BYTES, sha256(inner));
      return sha256(outer);
    },
  };
}
