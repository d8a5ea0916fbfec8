/** Backups in S3-compatible storage. They are streamed in both directions, and need no space on a local disk. */
import { createHash } from "node:crypto";
import { once } from "node:events";
import { PassThrough } from "node:stream";
import { parseS3Url } from "@redoubt/shared";
import type { ObjectStorage, StoredObject } from "../adapters/s3/index.ts";
import { bucketStore } from "../archive/backup-store.ts";
import { messageOf } from "../archive/file-errors.ts";
import { RefusedError } from "../runtime/command-errors.ts";
import type { Progress } from "./progress.ts";

export { listBackups, openBackup } from "./bucket-search.ts";

/** @throws unless a backup can be stored under this URL */
export async function checkNewObject(storage: ObjectStorage, url: string): Promise<void> {
  if (await storage.find(url)) throw new RefusedError(`${url} already exists; choose another name`);
  if (parseS3Url(url)?.key === "" || (await storage.list(url)).length > 0)
    throw new RefusedError(`${url} is a folder; add the name of the backup`);
  await storage.checkWritable(url);
}

/** Passes the pieces on, but ends only when `check` has accepted a copy of them. */
async function* whileChecked(
  pieces: AsyncIterable<Uint8Array>,
  check: (copy: AsyncIterable<Buffer>) => Promise<unknown>,
): AsyncGenerator<Uint8Array, void> {
  const copy = new PassThrough().on("error", () => undefined);
  const refused = new AbortController();
  const verdict = check(copy);
  verdict.catch(() => refused.abort());
  try {
    for await (const piece of pieces) {
      if (!copy.write(piece)) await once(copy, "drain", { signal: refused.signal }).catch(() => verdict);
      yield piece;
    }
    copy.end();
    await verdict;
  } finally {
    copy.destroy();
  }
}

async function* hashing(pieces: AsyncIterable<Uint8Array>, add: (piece: Uint8Array) => void) {
  for await (const piece of pieces) {
    add(piece);
    yield piece;
  }
}

/**
 * The upload is completed only after `check` has passed, so an incomplete backup never becomes an object. The object is then read back.
 */
export async function uploadBackup(
  storage: ObjectStorage,
  url: string,
  archive: AsyncIterable<Uint8Array>,
  check: (copy: AsyncIterable<Buffer>) => Promise<unknown>,
  progress: Progress,
): Promise<Pick<StoredObject, "bytes" | "etag">> {
  const [sent, stored] = [createHash("sha256"), createHash("sha256")];
  const written: { file: string; bytes: number; etag?: string } = { file: url, bytes: 0 };
  const pieces = hashing(archive, (piece) => {
    sent.update(piece);
    written.bytes += piece.length;
  });
  await storage.upload(url, whileChecked(pieces, check));
  try {
    const object = await storage.find(url);
    if (!object) throw new RefusedError(`${url} does not exist after its upload`);
    written.etag = object.etag;
    progress.step(`reading ${url} back`, object.bytes);
    for await (const piece of storage.read(object)) {
      stored.update(piece);
      progress.add(piece.length);
    }
    if (stored.digest("hex") !== sent.digest("hex")) throw new RefusedError(`${url} differs from what was uploaded`);
    return { bytes: object.bytes, etag: object.etag };
  } catch (error) {
    const warning = await bucketStore(storage).remove(written).catch(messageOf);
    if (warning !== undefined) progress.print(`warning: ${warning}`);
    throw error;
  }
}
