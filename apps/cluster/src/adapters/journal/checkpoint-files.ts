/**
 * Checkpoint files beside the segments: a summary of the records below a number, so that a start need not read them.
 *
 *   header (64)   magic 8 | crc 4 | 0 4 | through f64 | chain 16 | digest of the owner's name 16 | 0 8
 *   each part     length 4 | crc 4 | bytes
 *   the end       length 0xffffffff 4 | number of parts 4
 *
 * A checkpoint is used only if all checksums match, its owner's name (which identifies the
 * kind of state and its format) is the caller's, and the journal's chain at `through` is the one it was taken at.
 * Otherwise an older one is used, or none. The two newest are kept.
 */
import { hash } from "node:crypto";
import { closeSync, openSync, readdirSync, readSync, statSync } from "node:fs";
import { join } from "node:path";
import { setImmediate as nextTurn } from "node:timers/promises";
import { tryOr } from "../try-or.ts";
import { crc32c } from "../disk/crc32c.ts";
import { type JournalDisk, readFully } from "./disk.ts";
import { publishFile } from "./publish-file.ts";

const MAGIC = "RDBTCKP1";
const HEADER_BYTES = 64;
const PART_HEADER_BYTES = 8;
const KEPT_MAX = 2;
const PIECE_BYTES = 1_048_576;
/** A part is one allocation when it is read back. */
const PART_BYTES_MAX = 0x4000_0000;
const END = 0xffff_ffff;

export interface CheckpointFile {
  /** The number of the first record that the checkpoint does not cover. */
  readonly through: number;
  readonly parts: readonly Uint8Array[];
}

/** A checkpoint to be written. Its parts may be made one by one while the file is written. */
export interface CheckpointSource {
  readonly through: number;
  readonly parts: Iterable<Uint8Array> | AsyncIterable<Uint8Array>;
}

/** A file whose header is valid. */
export interface FoundCheckpoint {
  readonly through: number;
  readonly bytes: number;
  /** Read on demand. Throws {@link CheckpointDamagedError}. */
  readonly parts: AsyncIterable<Uint8Array>;
}

export interface WrittenCheckpoint {
  readonly bytes: number;
  /** Gives the parts by number, even after the file is removed. Undefined stands for whatever cannot be read. */
  open(): { readonly length: number; at(index: number): Uint8Array | undefined; close(): void } | undefined;
}

export class CheckpointDamagedError extends Error {
  override readonly name = "CheckpointDamagedError";
}

const fileName = (through: number): string => `${String(through).padStart(16, "0")}.checkpoint`;
const ownerDigest = (owner: string): Buffer => hash("sha256", owner, "buffer").subarray(0, 16);

/** The numbers of the checkpoints in a folder, newest first. */
function listCheckpoints(directory: string): number[] {
  const numbers: number[] = [];
  for (const name of readdirSync(directory)) {
    const match = /^(\d{16})\.checkpoint$/.exec(name);
    if (match !== null) numbers.push(Number(match[1]));
  }
  return numbers.sort((a, b) => b - a);
}

/** Makes a checkpoint durable and removes all but the two newest. Rejects with the system's errors. */
export async function writeCheckpoint(
  disk: JournalDisk,
  directory: string,
  owner: string,
  { through, parts, chain }: CheckpointSource & { readonly chain: Buffer },
): Promise<WrittenCheckpoint> {
  const header = Buffer.alloc(HEADER_BYTES);
  header.write(MAGIC, 0, "latin1");
  header.writeDoubleLE(through, 16);
  header.set(chain, 24);
  header.set(ownerDigest(owner), 40);
  header.writeUInt32LE(crc32c(header, 12), 8);
  const offsets = [HEADER_BYTES];
  await publishFile(disk, directory, fileName(through), pieces(header, parts, offsets));
  const old = listCheckpoints(directory)
    .filter((number) => number !== through)
    .slice(KEPT_MAX - 1);
  for (const number of old) await disk.remove(join(directory, fileName(number)));
  const open = () => tryOr(() => openParts(join(directory, fileName(through)), offsets), undefined);
  return { bytes: (offsets.at(-1) as number) + PART_HEADER_BYTES, open };
}

function openParts(path: string, offsets: readonly number[]) {
  const descriptor = openSync(path, "r");
  const at = (index: number): Uint8Array | undefined => {
    const [from, to] = [offsets[index], offsets[index + 1]];
    if (from === undefined || to === undefined) return undefined;
    const bytes = Buffer.allocUnsafeSlow(to - from);
    const isRead = tryOr(() => readSync(descriptor, bytes, 0, bytes.length, from), 0) === bytes.length;
    const part = bytes.subarray(PART_HEADER_BYTES);
    return isRead && crc32c(part) === bytes.readUInt32LE(4) ? part : undefined;
  };
  return { length: offsets.length - 1, at, close: () => closeSync(descriptor) };
}

