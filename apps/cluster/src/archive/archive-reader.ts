/** Reads a backup entry by entry and compares every entry with its checksum. */
import { createHash } from "node:crypto";
import { createReadStream } from "node:fs";
import { pipeline, Readable } from "node:stream";
import { createGunzip } from "node:zlib";
import { ByteReader, collect } from "./byte-reader.ts";
import { type BackupKey, decrypt } from "./encryption.ts";
import { fileError } from "./file-errors.ts";
import { ABOUT_FILE, type About, damagedFile, foreignFile, readAbout, SUMS_FILE } from "./format.ts";
import { BLOCK_BYTES, decodeTarHeader, paddingOf } from "./tar.ts";

/** Limit for the manifest and the checksums. */
const TEXT_BYTES_MAX = 256 * 1024 * 1024;
/** Two empty blocks end an archive; `tar` pads them to a record of 20. */
const END_BYTES = { min: 2 * BLOCK_BYTES, max: 22 * BLOCK_BYTES };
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
    return await visit(file, new ByteReader(plain), visitor);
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

async function visit(file: string, reader: ByteReader, visitor: ArchiveVisitor): Promise<About> {
  const sums = new Map<string, string>();
  let about: About | undefined;
  for (;;) {
    const header = await reader.read(BLOCK_BYTES);
    const entry = decodeTarHeader(header);
    if (!about && entry?.name !== ABOUT_FILE) throw foreignFile(file);
    if (!entry) throw damagedFile(file, noEntryBecause(header));
    const { name, size } = entry;
    const isText = name === ABOUT_FILE || name === SUMS_FILE;
    if (sums.has(name)) throw damagedFile(file, `${name} occurs twice`);
    if (isText && size > TEXT_BYTES_MAX) throw damagedFile(file, `${name} is too large`);
    const hash = createHash("sha256");
    let read = 0;
    async function* pieces(): AsyncGenerator<Buffer, void> {
      for await (const piece of reader.take(size)) {
        read += piece.length;
        hash.update(piece);
        yield piece;
      }
      if (read < size) throw damagedFile(file, "it is truncated");
    }
    if (name === SUMS_FILE && about) {
      compare(file, sums, (await collect(pieces())).toString());
      await reader.read(paddingOf(size));
      const end = await reader.read(END_BYTES.max + 1);
      if (end.length < END_BYTES.min || end.length > END_BYTES.max || !isEmpty(end))
        throw damagedFile(file, `the archive does not end after ${SUMS_FILE}`);
      return about;
    }
    if (isText) {
      about = readAbout(file, (await collect(pieces())).toString());
      await visitor.about(about);
    } else await visitor.file(name, pieces(), size);
    await reader.read(paddingOf(size));
    sums.set(name, hash.digest("hex"));
  }
}

const isEmpty = (bytes: Buffer): boolean => bytes.every((byte) => byte === 0);

function noEntryBecause(header: Buffer): string {
  if (header.length < BLOCK_BYTES) return "it is truncated";
  return isEmpty(header) ? `${SUMS_FILE} is missing` : "an entry has an invalid header";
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
