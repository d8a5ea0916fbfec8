/**
 * A master's whole state as a sequence of parts: those of a checkpoint, followed by the rows that belong to it. Both a
 * checkpoint file and a snapshot for a peer have this form, and neither is ever in memory as a whole.
 */
import { ByteReader, ByteWriter } from "@redoubt/shared";
import { bytesOfRow, MemoryRows, type RowStore, StoreDamagedError } from "../store/row-store.ts";
import { StateChecksum } from "../store/state-checksum.ts";
import { type Outline, outlineOf } from "./core-checkpoint.ts";
import { PART_BYTES_MAX } from "./metadata/checkpoint-blocks.ts";
import { C2_AT } from "./metadata/head-table.ts";
import { memorySpace, TABLES } from "./metadata/table-space.ts";
import { readVarint, writeVarint } from "./metadata/varint.ts";
import type { MasterStorage } from "./types.ts";

/** The length of the common beginning, which does not end within a surrogate pair. */
function sharedLength(one: string, other: string): number {
  let length = 0;
  while (length < one.length && one.charCodeAt(length) === other.charCodeAt(length)) length++;
  return length > 0 && (one.charCodeAt(length - 1) & 0xfc00) === 0xd800 ? length - 1 : length;
}

/** Packs the rows under a checkpoint's prefix. A key is stored as its difference from the one before. */
export class RowExport {
  readonly #outline: Outline;
  readonly #partBytes: number;
  readonly #checksum = new StateChecksum();
  #entries: (readonly [string, Uint8Array])[] = [];
  #bytes = 0;

  constructor(outline: Outline, partBytes: number = PART_BYTES_MAX) {
    this.#outline = outline;
    this.#partBytes = partBytes;
  }

  /** Yields the parts that these rows complete. */
  *add(entries: Iterable<readonly [string, Uint8Array]>): Generator<Uint8Array> {
    for (const entry of entries) {
      const [key, row] = entry;
      if (key[this.#outline.prefix.length] === TABLES.heads) this.#checksum.toggleBytes(row, C2_AT);
      this.#entries.push(entry);
      this.#bytes += key.length + row.length;
      if (this.#bytes >= this.#partBytes) yield this.#part();
    }
  }

  /** The last part. @throws StoreDamagedError if a head was missing or stale */
  end(): Uint8Array {
    if (this.#checksum.digest !== this.#outline.checksum)
      throw new StoreDamagedError("the heads do not match the checkpoint's checksum");
    return this.#part();
  }

  #part(): Uint8Array {
    const { prefix } = this.#outline;
    const lengths = new ByteWriter(4 * this.#entries.length);
    const rows = new ByteWriter(this.#bytes);
    let [suffixes, previous] = ["", prefix];
    for (const [key, row] of this.#entries) {
      const shared = sharedLength(previous, key);
      writeVarint(lengths, shared - prefix.length);
      writeVarint(lengths, key.length - shared);
      writeVarint(lengths, row.length);
      rows.raw(row);
      suffixes += key.slice(shared);
      previous = key;
    }
    const part = new ByteWriter(this.#bytes).u32(this.#entries.length).text(suffixes);
    this.#entries = [];
    this.#bytes = 0;
    return part.bytes(lengths.finish()).bytes(rows.finish()).finish();
  }
}

/** The rows are views of `part`, which must not change afterwards. */
export function importRows(store: RowStore, prefix: string, part: Uint8Array): void {
  const reader = new ByteReader(part);
  const [count, suffixes, lengths, rows] = [
    reader.u32(),
    reader.text(),
    new ByteReader(reader.bytes()),
    reader.bytes(),
  ];
  for (let index = 0, key = "", suffixAt = 0, rowAt = 0; index < count; index++) {
    const shared = readVarint(lengths);
    const suffixEnd = suffixAt + readVarint(lengths);
    const rowEnd = rowAt + readVarint(lengths);
    key = key.slice(0, shared) + suffixes.slice(suffixAt, suffixEnd);
    store.set(prefix + key, rows.subarray(rowAt, rowEnd));
    suffixAt = suffixEnd;
    rowAt = rowEnd;
  }
}

/** For the simulator and for tests. Its parts are small, so that a snapshot has several. */
export const memoryStorage = (rows = new MemoryRows()): MasterStorage => ({
  rows,
  cacheBytes: memorySpace().cacheBytes,
  snapshot(checkpoint) {
    const parts = checkpoint();
    const outline = outlineOf(parts);
    const own = [...rows.rows].filter(([key]) => key.startsWith(outline.prefix));
    const packer = new RowExport(outline, 8_192);
    return [...parts, ...packer.add(own.map(([key, row]) => [key, bytesOfRow(row)])), packer.end()];
  },
});
