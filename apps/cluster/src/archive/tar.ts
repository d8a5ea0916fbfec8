/**
 * Tar streams of regular files. Their names may contain only letters, digits, ".", "-", "_" and "/". No part of a name starts with a
 * dot, so an entry cannot point outside its folder.
 */
import { pipeline } from "node:stream/promises";
import { extract, pack } from "tar-stream";

const BLOCK_BYTES = 512;
const NAME_BYTES = 100;
const NAME = /^(?!\.)[A-Za-z0-9._-]+(\/(?!\.)[A-Za-z0-9._-]+)*$/;
/** Two empty blocks end an archive; `tar` pads them to a record of 20. */
const END_BYTES = { min: 2 * BLOCK_BYTES, max: 22 * BLOCK_BYTES };
const TRUNCATED = "it is truncated";
const INVALID_HEADER = "an entry has an invalid header";

export interface TarEntry {
  readonly name: string;
  readonly size: number;
  readonly pieces: AsyncIterable<Buffer>;
}

/** The bytes could be read, but are not such an archive. */
export class InvalidTarError extends Error {}

export const fitsInArchive = (name: string): boolean => NAME.test(name) && name.length <= NAME_BYTES;

/** The library's streams work with Node's, but have types of their own. */
const asWritable = (stream: unknown) => stream as NodeJS.WritableStream;

/** An entry is requested only after the one before it has been read. */
export async function* packTar(entries: AsyncIterable<TarEntry>): AsyncGenerator<Buffer, void> {
  const archive = pack();
  async function fill(): Promise<void> {
    for await (const { name, size, pieces } of entries) {
      if (!NAME.test(name)) throw new RangeError(`${JSON.stringify(name)} is not a valid name in an archive`);
      await pipeline(pieces, asWritable(archive.entry({ name, size, mode: 0o600 })));
    }
    archive.finalize();
  }
  fill().catch((error: Error) => archive.destroy(error));
  yield* archive as AsyncIterable<Buffer>;
}

/**
 * Each entry must be read to its end before the next one is requested.
 * @throws InvalidTarError, or the error of the source
 */
export async function* unpackTar(source: AsyncIterable<Buffer>): AsyncGenerator<TarEntry, void> {
  const archive = extract();
  let sourceError: unknown;
  let [received, expectedAt] = [0, 0];
  // A failed source ends like a truncated one, because the library does not always pass the cause on to an entry.
  async function* input(): AsyncGenerator<Buffer, void> {
    try {
      for await (const piece of source) {
        received += piece.length;
        yield piece;
      }
    } catch (error) {
      sourceError = error;
    }
  }
  async function* explained<Item>(items: AsyncIterable<Item>): AsyncGenerator<Item, void> {
    try {
      yield* items;
    } catch {
      throw sourceError ?? new InvalidTarError(received < expectedAt + END_BYTES.min ? TRUNCATED : INVALID_HEADER);
    }
  }
  pipeline(input(), asWritable(archive)).catch(() => undefined);
  for await (const entry of explained(archive)) {
    const { name, size, type } = entry.header;
    // The library skips empty blocks, at which `tar` stops, and extended headers, which no backup has.
    if (type !== "file" || !NAME.test(name) || !Number.isSafeInteger(size) || entry.offset !== expectedAt)
      throw new InvalidTarError(INVALID_HEADER);
    expectedAt += (1 + Math.ceil(size / BLOCK_BYTES)) * BLOCK_BYTES;
    yield { name, size, pieces: explained(entry as AsyncIterable<Buffer>) };
  }
  if (sourceError !== undefined) throw sourceError;
  if (received < expectedAt + END_BYTES.min) throw new InvalidTarError(TRUNCATED);
  if (received > expectedAt + END_BYTES.max) throw new InvalidTarError("it does not end after its last entry");
}
