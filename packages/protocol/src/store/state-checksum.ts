/**
 * The checksum of a whole state: the XOR of every object's newest C2. Replicas and masters update it with each verified
 * version, so comparing two states costs the same for any number of objects. It detects accidents. It proves nothing
 * about a replica that lies, which could also copy each C2 from another.
 */
import { DIGEST_BYTES, type Digest, digestAt, putDigest, ZERO_DIGEST } from "@redoubt/shared";

const operand = new Uint8Array(DIGEST_BYTES);

export class StateChecksum {
  readonly #bytes = new Uint8Array(DIGEST_BYTES);

  constructor(digest: Digest = ZERO_DIGEST) {
    this.#toggle(digest);
  }

  get digest(): Digest {
    return digestAt(this.#bytes, 0) as Digest;
  }

  /** `before` is undefined for a new object. */
  replace(before: Digest | undefined, after: Digest): void {
    if (before !== undefined) this.#toggle(before);
    this.#toggle(after);
  }

  #toggle(digest: Digest): void {
    putDigest(operand, 0, digest);
    this.toggleBytes(operand, 0);
  }

  /** Adds or removes the C2 at this offset. */
  toggleBytes(bytes: Uint8Array, from: number): void {
    for (let at = 0; at < DIGEST_BYTES; at++)
      this.#bytes[at] = (this.#bytes[at] as number) ^ (bytes[from + at] as number);
  }
}
