/** Backups in S3-compatible storage. They are streamed in both directions, and need no space on a local disk. */
import { createHash } from "node:crypto";
import { once } from "node:events";
import { basename } from "node:path";
import { PassThrough } from "node:stream";
import { parseS3Url } from "@redoubt/shared";
import type { ObjectStorage, StoredObject } from "../adapters/s3/index.ts";
import { messageOf } from "../archive/file-errors.ts";
import { RefusedError } from "../runtime/command-errors.ts";
import type { Progress } from "./progress.ts";
import { listProblems, type Source } from "./verify.ts";

/** The name that the manager gives a backup: its cluster, and when it started. */
const SCHEDULED_NAME = /^([\w.-]+)-(\d{8}T\d{6}Z)\.backup$/;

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
 * @returns its size
 */
export async function uploadBackup(
  storage: ObjectStorage,
  url: string,
  archive: AsyncIterable<Uint8Array>,
  check: (copy: AsyncIterable<Buffer>) => Promise<unknown>,
  progress: Progress,
): Promise<number> {
  const [sent, stored] = [createHash("sha256"), createHash("sha256")];
  const pieces = hashing(archive, (piece) => sent.update(piece));
  await storage.upload(url, whileChecked(pieces, check));
  try {
    const object = await storage.find(url);
    if (!object) throw new RefusedError(`${url} does not exist after its upload`);
    progress.step(`reading ${url} back`, object.bytes);
    for await (const piece of storage.read(object)) {
      stored.update(piece);
      progress.add(piece.length);
    }
    if (stored.digest("hex") !== sent.digest("hex")) throw new RefusedError(`${url} differs from what was uploaded`);
    return object.bytes;
  } catch (error) {
    await storage.remove(url).catch((failure: unknown) => progress.print(`warning: ${messageOf(failure)}`));
    throw error;
  }
}

/** After the loss of a machine, its operator knows the schedule's folder but not the names in it. */
async function newestIn(storage: ObjectStorage, folder: string, print: (line: string) => void): Promise<StoredObject> {
  const backups = (await storage.list(folder))
    .filter(({ url }) => url.endsWith(".backup") && parseS3Url(url))
    .sort((left, right) => right.modifiedAt - left.modifiedAt || (left.url < right.url ? 1 : -1));
  const [newest, previous] = backups;
  if (!newest) throw new RefusedError(`${folder} is neither a backup nor a folder with files named *.backup`);
  const clusterOf = ({ url }: StoredObject): string | undefined => SCHEDULED_NAME.exec(basename(url))?.[1];
  const clusters = [...new Set(backups.map(clusterOf))].filter((name) => name !== undefined);
  if (clusters.length > 1) {
    const choices = clusters.map((name) => String(backups.find((each) => clusterOf(each) === name)?.url));
    throw new RefusedError(`${folder} holds backups of several clusters; name one:${listProblems(choices)}`);
  }
  print(`the newest backup in ${folder} is ${newest.url}${previous ? `; the one before it is ${previous.url}` : ""}`);
  return newest;
}

/** @param url of a backup, or of a folder, which stands for its newest backup */
export async function openBackup(
  storage: ObjectStorage,
  url: string,
  print: (line: string) => void,
): Promise<{ readonly file: string; readonly source: Source }> {
  const object = (await storage.find(url)) ?? (await newestIn(storage, url, print));
  return { file: object.url, source: { bytes: object.bytes, read: () => storage.read(object) } };
}
