/**
 * Collects files for an archive, with sanitised names that cannot escape the folder on extraction. Links and devices
 * are listed but not followed.
 */
import { constants, type Dirent, lstatSync, readdirSync, readlinkSync } from "node:fs";
import { open } from "node:fs/promises";
import { join } from "node:path";
import { STORE_FOLDER } from "../adapters/store/store-folder.ts";
import { tryOr } from "../adapters/try-or.ts";
import type { ReadContent } from "../archive/archive-writer.ts";

const FILES_MAX = 5_000;
const NAMES_MAX = 20_000;
const NAME_MAX = 90;
const PIECE_BYTES = 1_048_576;

export interface CapturedFile {
  /** Its name in the archive; absent if it is not included. */
  readonly name?: string;
  readonly path: string;
  readonly size: number;
  readonly mode: string;
  readonly modifiedAt: string;
  /** A symbolic link's target. */
  readonly leadsTo?: string;
}

export interface CapturedFiles {
  readonly files: readonly CapturedFile[];
  readonly contents: readonly ReadContent[];
  /** The number of files omitted because of the limits. */
  readonly leftOut: number;
}

/**
 * A unique, safe name for a path: unsafe characters and leading dots become "_". A name that is taken or too long is
 * replaced by a numbered one.
 */
export function safeName(folder: string, path: string, taken: ReadonlySet<string>): string {
  const plain = path
    .split("/")
    .map((part) => part.replace(/[^A-Za-z0-9._-]/g, "_").replace(/^\./, "_"))
    .join("/");
  const name = `${folder}/${plain}`;
  return name.length <= NAME_MAX && !taken.has(name) ? name : `${folder}/file-${taken.size}`;
}

/**
 * Every file below these folders, smallest first. A store comes last: its many small files would displace the journal that it is derived from.
 * @param folders keyed by their names in the archive
 */
export function capturedFiles(
  folders: Readonly<Record<string, string>>,
  bytesMax: number,
  isWanted: (path: string) => boolean = () => true,
): CapturedFiles {
  const found = Object.entries(folders).flatMap(([folder, root]) =>
    namesBelow(root).flatMap((path) => {
      const stats = lstatSync(join(root, path), { throwIfNoEntry: false });
      return stats && !stats.isDirectory() && isWanted(join(root, path)) ? [{ folder, root, path, stats }] : [];
    }),
  );
  const taken = new Set<string>();
  const files: CapturedFile[] = [];
  const contents: ReadContent[] = [];
  let bytes = 0;
  let leftOut = 0;
  const rankOf = (path: string): number => Number(path.startsWith(`journal/${STORE_FOLDER}/`));
  found.sort((one, other) => rankOf(one.path) - rankOf(other.path) || one.stats.size - other.stats.size);
  for (const { folder, root, path, stats } of found) {
    const { size } = stats;
    const whole = join(root, path);
    const file = {
      path: whole,
      size,
      mode: (stats.mode & 0o7777).toString(8),
      modifiedAt: stats.mtime.toISOString(),
      ...(stats.isSymbolicLink() && { leadsTo: readlinkSync(whole) }),
    };
    const isKept = stats.isFile() && contents.length < FILES_MAX && bytes + size <= bytesMax;
    if (stats.isFile() && !isKept) leftOut += 1;
    if (!isKept) {
      files.push(file);
      continue;
    }
    const name = safeName(folder, path, taken);
    taken.add(name);
    bytes += size;
    files.push({ name, ...file });
    contents.push({ name, size, read: () => readFile(whole, size) });
  }
  return { files, contents, leftOut };
}

/** Lists relative paths without following links, which a recursive `readdir` would do. */
function namesBelow(root: string): string[] {
  const names: string[] = [];
  const folders = [""];
  for (const folder of folders) {
    for (const entry of entriesOf(join(root, folder))) {
      const path = join(folder, entry.name);
      if (entry.isDirectory()) folders.push(path);
      else names.push(path);
    }
    if (names.length + folders.length > NAMES_MAX) break;
  }
  return names;
}

function entriesOf(folder: string): Dirent[] {
  return tryOr(() => readdirSync(folder, { withFileTypes: true }), []);
}

/** Yields exactly `size` bytes, padding with zeros if the file has shrunk or is gone. */
async function* readFile(path: string, size: number): AsyncGenerator<Buffer, void> {
  const file = await open(path, constants.O_RDONLY | constants.O_NOFOLLOW | constants.O_NONBLOCK).catch(
    () => undefined,
  );
  try {
    for (let at = 0; at < size; at += PIECE_BYTES) {
      const piece = Buffer.alloc(Math.min(PIECE_BYTES, size - at));
      await file?.read(piece, 0, piece.length, at);
      yield piece;
    }
  } finally {
    await file?.close();
  }
}
