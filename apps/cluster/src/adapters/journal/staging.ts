/**
 * Buffers appended records until the writer takes them.
 *
 * A record gets its offset and header immediately, in a memory block that matches the on-disk bytes, so writing a batch
 * takes one call per block. Blocks are reused. A batch is flagged if it crosses into a new segment.
 */
import { newSalt } from "./recovery.ts";
import { encodeRecord, recordBytes, SEGMENT_HEADER_BYTES, type SegmentHeader } from "./segments/segment-format.ts";
import { SparseOffsets } from "./segments/sparse-offsets.ts";

/**
 * The durability a record needs before its callback runs: `written` survives a process crash, `synced` a machine crash.
 */
export type Durability = "written" | "synced";

/** Called with the record's number, in append order within each durability level. */
export type AppendCallback = (number: number) => void;

const BLOCK_BYTES = 262_144;
const SPARE_BLOCKS_MAX = 8;

/** Bytes that go to one segment in one write. */
export interface Block {
  readonly segmentNumber: number;
  /** Where in the segment the block starts. */
  readonly offset: number;
  readonly bytes: Buffer;
  used: number;
  /** Set on the first block of a segment that does not exist yet. */
  readonly newSegment?: SegmentHeader;
}

/** The records that the writer writes together. */
export interface Batch {
  readonly blocks: Block[];
  bytes: number;
  records: number;
  /** Number of its last record. */
  lastNumber: number;
  /** The chain value after its last record; set when the batch is taken. */
  chain: Buffer | undefined;
  /** How many of the batch's records need a sync. */
  syncedRecords: number;
  /** number, callback, number, callback, …: flat, because a pair per record would be an allocation per record. */
  readonly writtenCallbacks: (number | AppendCallback)[];
  readonly syncedCallbacks: (number | AppendCallback)[];
  hasWritten: boolean;
}

function emptyBatch(): Batch {
  return {
    blocks: [],
    bytes: 0,
    records: 0,
    lastNumber: -1,
    chain: undefined,
    syncedRecords: 0,
    writtenCallbacks: [],
    syncedCallbacks: [],
    hasWritten: false,
  };
}

/** Runs a flat list of record numbers and callbacks. */
export function runCallbacks(list: readonly (number | AppendCallback)[]): void {
  for (let index = 0; index < list.length; index += 2) (list[index + 1] as AppendCallback)(list[index] as number);
}

export interface StagingStart {
  readonly header: SegmentHeader;
  readonly offset: number;
  readonly chain: Buffer;
  /** Number of records in the whole journal. */
  readonly records: number;
  /** The size of future segments. */
  readonly segmentBytes: number;
  /** The record offsets of the open segment. */
  readonly offsets: SparseOffsets;
  /** Called for each new segment when its first record is staged, long before it is on disk. */
  readonly onSegment: (header: SegmentHeader, offsets: SparseOffsets, usedBefore: number) => void;
}

export class Staging {
  /** Everything before this offset of the current segment is durable. The writer keeps it up to date. */
  durableThrough: number;
  #batch: Batch = emptyBatch();
  #segment: SegmentHeader;
  #offset: number;
  #records: number;
  #segmentIsNew = false;
  #isEnding = false;
  readonly #chain: Buffer;
  readonly #segmentBytes: number;
  readonly #onSegment: StagingStart["onSegment"];
  #offsets: SparseOffsets;
  readonly #spareBlocks: Buffer[] = [];

  constructor(start: StagingStart) {
    this.#segment = start.header;
    this.#offset = start.offset;
    this.#records = start.records;
    this.#chain = Buffer.from(start.chain);
    this.#segmentBytes = start.segmentBytes;
    this.#onSegment = start.onSegment;
    this.#offsets = start.offsets;
    this.durableThrough = start.offset;
  }

  /** Where the next record of the newest segment begins. */
  get offset(): number {
    return this.#offset;
  }

