import { Readable } from "node:stream";
import { type Header, pack } from "tar-stream";
import { expect, test } from "vitest";
import { collect } from "./byte-reader.ts";
import { packTar, unpackTar } from "./tar.ts";

const PIECE = Buffer.alloc(2 ** 24);

async function sizesIn(source: AsyncIterable<Buffer>, onPiece?: () => void): Promise<Record<string, number>> {
  const sizes: Record<string, number> = {};
  for await (const { name, pieces } of unpackTar(source))
    for await (const piece of pieces) {
      sizes[name] = (sizes[name] ?? 0) + piece.length;
      onPiece?.();
    }
  return sizes;
}

function tarOf(header: Partial<Header> = {}): Promise<Buffer> {
  const archive = pack();
  archive.entry({ name: "first" }, "x".repeat(600));
  archive.entry({ name: "second", ...header }, "");
  archive.finalize();
  return collect(archive as AsyncIterable<Buffer>);
}

test("an entry of 9 GiB is streamed, with few pieces in memory", async () => {
  const size = 9 * 2 ** 30 + 1;
  let ahead = 0;
  async function* pieces(): AsyncGenerator<Buffer, void> {
    for (let left = size; left > 0; left -= PIECE.length) {
      expect(++ahead).toBeLessThan(10);
      yield PIECE.subarray(0, left);
    }
  }
  const small = { name: "small", size: 1, pieces: Readable.from([Buffer.of(1)]) };
  const archive = packTar(Readable.from([{ name: "large", size, pieces: pieces() }, small]));
  expect(await sizesIn(archive, () => ahead--)).toEqual({ large: size, small: 1 });
});

test.each<Partial<Header>>([
  { name: "../outside" },
  { name: "/outside" },
  { type: "symlink", linkname: "first" },
  { type: "directory" },
  { pax: { size: "512" } },
])("an entry with %j is refused", async (header) => {
  await expect(sizesIn(Readable.from(await tarOf(header)))).rejects.toThrow("invalid header");
});

test("nothing may follow the end of an archive", async () => {
  const whole = await tarOf();
  await expect(sizesIn(Readable.from([whole, whole]))).rejects.toThrow("invalid header");
  await expect(sizesIn(Readable.from([whole, Buffer.alloc(20_480)]))).rejects.toThrow("does not end");
});

test("a source that ends or fails anywhere is reported with its cause", async () => {
  const whole = await tarOf();
  async function* failing(length: number): AsyncGenerator<Buffer, void> {
    yield whole.subarray(0, length);
    throw new Error("the disk failed");
  }
  for (let length = 128; length <= whole.length; length += 128) {
    await expect(sizesIn(failing(length))).rejects.toThrow("the disk failed");
    await expect(sizesIn(Readable.from(whole.subarray(0, length - 128)))).rejects.toThrow("truncated");
  }
  const entry = { name: "a", size: 1_000, pieces: failing(10) };
  await expect(collect(packTar(Readable.from([entry])))).rejects.toThrow("the disk failed");
});

test("a reader that gives up closes the source of the entry", async () => {
  const pieces = Readable.from(Array.from({ length: 100 }, () => PIECE));
  const closed = new Promise((resolve) => pieces.once("close", resolve));
  const entry = { name: "a", size: 100 * PIECE.length, pieces: pieces[Symbol.asyncIterator]() };
  for await (const piece of packTar(Readable.from([entry]))) if (piece.length === PIECE.length) break;
  await closed;
  expect(pieces.readableEnded).toBe(false);
});
