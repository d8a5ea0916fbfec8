/** Writes a backup's file: one piece in memory at a time, there whole or not at all, readable by its owner only. */
import { createHash } from "node:crypto";
import {
  createReadStream,
  createWriteStream,
  existsSync,
  openSync,
  renameSync,
  rmSync,
  statSync,
  type WriteStream,
} from "node:fs";
import { pipeline } from "node:stream/promises";
import { constants, createGzip } from "node:zlib";
import { RefusedError } from "../runtime/command-errors.ts";
import { SUMS_FILE } from "./format.ts";
import { BLOCK_BYTES, encodeTarHeader, paddingOf } from "./tar.ts";

/** So many bytes, as they are read. */
export interface ReadContent {
  readonly name: string;
  readonly size: number;
  readonly read: () => AsyncIterable<Buffer>;
}

/** A file that does not change any more, a text, or what is read. */
export type Content =
  | { readonly name: string; readonly path: string }
  | { readonly name: string; readonly text: string }
  | ReadContent;

const sizeOf = (content: Content): number => {
  if ("size" in content) return content.size;
  return "path" in content ? statSync(content.path).size : Buffer.byteLength(content.text);
};

function piecesOf(content: Content, size: number): AsyncIterable<Buffer> | readonly Buffer[] {
  if ("text" in content) return [Buffer.from(content.text)];
  if (size === 0) return [];
  return "read" in content ? content.read() : createReadStream(content.path, { end: size - 1 });
}

async function* tarOf(contents: AsyncIterable<Content> | Iterable<Content>): AsyncGenerator<Uint8Array, void> {
  const sums: string[] = [];
  const now = Date.now();
  async function* entry(content: Content): AsyncGenerator<Uint8Array, void> {
    const size = sizeOf(content);
    yield encodeTarHeader({ name: content.name, size }, now);
    const hash = createHash("sha256");
    let read = 0;
    for await (const piece of piecesOf(content, size)) {
      read += piece.length;
      hash.update(piece);
      yield piece;
    }
    if (read !== size) throw new Error(`${content.name} had another size when it was read`);
    yield Buffer.alloc(paddingOf(size));
    sums.push(`${hash.digest("hex")}  ${content.name}\n`);
  }
  for await (const content of contents) yield* entry(content);
  yield* entry({ name: SUMS_FILE, text: sums.join("") });
  yield Buffer.alloc(2 * BLOCK_BYTES);
}

/** There when this returns: whoever removes it after a failure removes it for good. */
export const newFile = (path: string, mode: number): WriteStream =>
  createWriteStream(path, { fd: openSync(path, "wx", mode), flush: true });

/**
 * @returns the size of the file
 * @throws RefusedError when there is a file of that name
 */
export async function writeArchive(
  file: string,
  contents: AsyncIterable<Content> | Iterable<Content>,
  signal?: AbortSignal,
): Promise<number> {
  if (existsSync(file)) throw new RefusedError(`${file} exists already; name another file`);
  const draft = `${file}.part`;
  rmSync(draft, { force: true });
  try {
    const packed = createGzip({ level: constants.Z_BEST_SPEED });
    await pipeline(tarOf(contents), packed, newFile(draft, 0o600), { ...(signal && { signal }) });
    renameSync(draft, file);
    return statSync(file).size;
  } catch (error) {
    rmSync(draft, { force: true });
    throw error;
  }
}
