/**
 * The archives of isolated servers: `<id>.tar.gz`, with its metadata in `<id>.json`. Their number and size are limited
 * so that they cannot fill the disk; the oldest are deleted first.
 */
import { replaceFile } from "../adapters/disk/replace-file.ts";
import { createHash } from "node:crypto";
import { createReadStream, existsSync, mkdirSync, readdirSync, readFileSync, rmSync } from "node:fs";
import { statfs } from "node:fs/promises";
import { join } from "node:path";
import { z } from "zod";
import { tryOr } from "../adapters/try-or.ts";
import type { IsolationArchive } from "./isolation-archive.ts";

/** Archives of isolated servers. @limit Retention */
export const ARCHIVES_MAX = 10;
/** Archives of isolated servers, in total. @limit Retention */
export const ARCHIVES_BYTES_MAX = 5 * 2 ** 30;
/** Disk space reserved for journals and databases, whatever an archive needs. */
export const FREE_BYTES_MIN = 2 * 2 ** 30;

/** The requester of a drill's archive. It is removed by the next capture, so that drills do not evict real evidence. */
export const BY_DRILL = "drill";

export const ARCHIVE_ID = /^[a-z][a-z0-9-]{0,90}$/;

const archiveSchema = z.object({
  archiveId: z.string().regex(ARCHIVE_ID),
  server: z.string(),
  component: z.string(),
  node: z.string(),
  isolatedAt: z.string(),
  reason: z.string(),
  by: z.string(),
  bytes: z.number(),
  sha256: z.string(),
  memoryBytes: z.number(),
  leftOut: z.array(z.string()),
  failure: z.string().nullable(),
}) satisfies z.ZodType<IsolationArchive>;

export const archiveFile = (folder: string, archiveId: string): string => join(folder, `${archiveId}.tar.gz`);
const aboutFile = (folder: string, archiveId: string): string => join(folder, `${archiveId}.json`);

/** Newest first. Skips files that are not archives. */
export function listArchives(folder: string): IsolationArchive[] {
  if (!existsSync(folder)) return [];
  const files = readdirSync(folder).filter((name) => name.endsWith(".json"));
  const archives = files.flatMap((name) => readAbout(join(folder, name)) ?? []);
  return archives.sort((one, other) => (one.isolatedAt < other.isolatedAt ? 1 : -1));
}

function readAbout(file: string): IsolationArchive | undefined {
  return tryOr(() => archiveSchema.parse(JSON.parse(readFileSync(file, "utf8"))), undefined);
}

/**
 * The oldest archives, which must be removed to fit another of this size.
 * @param archives newest first
 */
export function surplus(archives: readonly IsolationArchive[], bytes: number, bytesMax = ARCHIVES_BYTES_MAX) {
  let kept = bytes;
  const at = archives.findIndex((archive, index) => {
    kept += archive.bytes;
    return index + 1 >= ARCHIVES_MAX || kept > bytesMax;
  });
  return at < 0 ? [] : archives.slice(at);
}

export function removeArchive(folder: string, archiveId: string): void {
  rmSync(archiveFile(folder, archiveId), { force: true });
  rmSync(aboutFile(folder, archiveId), { force: true });
}

/** Removes old archives until another of this size fits. @returns the bytes available for it */
export async function freeSpace(folder: string, bytes: number): Promise<number> {
  mkdirSync(folder, { recursive: true, mode: 0o700 });
  for (const { archiveId, by } of listArchives(folder)) if (by === BY_DRILL) removeArchive(folder, archiveId);
  const archives = listArchives(folder);
  for (const { archiveId } of surplus(archives, bytes)) removeArchive(folder, archiveId);
  for (;;) {
    const { bavail, bsize } = await statfs(folder);
    const capacity = bavail * bsize - FREE_BYTES_MIN;
    const oldest = listArchives(folder).at(-1);
    if (capacity >= bytes || !oldest) return Math.max(0, Math.min(bytes, capacity));
    removeArchive(folder, oldest.archiveId);
  }
}

export function writeDescription(folder: string, archive: IsolationArchive): void {
  replaceFile(aboutFile(folder, archive.archiveId), JSON.stringify(archive), {
    mode: 0o600,
    flush: false,
    folderMode: 0o700,
  });
}

export async function hashOf(file: string): Promise<string> {
  const hash = createHash("sha256");
  for await (const piece of createReadStream(file)) hash.update(piece as Buffer);
  return hash.digest("hex");
}
