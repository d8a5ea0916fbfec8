/**
 * Verifies the blocks through which LevelDB finds every key of a table file. One flipped bit there can hide a row together
 * with its checksum. They are the last few per cent of the file:
 *
 *   data blocks | filter | metaindex (names the filter) | index | footer (names metaindex and index)
 *
 * A block is named by offset and size, and followed by its compression type and a masked CRC-32C.
 */
import { type FileHandle, open, readdir } from "node:fs/promises";
import { join } from "node:path";
import { StoreDamagedError } from "@redoubt/protocol";
import { crc32c } from "../disk/crc32c.ts";

const FOOTER_BYTES = 48;
const MAGIC = 0xdb47_7524_8b80_fb57n;
const TRAILER_BYTES = 5;
const MASK = 0xa282_ead8;
const FILTER_NAME = "BloomFilter2";

function varints(bytes: Buffer): number[] {
  const numbers: number[] = [];
  let [value, scale] = [0, 1];
  for (const byte of bytes) {
    value += (byte & 0x7f) * scale;
    scale *= 0x80;
    if (byte >= 0x80) continue;
    numbers.push(value);
    [value, scale] = [0, 1];
  }
  return numbers;
}

/** A file without a footer passes: it is unfinished, or LevelDB refuses it itself. */
async function isIntact(file: FileHandle): Promise<boolean> {
  const { size } = await file.stat();
  const read = async (at: number, bytes: number) => (await file.read(Buffer.alloc(bytes), 0, bytes, at)).buffer;
  const block = async ([offset = size, length = 0]: readonly number[]): Promise<Buffer | undefined> => {
    if (offset + length + TRAILER_BYTES > size) return undefined;
    const bytes = await read(offset, length + TRAILER_BYTES);
    const crc = crc32c(bytes.subarray(0, length + 1));
    return (((crc >>> 15) | (crc << 17)) + MASK) >>> 0 === bytes.readUInt32LE(length + 1) ? bytes : undefined;
  };
  const footer = await read(Math.max(0, size - FOOTER_BYTES), FOOTER_BYTES);
  if (footer.readBigUInt64LE(FOOTER_BYTES - 8) !== MAGIC) return true;
  const names = varints(footer);
  const metaindex = await block(names);
  if (!metaindex || !(await block(names.slice(2)))) return false;
  // The metaindex is too short to be compressed.
  const filter = varints(metaindex.subarray(metaindex.indexOf(FILTER_NAME) + FILTER_NAME.length));
  return (await block(filter)) !== undefined;
}

function ignoreMissing(error: NodeJS.ErrnoException): undefined {
  if (error.code !== "ENOENT") throw error;
}

/** The store may be in use. Rejects with StoreDamagedError. */
export async function checkTables(directory: string): Promise<void> {
  for (const name of (await readdir(directory).catch(ignoreMissing)) ?? []) {
    const file = name.endsWith(".ldb") ? await open(join(directory, name)).catch(ignoreMissing) : undefined;
    if (file && !(await isIntact(file).finally(() => file.close())))
      throw new StoreDamagedError(`the index or filter of ${name} is corrupt`);
  }
}