  get batch(): Readonly<Batch> {
    return this.#batch;
  }

  /** The number of records in the journal, including unwritten ones. */
  get records(): number {
    return this.#records;
  }

  get segmentNumber(): number {
    return this.#segment.segmentNumber;
  }

  /** The chain value after the last placed record (a copy). */
  get chain(): Buffer {
    return Buffer.from(this.#chain);
  }

  /** Places one record and returns its number; the payload is copied. */
  append(payload: Uint8Array, durability: Durability, callback: AppendCallback | undefined): number {
    const size = recordBytes(payload.length);
    const batch = this.#batch;
    if (this.#isEnding || this.#offset + size > this.#segment.segmentBytes) this.#startSegment();
    let block = batch.blocks.at(-1);
    const fits = block !== undefined && block.segmentNumber === this.#segment.segmentNumber;
    if (!fits || block === undefined || block.used + size > block.bytes.length) block = this.#startBlock(size);
    const number = this.#records;
    const index = number - this.#segment.firstRecord;
    const place = { salt: this.#segment.salt, offset: this.#offset, index, durableThrough: this.durableThrough };
    encodeRecord(block.bytes, block.used, payload, place, this.#chain);
    this.#offsets.note(index, this.#offset);
    block.used += size;
    this.#offset += size;
    this.#records++;
    batch.records++;
    batch.bytes += size;
    batch.lastNumber = number;
    if (durability === "synced") {
      batch.syncedRecords++;
      if (callback !== undefined) batch.syncedCallbacks.push(number, callback);
    } else {
      batch.hasWritten = true;
      if (callback !== undefined) batch.writtenCallbacks.push(number, callback);
    }
    return number;
  }

  /** The next record starts a new segment, unless the current one is empty. */
  endSegment(): void {
    this.#isEnding = this.#records > this.#segment.firstRecord;
  }

  /** Starts the next segment without waiting for a record. The current one must not be empty. */
  rollOver(): void {
    this.#startSegment();
    this.#startBlock(0);
    this.#batch.lastNumber = this.#records - 1;
    this.#batch.hasWritten = true;
  }

  /** Hands the filled batch over and starts an empty one. */
  take(): Batch {
    const batch = this.#batch;
    batch.chain = this.chain;
    this.#batch = emptyBatch();
    return batch;
  }

  /** Takes written blocks back for reuse. */
  recycle(blocks: readonly Block[]): void {
    for (const { bytes } of blocks) {
      if (bytes.length === BLOCK_BYTES && this.#spareBlocks.length < SPARE_BLOCKS_MAX) this.#spareBlocks.push(bytes);
    }
  }

  #startSegment(): void {
    this.#segment = {
      salt: newSalt(),
      segmentBytes: this.#segmentBytes,
      segmentNumber: this.#segment.segmentNumber + 1,
      firstRecord: this.#records,
      startChain: Buffer.from(this.#chain),
      identity: this.#segment.identity,
    };
    this.#offsets = new SparseOffsets();
    this.#onSegment(this.#segment, this.#offsets, this.#offset);
    this.#isEnding = false;
    this.#offset = SEGMENT_HEADER_BYTES;
    this.#segmentIsNew = true;
    // Nothing in the new segment is durable yet, and syncs of the old segment do not apply to it.
    this.durableThrough = 0;
  }

  #startBlock(size: number): Block {
    const bytes =
      size > BLOCK_BYTES
        ? Buffer.allocUnsafeSlow(size)
        : (this.#spareBlocks.pop() ?? Buffer.allocUnsafeSlow(BLOCK_BYTES));
    const place = { segmentNumber: this.#segment.segmentNumber, offset: this.#offset, bytes, used: 0 };
    const block: Block = this.#segmentIsNew ? { ...place, newSegment: this.#segment } : place;
    this.#segmentIsNew = false;
    this.#batch.blocks.push(block);
    return block;
  }
}
