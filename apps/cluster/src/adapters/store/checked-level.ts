/**
 * LevelDB with corruption detection. Its binding does not verify block checksums, and a flipped bit in a key would
 * silently hide a row or reveal an older one. Recovery also skips a corrupt stretch of its log. Hence three key ranges:
 *
 *   r<key>   the row
 *   c<key>   the CRC-32 of key and row. It lies in another block, so the two do not vanish or go stale together.
 *   !<n>     the number of the last write. Each write deletes the one before, so a skipped write leaves two.
 */
import { setImmediate as nextTurn } from "node:timers/promises";
import { crc32 } from "node:zlib";
import { bytesOfRow, type Row, StoreDamagedError } from "@redoubt/protocol";
import { ClassicLevel } from "classic-level";
import { openWithLowPriority } from "./compaction-thread.ts";

const [ROW, CHECKSUM, WRITE] = ["r", "c", "!"];
/** Only the first write has it. */
const FORMAT = { key: "#", value: "redoubt store 1" };
/** Sorts after any key with the same prefix that occurs in practice. */
const AFTER = "\u{10ffff}";
/** The cores cache what is hot, and the operating system caches the files, so a block cache would only churn. */
const AS_TEXT = { keyEncoding: "utf8", valueEncoding: "utf8", fillCache: false } as const;
const AS_BYTES = { keyEncoding: "utf8", valueEncoding: "buffer", fillCache: false } as const;
/** A scan reads several rows of each block. */
const SCANNED = { ...AS_BYTES, fillCache: true } as const;
const BLOCK_CACHE_BYTES = 256 * 1024;
/** Characters of a key. Keys are object names or digests behind a short prefix. */
const KEY_MAX = 4_096;
/** Rows that are encoded in one turn of the event loop. */
const ROWS_PER_TURN = 256;
/** A page takes several turns, so small pages would make a scan slower than the writes of a busy server. */
const PAGE_ROWS = 2_048;
/** The binding frees an iterator's last page only in a full garbage collection, but an open one keeps replaced files on disk. */
const PAGES_PER_ITERATOR = 64;
const PAGE_BYTES = 256 * 1024;

export type Entry = readonly [key: string, row: Buffer];
/** Null deletes the row. */
export type Changes = ReadonlyMap<string, Row | null>;
type Level = ClassicLevel<string, Uint8Array | string>;
export type LevelSnapshot = ReturnType<Level["snapshot"]>;

/**
 * The binding's side of a chained batch. The public methods close a batch once it is written, but its bytes are freed only
 * by a full garbage collection, which does not count them. These let one batch serve every write.
 */
interface NativeBatch {
  _put(key: string, value: Uint8Array | string): void;
  _del(key: string): void;
  _clear(): void;
  _write(options: object): Promise<void>;
}

/** zlib returns 0 for an empty buffer that has no memory, and its starting value for any other empty one. */
const checksumOf = (key: string, row: Uint8Array): string =>
  ((row.length === 0 ? crc32(key) : crc32(row, crc32(key))) | 0).toString(32);

/** Release 0.3.0 stored either value for an empty row. */
const fits = (checksum: string | undefined, key: string, row: Uint8Array | undefined): boolean =>
  checksum === (row && checksumOf(key, row)) || (row?.length === 0 && checksum === "0");

/** A checksum covers its key, so one that belongs to another row does not fit. */
function checked(rows: readonly Entry[], checksums: readonly string[]): Entry[] {
  const entries = rows.map(([key, row]): Entry => [key.slice(1), row]);
  const isIntact = entries.every(([key, row], index) => fits(checksums[index], key, row));
  if (!isIntact || checksums.length !== rows.length) throw new StoreDamagedError("a row does not match its checksum");
  return entries;
}

export function causeOf(error: unknown): string {
  if (!(error instanceof Error)) return String(error);
  return error.cause === undefined ? error.message : causeOf(error.cause);
}

export class CheckedLevel {
  readonly #level: Level;
  readonly #batch: NativeBatch;
  #writes: number;

  private constructor(level: Level, writes: number) {
    this.#level = level;
    this.#batch = level.batch() as unknown as NativeBatch;
    this.#writes = writes;
  }