export async function removeCheckpoints(disk: JournalDisk, directory: string, through: number): Promise<void> {
  for (const number of listCheckpoints(directory))
    if (number <= through) await disk.remove(join(directory, fileName(number)));
}

/** A part can have a hundred megabytes, and requests must not wait for all of it. */
async function checksumOf(part: Uint8Array): Promise<number> {
  let checksum = 0;
  for (let from = 0; from < part.length; from += PIECE_BYTES) {
    if (from > 0) await nextTurn();
    checksum = crc32c(part, from, Math.min(part.length, from + PIECE_BYTES), checksum);
  }
  return checksum;
}

/** Adds the end of each part to `offsets`. */
async function* pieces(
  header: Buffer,
  parts: CheckpointSource["parts"],
  offsets: number[],
): AsyncGenerator<Uint8Array> {
  yield header;
  let count = 0;
  for await (const part of parts) {
    if (part.length > PART_BYTES_MAX) throw new RangeError(`a part of a checkpoint is ${part.length} bytes long`);
    offsets.push((offsets[count++] as number) + PART_HEADER_BYTES + part.length);
    const head = Buffer.alloc(PART_HEADER_BYTES);
    head.writeUInt32LE(part.length, 0);
    head.writeUInt32LE(await checksumOf(part), 4);
    yield head;
    yield part;
  }
  const end = Buffer.alloc(PART_HEADER_BYTES);
  end.writeUInt32LE(END, 0);
  end.writeUInt32LE(count, 4);
  yield end;
}

/**
 * The checkpoints of this owner and journal, newest first. `chainAt` returns the journal's chain value before a record,
 * or undefined if the journal has no such position.
 */
export async function* findCheckpoints(
  disk: JournalDisk,
  directory: string,
  owner: string,
  chainAt: (through: number) => Promise<Buffer | undefined>,
): AsyncGenerator<FoundCheckpoint> {
  for (const through of listCheckpoints(directory)) {
    const path = join(directory, fileName(through));
    const descriptor = await disk.open(path, "r");
    try {
      const header = await readExactly(disk, descriptor, HEADER_BYTES, 0);
      if (header?.toString("latin1", 0, 8) !== MAGIC || header.readUInt32LE(8) !== crc32c(header, 12)) continue;
      if (!header.subarray(40, 56).equals(ownerDigest(owner)) || header.readDoubleLE(16) !== through) continue;
      if ((await chainAt(through))?.equals(header.subarray(24, 40)))
        yield { through, bytes: statSync(path).size, parts: readParts(disk, descriptor) };
    } finally {
      await disk.close(descriptor);
    }
  }
}

/** The first that is intact. */
export async function readCheckpoint(files: AsyncIterable<FoundCheckpoint>): Promise<CheckpointFile | undefined> {
  for await (const file of files) {
    try {
      const parts: Uint8Array[] = [];
      for await (const part of file.parts) parts.push(part);
      return { through: file.through, parts };
    } catch (error) {
      if (!(error instanceof CheckpointDamagedError)) throw error;
    }
  }
  return undefined;
}

async function* readParts(disk: JournalDisk, descriptor: number): AsyncGenerator<Uint8Array> {
  for (let count = 0, position = HEADER_BYTES; ; count++) {
    const head = await readExactly(disk, descriptor, PART_HEADER_BYTES, position);
    const length = head?.readUInt32LE(0) ?? END;
    if (length === END && head?.readUInt32LE(4) === count) return;
    const part =
      length <= PART_BYTES_MAX && (await readExactly(disk, descriptor, length, position + PART_HEADER_BYTES));
    if (!part || crc32c(part) !== head?.readUInt32LE(4)) throw new CheckpointDamagedError(`part ${count} is damaged`);
    yield part;
    position += PART_HEADER_BYTES + length;
  }
}

/** Undefined if the file is too short. Allocates at most one chunk more than the file contains. */
async function readExactly(
  disk: JournalDisk,
  descriptor: number,
  length: number,
  position: number,
): Promise<Buffer | undefined> {
  if (length > PIECE_BYTES) {
    const last = await readExactly(disk, descriptor, 1, position + length - 1);
    if (last === undefined) return undefined;
  }
  const bytes = Buffer.allocUnsafeSlow(length);
  return (await readFully(disk, descriptor, bytes, length, position)) === length ? bytes : undefined;
}
