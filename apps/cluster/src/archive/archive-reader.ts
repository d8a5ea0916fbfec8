/** Reads a backup entry by entry and compares every entry with its checksum. */
import { createHash } from "node:crypto";
import { createReadStream } from "node:fs";
import { pipeline, Readable } from "node:stream";
import { createGunzip } from "node:zlib";
import { collect } from "./byte-reader.ts";
import type { SpareCpu } from "../runtime/spare-cpu.ts";
import { type BackupKey, decrypt } from "./encryption.ts";
import { fileError } from "./file-errors.ts";
import { ABOUT_FILE, type About, damagedFile, foreignFile, readAbout, SUMS_FILE } from "./format.ts";
import { InvalidTarError, type TarEntry, unpackTar } from "./tar.ts";

/** Limit for the manifest and the checksums. */
const TEXT_BYTES_MAX = 256 * 1024 * 1024;
const PIECE_BYTES = 1024 * 1024;

export interface ArchiveVisitor {
  /** Called first. */
  about(about: About): Promise<void>;
  /** Must read all of `pieces`. */
  file(name: string, pieces: AsyncIterable<Buffer>, size: number): Promise<void>;
}

export interface ReadOptions {
  readonly key?: BackupKey | undefined;
  /** The content of a backup that is not a local file. */
  readonly pieces?: AsyncIterable<Buffer> | undefined;
  readonly signal?: AbortSignal;
  readonly spare?: SpareCpu | undefined;
  /** Called with the size of each piece that is read from the file. */
  readonly onBytes?: (bytes: number) => void;
}

/**
 * Resolves if every entry is present and unchanged.
 * @throws RefusedError that describes what is wrong with the file
 */
export async function readArchive(file: string, visitor: ArchiveVisitor, options: ReadOptions = {}): Promise<About> {
  const source = options.pieces
    ? Readable.from(options.pieces)
    : createReadStream(file, { highWaterMark: PIECE_BYTES });
  async function* stored(): AsyncGenerator<Buffer, void> {
    try {
      for await (const piece of source as AsyncIterable<Buffer>) {
        options.signal?.throwIfAborted();
        options.onBytes?.(piece.length);
        yield piece;
        await options.spare?.rest();
      }
    } catch (error) {
      throw fileError(error, "read", file);
    }
  }
  // An error destroys the last stream, and so reaches its reader.
  const plain = pipeline(
    decrypt(file, stored(), options.key),
    createGunzip({ chunkSize: PIECE_BYTES }),
    () => undefined,
  );
  try {
    return await visit(file, unpackTar(plain), visitor);
  } catch (error) {
    throw explained(file, error);
  } finally {
    source.destroy();
    plain.destroy();
  }
}

function explained(file: string, error: unknown): unknown {
  const { code, message } = error as NodeJS.ErrnoException;
  if (code === "Z_BUF_ERROR") return damagedFile(file, "it is truncated");
  if (String(code).startsWith("Z_")) return /header/.test(message) ? foreignFile(file) : damagedFile(file, message);
  return error;
}

async function visit(file: string, entries: AsyncIterable<TarEntry>, visitor: ArchiveVisitor): Promise<About> {
  const sums = new Map<string, string>();
  let about: About | undefined;
  async function take({ name, size, pieces }: TarEntry): Promise<void> {
    if (!about && name !== ABOUT_FILE) throw foreignFile(file);
    if (sums.has(SUMS_FILE)) throw damagedFile(file, `the archive does not end after ${SUMS_FILE}`);
    if (sums.has(name)) throw damagedFile(file, `${name} occurs twice`);
    if ([ABOUT_FILE, SUMS_FILE].includes(name) && size > TEXT_BYTES_MAX)
      throw damagedFile(file, `${name} is too large`);
    const hash = createHash("sha256");
    let read = 0;
    async function* hashed(): AsyncGenerator<Buffer, void> {
      for await (const piece of pieces) {
        read += piece.length;
        hash.update(piece);
        yield piece;
      }
    }
    if (name === SUMS_FILE) compare(file, sums, (await collect(hashed())).toString());
    else if (name === ABOUT_FILE) {
      about = readAbout(file, (await collect(hashed())).toString());
      await visitor.about(about);
    } else await visitor.file(name, hashed(), size);
    if (read < size) throw new Error(`${name} was not read to its end`);
    sums.set(name, hash.digest("hex"));
  }
  try {
    for await (const entry of entries) await take(entry);
  } catch (error) {
    if (!(error instanceof InvalidTarError)) throw error;
    if (about) throw damagedFile(file, error.message);
  }
  if (!about) throw foreignFile(file);
  if (!sums.has(SUMS_FILE)) throw damagedFile(file, `${SUMS_FILE} is missing`);
  return about;
}

function compare(file: string, sums: ReadonlyMap<string, string>, text: string): void {
  const expected = new Map(
    text.split("\n").flatMap((line) => (line === "" ? [] : [[line.slice(66), line.slice(0, 64)]])),
  );
  for (const [name, sum] of expected) {
    if (!sums.has(name)) throw damagedFile(file, `${name} is missing`);
    if (sums.get(name) !== sum) throw damagedFile(file, `${name} does not match its checksum`);
  }
  const added = [...sums.keys()].find((name) => !expected.has(name));
  if (added !== undefined) throw damagedFile(file, `${added} has no checksum`);
}