  /**
   * Reads make LevelDB merge each flushed write buffer into the files that it overlaps, which for random keys is most of
   * them. Large buffers keep that rare.
   */
  static async open(directory: string, bufferBytes: number): Promise<CheckedLevel> {
    const level = new ClassicLevel<string, Uint8Array | string>(directory, {
      writeBufferSize: Math.ceil(bufferBytes),
      maxFileSize: 8 * 1024 * 1024,
      cacheSize: BLOCK_CACHE_BYTES,
      blockSize: 2_048,
    });
    await openWithLowPriority(
      () => level.open(),
      () => level.compactRange(" ", " "),
    );
    try {
      // The binding truncates a key whose last character straddles the end of its buffer, so make that large enough.
      level.getSync(" ".repeat(3 * KEY_MAX), AS_TEXT);
      const [first, second] = await level.keys({ limit: 2 }).all();
      if (first === undefined) return new CheckedLevel(level, 0);
      if (!/^!\d+$/.test(first) || second !== FORMAT.key || level.getSync(second, AS_TEXT) !== FORMAT.value)
        throw new StoreDamagedError("a write is missing");
      return new CheckedLevel(level, Number(first.slice(1)));
    } catch (error) {
      await level.close();
      throw error;
    }
  }

  get isEmpty(): boolean {
    return this.#writes === 0;
  }

  get(key: string): Buffer | undefined {
    if (key.length > KEY_MAX) return undefined;
    const row = this.#level.getSync<string, Buffer>(ROW + key, AS_BYTES);
    if (!fits(this.#level.getSync(CHECKSUM + key, AS_TEXT), key, row))
      throw new StoreDamagedError("a row does not match its checksum");
    return row;
  }

  getUnchecked(key: string): Buffer | undefined {
    return key.length > KEY_MAX ? undefined : this.#level.getSync<string, Buffer>(ROW + key, SCANNED);
  }

  /** Atomic, and not synced. One call at a time. */
  async write(changes: Changes): Promise<void> {
    const batch = this.#batch;
    batch._clear();
    let count = 0;
    for (const [key, row] of changes) {
      if (key.length > KEY_MAX) throw new RangeError(`a key has ${key.length} characters, more than ${KEY_MAX}`);
      if (row === null) for (const range of [ROW, CHECKSUM]) batch._del(range + key);
      else {
        const bytes = bytesOfRow(row);
        batch._put(ROW + key, bytes);
        batch._put(CHECKSUM + key, checksumOf(key, bytes));
      }
      if (++count % ROWS_PER_TURN === 0) await nextTurn();
    }
    if (this.#writes === 0) batch._put(FORMAT.key, FORMAT.value);
    batch._del(WRITE + this.#writes);
    batch._put(WRITE + ++this.#writes, "");
    // The binding would crash the process.
    if (this.#level.status !== "open") throw new Error("the store is closed");
    await batch._write({});
  }

  snapshot(): LevelSnapshot {
    return this.#level.snapshot();
  }

  /** The rows with this prefix, in key order. Without a snapshot, take only one page, while no write is running. */
  async *pages(prefix: string, from: string | undefined, snapshot?: LevelSnapshot): AsyncGenerator<Entry[], undefined> {
    let after = from;
    const optionsFor = (range: string, encoding: object, highWaterMarkBytes: number) => {
      const first = after === undefined ? { gte: range + prefix } : { gt: range + after };
      return {
        ...encoding,
        ...first,
        lt: range + prefix + AFTER,
        highWaterMarkBytes,
        snapshot,
      };
    };
    for (;;) {
      const rows = this.#level.iterator<string, Buffer>(optionsFor(ROW, AS_BYTES, PAGE_BYTES));
      const checksums = this.#level.values<string, string>(optionsFor(CHECKSUM, AS_TEXT, PAGE_BYTES));
      try {
        for (let count = 0; count < PAGES_PER_ITERATOR; count++) {
          const read = await rows.nextv(PAGE_ROWS);
          const page = checked(read, await checksums.nextv(Math.max(1, read.length)));
          if (page.length === 0) return;
          after = page.at(-1)?.[0];
          yield page;
        }
      } finally {
        await Promise.all([rows.close(), checksums.close()]);
      }
    }
  }

  /** Moves the write buffer to a file, which still holds the rows that were overwritten within the buffer. */
  flush(): Promise<void> {
    return this.#level.compactRange(" ", " ");
  }

  /** Merges every file with the newer ones that overlap it, which drops overwritten and deleted rows. */
  compact(): Promise<void> {
    return this.#level.compactRange(" ", AFTER);
  }

  close(): Promise<void> {
    return this.#level.close();
  }
}
