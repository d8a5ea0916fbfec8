/** The last step of every digest. */
import type { ByteWriter, Digest } from "@redoubt/shared";
import type { Hasher } from "./core.ts";

/** Hashes the writer's bytes and releases its buffer, because every server computes several digests per request. */
export function hashWritten(hasher: Hasher, writer: ByteWriter): Digest {
  const digest = hasher.sha256(writer.finish());
  writer.giveBack();
  return digest;
}
