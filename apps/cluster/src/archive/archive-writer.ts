/** Writes an archive as a stream. The file appears complete or not at all, and only its owner can read it. */
import { createHash } from "node:crypto";
import {
  closeSync,
  createWriteStream,
  fstatSync,
  lstatSync,
  openSync,
  renameSync,
  rmSync,
  statSync,
  type WriteStream,
} from "node:fs";
import { open } from "node:fs/promises";
import { dirname } from "node:path";
import { addAbortSignal, Readable } from "node:stream";
import { pipeline } from "node:stream/promises";
import { tryOr } from "../adapters/try-or.ts";
import { RefusedError } from "../runtime/command-errors.ts";
import type { SpareCpu } from "../runtime/spare-cpu.ts";
import { type BackupKey, encrypt } from "./encryption.ts";
import { fileError } from "./file-errors.ts";
import { SUMS_FILE } from "./format.ts";
import { gzip } from "./gzip.ts";
import { packTar, type TarEntry } from "./tar.ts";

/** An entry of known size that is read lazily. */
export interface ReadContent {
  readonly name: string;
  readonly size: number;
  readonly read: () => AsyncIterable<Buffer>;
}

export type Content = { readonly name: string; readonly text: string } | ReadContent;

export interface WriteOptions {
  readonly key?: BackupKey | undefined;
  /** Called with the finished draft. If it rejects, the draft is removed. */
  readonly check?: (draft: string) => Promise<unknown>;
  readonly spare?: SpareCpu | undefined;
}

async function* entriesOf(contents: AsyncIterable<Content> | Iterable<Content>): AsyncGenerator<TarEntry, void> {
  const sums: string[] = [];
  async function* piecesOf(content: Content, size: number): AsyncGenerator<Buffer, void> {
    const hash = createHash("sha256");
    let read = 0;
    const pieces = "text" in content ? [Buffer.from(content.text)] : size === 0 ? [] : content.read();
    for await (const piece of pieces) {
      read += piece.length;
      hash.update(piece);
      yield piece;
    }
    if (read !== size) throw new Error(`${content.name} changed its size while it was read`);
    sums.push(`${hash.digest("hex")}  ${content.name}\n`);
  }
  function entry(content: Content): TarEntry {
    const size = "text" in content ? Buffer.byteLength(content.text) : content.size;
    return { name: content.name, size, pieces: piecesOf(content, size) };
  }
  for await (const content of contents) yield entry(content);
  yield entry({ name: SUMS_FILE, text: sums.join("") });
}

/** The bytes of an archive. */
export async function* archiveOf(
  contents: AsyncIterable<Content> | Iterable<Content>,
  key: BackupKey | undefined,
  signal?: AbortSignal,
  spare?: SpareCpu,
): AsyncGenerator<Uint8Array, void> {
  // The rests come before the stream's buffer. Otherwise the next blocks would be read and compressed during each of them.
  async function* rested(): AsyncGenerator<Buffer, void> {
    for await (const piece of gzip(packTar(entriesOf(contents)))) {
      yield piece;
      await spare?.rest();
    }
  }
  const packed = Readable.from(rested(), { highWaterMark: 2 });
  if (signal) addAbortSignal(signal, packed);
  try {
    yield* key ? encrypt(packed, key) : packed;
  } finally {
    packed.destroy();
  }
}

/** Creates the file synchronously, so that a clean-up after a failure cannot race with its creation. */
export const newFile = (path: string, mode: number): WriteStream =>
  createWriteStream(path, { fd: openSync(path, "wx", mode), flush: true });

/** Makes the names in a folder durable, on file systems that support it. */
export async function syncFolder(folder: string): Promise<void> {
  const handle = await open(folder, "r").catch(() => undefined);
  try {
    await handle?.sync();
  } catch (error) {
    if (!["EINVAL", "ENOTSUP"].includes((error as NodeJS.ErrnoException).code ?? "")) throw error;
  } finally {
    await handle?.close();
  }
}

/** A dangling link counts too. */
export function refuseExisting(file: string): void {
  if (lstatSync(file, { throwIfNoEntry: false })) throw new RefusedError(`${file} already exists; choose another name`);
}

export const draftOf = (file: string): string => `${file}.part`;

/**
 * @returns the size of the file
 * @throws RefusedError if the file exists or cannot be written, or the signal's reason
 */
export async function writeArchive(
  file: string,
  contents: AsyncIterable<Content> | Iterable<Content>,
  signal?: AbortSignal,
  { key, check, spare }: WriteOptions = {},
): Promise<number> {
  try {
    refuseExisting(file);
    await withDraft(file, async (draft, output) => {
      await pipeline(archiveOf(contents, key, signal, spare), output, { ...(signal && { signal }) });
      await check?.(draft);
    });
    await syncFolder(dirname(file));
    return statSync(file).size;
  } catch (error) {
    // What an aborted pipeline throws depends on the stage that noticed first, and on the version of Node.js.
    signal?.throwIfAborted();
    const { syscall = "" } = error as NodeJS.ErrnoException;
    // Errors of the sources are not the target's.
    throw syscall === "read" ? error : fileError(error, "write", file);
  }
}

/** Renames the draft to `file` after the work, or removes it. A draft that another backup has put in its place is left alone. */
async function withDraft(file: string, work: (draft: string, output: WriteStream) => Promise<void>): Promise<void> {
  const draft = draftOf(file);
  rmSync(draft, { force: true });
  const output = newFile(draft, 0o600);
  let isOwn = true;
  try {
    // While the draft is open, no other file can get its inode number.
    const held = openSync(draft, "r");
    try {
      await work(draft, output);
    } finally {
      isOwn = isOpenAs(draft, held);
      closeSync(held);
    }
    if (!isOwn) throw new RefusedError(`${draft} was removed or replaced, probably by another backup to the same file`);
    refuseExisting(file);
    renameSync(draft, file);
  } catch (error) {
    if (isOwn) rmSync(draft, { force: true });
    throw error;
  }
}

function isOpenAs(path: string, descriptor: number): boolean {
  return tryOr(() => lstatSync(path, { bigint: true }).ino === fstatSync(descriptor, { bigint: true }).ino, false);
}
