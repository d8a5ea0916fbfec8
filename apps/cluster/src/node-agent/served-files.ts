/** The agent's side of file transfers. The manager can reach only a few folders, none of which holds keys. */
import { createHash } from "node:crypto";
import { constants, createReadStream, existsSync } from "node:fs";
import { lstat, mkdir, open, readdir, realpath, rename, rm } from "node:fs/promises";
import { dirname, join, normalize } from "node:path";
import type { Calls } from "../runtime/calls/calls.ts";
import {
  LISTED_FILES_MAX,
  listFiles,
  pieceOf,
  readPiece,
  removePath,
  writePiece,
} from "../runtime/calls/file-operations.ts";

const READABLE = ["transfers", "isolated", "logs", "drills"];
const WRITABLE = ["transfers"];
const REMOVABLE = ["transfers", "isolated"];
/** A drill's process owns some of these files, and could replace one with a link or a pipe. */
const READ_FLAGS = constants.O_RDONLY | constants.O_NOFOLLOW | constants.O_NONBLOCK;

/** The absolute path, if it is inside one of the folders even when links are followed. The folder itself may be a link. */
async function located(data: string, path: string, folders: readonly string[]): Promise<string> {
  const [top = ""] = normalize(path).split("/");
  const refusal = new Error(`${path} is outside ${folders.map((folder) => `${folder}/`).join(", ")}`);
  if (!folders.includes(top)) throw refusal;
  const [folder, file] = [join(data, top), join(data, path)];
  if (!existsSync(folder)) return file;
  let existing = file;
  while (!existsSync(existing)) existing = dirname(existing);
  if (!`${await realpath(existing)}/`.startsWith(`${await realpath(folder)}/`)) throw refusal;
  return file;
}

async function write(file: string, offset: number, bytes: Uint8Array, sha256: string | null): Promise<void> {
  const draft = `${file}.part`;
  await mkdir(dirname(file), { recursive: true, mode: 0o700 });
  try {
    const handle = await open(draft, offset === 0 ? "w" : "a", 0o600);
    try {
      if ((await handle.stat()).size !== offset) throw new Error(`a piece of ${file} is missing`);
      await handle.writeFile(bytes);
      if (sha256 === null) return;
      await handle.sync();
    } finally {
      await handle.close();
    }
    const hash = createHash("sha256");
    for await (const chunk of createReadStream(draft)) hash.update(chunk as Buffer);
    if (hash.digest("hex") !== sha256) throw new Error(`${file} does not match its checksum`);
    await rename(draft, file);
  } catch (error) {
    await rm(draft, { force: true });
    throw error;
  }
}

async function list(folder: string): Promise<{ path: string; bytes: number }[]> {
  const files: { path: string; bytes: number }[] = [];
  const folders = existsSync(folder) ? [""] : [];
  for (const below of folders) {
    for (const name of (await readdir(join(folder, below))).sort()) {
      const path = join(below, name);
      const stat = await lstat(join(folder, path)).catch(() => undefined);
      if (stat?.isDirectory()) folders.push(path);
      else if (stat?.isFile()) files.push({ path, bytes: stat.size });
      if (files.length + folders.length > LISTED_FILES_MAX)
        throw new Error(`${folder} has more than ${LISTED_FILES_MAX} entries`);
    }
  }
  return files;
}

export function serveFiles(calls: Calls, data: string): void {
  calls.answer(readPiece, async ({ path, offset }) => pieceOf(await located(data, path, READABLE), offset, READ_FLAGS));
  calls.answer(listFiles, async ({ path }) => list(await located(data, path, READABLE)));
  calls.answer(writePiece, async ({ path, offset, bytes, sha256 }) => {
    await located(data, `${path}.part`, WRITABLE);
    await write(await located(data, path, WRITABLE), offset, bytes, sha256);
    return null;
  });
  calls.answer(removePath, async ({ path }) => {
    await rm(await located(data, path, REMOVABLE), { recursive: true, force: true });
    return null;
  });
}
