/** Worker thread of `redoubt test simulate`: runs the seeds that it is sent. */
import { createHash, createHmac } from "node:crypto";
import { parentPort } from "node:worker_threads";
import type { Digest } from "@redoubt/shared";
import { runSeed, type SeedOptions } from "@redoubt/simulator";

const hasher = {
  sha256: (bytes: Uint8Array) => createHash("sha256").update(bytes).digest("hex") as Digest,
  hmac: (keyHex: string, digest: Digest) =>
    createHmac("sha256", Buffer.from(keyHex, "hex")).update(Buffer.from(digest, "hex")).digest("hex") as Digest,
};

parentPort?.on("message", ({ seed, ...options }: { seed: number } & SeedOptions) =>
  parentPort?.postMessage(runSeed(seed, hasher, options)),
);
