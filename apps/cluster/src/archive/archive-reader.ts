/** Reads a backup's file entry by entry and compares all of it with its checksums. */
import { createHash } from "node:crypto";
import { createReadStream } from "node:fs";
import { createGunzip } from "node:zlib";
import { RefusedError } from "../runtime/command-errors.ts";
import { ABOUT_FILE, type About, damagedFile, foreignFile, readAbout, SUMS_FILE } from "./format.ts";
import { BLOCK_BYTES, decodeTarHeader, paddingOf } from "./tar.ts";

/** More than the longest text of ours. */
const TEXT_BYTES_MAX = 256 * 1024 * 1024;

/** Bytes in the portions in which they are asked for. */
class Bytes {
  readonly #source: AsyncIterator<Buffer>;
  #rest: Buffer = Buffer.alloc(0);

  constructor(source: AsyncIterable<Buffer>) {
    this.#source = source[Symbol.asyncIterator]();
  }

  /** The next `size` bytes in pieces; fewer only at the end. */
  async *take(size: number): AsyncGenerator<Buffer, void> {
    for (let missing = size; missing > 0; ) {
      if (this.#rest.length === 0) {
        const next = await this.#source.next();
        if (next.done) return;
        this.#rest = next.value;
      }
      const piece = this.#rest.subarray(0, missing);
      this.#rest = this.#rest.subarray(piece.length);
      missing -= piece.length;
      yield piece;
    }
  }

  async whole(size: number): Promise<Buffer> {
    const pieces: Buffer[] = [];
    for await (const piece of this.take(size)) pieces.push(piece);
    return Buffer.concat(pieces);
  }
}

export interface ArchiveVisitor {
  /** Called first. */
  about(about: About): Promise<void>;
  /** One file; all of `pieces` must be read. */
  file(name: string, pieces: AsyncIterable<Buffer>): Promise<void>;
}

/** Reads all of it and does nothing: whoever restores it should know first that it is whole. */
export const verifyArchive = (file: string): Promise<About> =>
  readArchive(file, {
    about: async () => undefined,
    async file(_name, pieces) {
      for await (const _piece of pieces);
    },
  });

/**
 * Resolves when everything was there and as it was written.
 * @throws RefusedError that says what is wrong with the file
 */
export async function readArchive(file: string, visitor: ArchiveVisitor): Promise<About> {
  const source = createReadStream(file);
  const plain = source.pipe(createGunzip());
  source.once("error", (error) => plain.destroy(error));
  try {
    return await visit(file, new Bytes(plain), visitor);
  } catch (error) {
    throw explained(file, error);
  } finally {
    source.destroy();
    plain.destroy();
  }
}

function explained(file: string, error: unknown): unknown {
  const { code, message } = error as NodeJS.ErrnoException;
  if (code === "ENOENT") return new RefusedError(`${file} does not exist`);
  if (code === "EISDIR") return new RefusedError(`${file} is a folder; a backup's file expected`);
  if (code === "Z_BUF_ERROR") return damagedFile(file, "its end is missing");
  if (code?.startsWith("Z_")) return /header/.test(message) ? foreignFile(file) : damagedFile(file, message);
  return error;
}

async function visit(file: string, bytes: Bytes, visitor: ArchiveVisitor): Promise<About> {
  const sums = new Map<string, string>();
  let about: About | undefined;
  for (;;) {
    const header = await bytes.whole(BLOCK_BYTES);
    const entry = decodeTarHeader(header);
    if (!about && entry?.name !== ABOUT_FILE) throw foreignFile(file);
    if (!entry)
      throw damagedFile(
        file,
        header.length < BLOCK_BYTES ? "its end is missing" : "what follows is not what was saved",
      );
    const { name, size } = entry;
    const isText = name === ABOUT_FILE || name === SUMS_FILE;
    if (sums.has(name) || (isText && size > TEXT_BYTES_MAX)) throw damagedFile(file, `${name} cannot be so`);
    const hash = createHash("sha256");
    let read = 0;
    async function* pieces(): AsyncGenerator<Buffer, void> {
      for await (const piece of bytes.take(size)) {
        read += piece.length;
        hash.update(piece);
        yield piece;
      }
      if (read < size) throw damagedFile(file, "its end is missing");
    }
    if (isText) {
      const text = (await bytes.whole(size)).toString();
      hash.update(text);
      if (name === SUMS_FILE && about) {
        compare(file, sums, text);
        await bytes.whole(paddingOf(size));
        if ((await bytes.whole(2 * BLOCK_BYTES + 1)).length !== 2 * BLOCK_BYTES)
          throw damagedFile(file, "its end is not its end");
        return about;
      }
      about = readAbout(file, text);
      await visitor.about(about);
    } else await visitor.file(name, pieces());
    await bytes.whole(paddingOf(size));
    sums.set(name, hash.digest("hex"));
  }
}

function compare(file: string, sums: ReadonlyMap<string, string>, text: string): void {
  const expected = new Map(
    text.split("\n").flatMap((line) => (line === "" ? [] : [[line.slice(66), line.slice(0, 64)]])),
  );
  for (const [name, sum] of expected)
    if (sums.get(name) !== sum) throw damagedFile(file, `${name} is not what was saved`);
  const added = [...sums.keys()].find((name) => !expected.has(name));
  if (added !== undefined) throw damagedFile(file, `${added} was added to it`);
}
