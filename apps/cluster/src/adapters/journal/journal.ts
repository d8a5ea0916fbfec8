/**
 * The journal, which is a server's durable state.
 *
 * An append only buffers the record. Once per turn of the event loop, the writer writes all buffered records with one
 * call and one fdatasync. Records that arrive meanwhile form the next batch (group commit).
 *
 * Records are numbered from 0 and can be read by number. A corrupt record is reported by its number, and can be
 * repaired with bytes that match the hash chain. Old segments are compressed and stay readable.
 *
 * There are two durability levels. `synced` survives a machine crash, and is used by replicas and Paxos acceptors.
 * `written` survives a process crash and is synced within 50 ms; the traffic regulator's logs use it.
 *
 * A full disk pauses acknowledgements: appended records stay in memory, and the write is retried until there is space.
 * Any other disk error is fatal and is reported once through `onFailure`. It is not retried, because a failed fdatasync
 * may have dropped data and a second one would then report success. For the same reason, the next start rewrites the
 * last segment before it relies on a sync.
 *
 * The journal does not interpret records, and deletes them only when its owner calls `cutBefore` or `rewrite`.
 */

import {
  type CheckpointFile,
  type CheckpointSource,
  findCheckpoints,
  type FoundCheckpoint,
  readCheckpoint,
  removeCheckpoints,
  writeCheckpoint,
  type WrittenCheckpoint,
} from "./checkpoint-files.ts";
import { lockDirectory } from "./directory-lock.ts";
import { finishDiscard } from "./discard.ts";
import { type JournalDisk, realDisk } from "./disk.ts";
import { checkedSegmentBytes, type JournalOptions, type JournalStatistics } from "./options.ts";
import { RecordReader } from "./record-reader.ts";
import { type OpenSegment, readRecordsFrom, recoverJournal } from "./recovery.ts";
import type { Replacements } from "./rewrite.ts";
import type { SegmentCatalogue } from "./segments/segment-catalogue.ts";
import { SegmentFiles } from "./segments/segment-files.ts";
import type { SegmentClosing } from "./segments/segment-scan.ts";
import type { JournalExtent } from "./segments/stretch-reader.ts";
import { measureSegments } from "./segments/used-bytes.ts";
import { type AppendCallback, type Durability, Staging } from "./staging.ts";
import { Upkeep } from "./upkeep.ts";
import { JournalWriter } from "./writer.ts";

type OpenOptions = JournalOptions & { readonly segmentBytes: number; readonly disk: JournalDisk };

/**
 * Opens or creates a journal, truncates a torn tail and syncs the rest. Records are read with `replay`.
 * Throws JournalDamagedError if a segment or its header is missing or wrong, JournalLockedError if another process is
 * writing to it, RangeError for options out of range, and system errors.
 */
export async function openJournal(options: JournalOptions): Promise<Journal> {
  const segmentBytes = checkedSegmentBytes(options.segmentBytes);
  const unlock = lockDirectory(options.directory);
  try {
    finishDiscard(options.directory);
    const disk = options.disk ?? realDisk;
    const open = await recoverJournal(disk, options.directory, segmentBytes, options.mayBeCut ?? false);
    await measureSegments(options.directory, open.catalogue);
    return new Journal({ ...options, segmentBytes, disk }, open, unlock);
  } catch (error) {
    unlock();
    throw error;
  }
}

/** One batch of records read back in order; `payloads[i]` is record `first + i`, undefined if it is damaged. */
export interface ReplayedBatch {
  readonly first: number;
  /** Views into a segment's memory, valid until the handler's promise settles. */
  readonly payloads: readonly (Uint8Array | undefined)[];
}

export interface Checkpoint extends CheckpointFile {}

const REPLAY_BATCH_RECORDS = 1024;
const REPLAY_BATCH_BYTES = 1024 * 1024;

export class Journal {
  readonly #options: OpenOptions;
  readonly #files: SegmentFiles;
  readonly #staging: Staging;
  readonly #writer: JournalWriter;
  readonly #catalogue: SegmentCatalogue;
  readonly #reader: RecordReader;
  readonly #upkeep: Upkeep;
  #directory: string;
  #unlock: () => void;
  /** How many records there were at opening. */
  readonly #recordsAtOpening: number;
  readonly #identity: string;
  #closed: Promise<void> | undefined;

  /** Use openJournal. */
  constructor(options: OpenOptions, open: OpenSegment, unlock: () => void) {
    const { disk, segmentBytes } = options;
    const directory = (): string => this.#directory;
    const { header, end, offsets, catalogue } = open;
    this.#options = options;
    this.#directory = options.directory;
    this.#unlock = unlock;
    this.#catalogue = catalogue;
    this.#recordsAtOpening = header.firstRecord + end.records;
    this.#identity = Buffer.from(header.identity).toString("hex");
    this.#reader = new RecordReader(disk, directory, catalogue);
    this.#reader.keepOffsets(header.segmentNumber, offsets);
    this.#files = new SegmentFiles(disk, directory, segmentBytes, open);
    const staging = new Staging({
      header,
      ...end,
      records: this.#recordsAtOpening,
      segmentBytes,
      offsets,
      onSegment: (next, nextOffsets, usedBefore) => {
        catalogue.add(next, usedBefore);
        this.#reader.keepOffsets(next.segmentNumber, nextOffsets);
      },
    });
    this.#staging = staging;
    this.#writer = new JournalWriter(options, open, this.#files, staging, () => this.#upkeep.archive());
    this.#upkeep = new Upkeep({
      disk,
      directory,
      catalogue,
      reader: this.#reader,
      retention: {
        keepSegments: options.keepSegments ?? Number.POSITIVE_INFINITY,
        retentionMs: options.retentionMs ?? Number.POSITIVE_INFINITY,
      },
      openSegment: () => this.#files.segmentNumber,
      openClosing: () => this.#openClosing(),
      onArchiveFailure: options.onArchiveFailure,
    });
    this.#upkeep.archive();
  }

  /** The written end of the open segment, excluding records that are only in memory. */
  #openClosing(): SegmentClosing {
    const { records, chain } = this.#writer.written;
    const firstRecord = this.#catalogue.of(this.#files.segmentNumber)?.header.firstRecord ?? 0;
    return { records: records - firstRecord, chain };
  }

  /**
   * The journal's id: 32 random hexadecimal digits, chosen at creation. A server that lost its journal gets a new one.
   */
  get identity(): string {
    return this.#identity;
  }

  get directory(): string {
    return this.#directory;
  }

  /** Goes on in another folder. `move` may append and sync, and then renames the files. No upkeep runs meanwhile. */
  moveTo(directory: string, move: () => Promise<void>): Promise<void> {
    return this.#upkeep.inTurn(async () => {
      await move();
      this.#unlock();
      this.#directory = directory;
      this.#unlock = lockDirectory(directory);
    });
  }

  /** The next record's number: the count of all records ever appended, including unwritten ones. */
  get records(): number {
    return this.#writer.records;
  }

  /** Bytes appended but not yet written. The owner must apply backpressure well before `pendingBytesMax`. */
  get pendingBytes(): number {
    return this.#writer.pendingBytes;
  }

  /** Bytes of the records appended since the journal was opened. */
  get appendedBytes(): number {
    return this.#writer.appendedBytes;
  }

  /** Set while the disk is too full for the appended records. Nothing is acknowledged meanwhile. */
  get shortage(): Error | undefined {
    return this.#writer.shortage;
  }

  /** The fatal error, if any. Nothing is acknowledged after it. */
  get failure(): Error | undefined {
    return this.#writer.failure;
  }

  get statistics(): JournalStatistics {
    const { counters } = this.#writer;
    return {
      storedBytes: this.bytesFrom(0),
      records: this.#writer.records,
      firstRecord: this.#catalogue.firstRecord,
      archivedSegments: this.#catalogue.entries.filter(({ kind }) => kind === "archive").length,
      ...counters,
    };
  }

  /**
   * Appends a copy of one record (1 byte … segmentBytes − 104) and returns its number. `callback` runs asynchronously
   * once the record has reached its durability level, in append order within that level. After a failure the record is
   * dropped and its callback never runs. Throws on a caller's bug: the journal is closed, the payload is empty or too
   * long, or pendingBytesMax is exceeded.
   */
  append(payload: Uint8Array, durability: Durability = "synced", callback?: AppendCallback): number {
    return this.#writer.append(payload, durability, callback);
  }

  /** For a {@link StretchReader} in another thread. */
  get extent(): JournalExtent {
    const { records, chain } = this.#writer.written;
    // These are copies, because a view of a buffer pool would carry the entire pool with it.
    const segments = this.#catalogue.entries.map(({ header, kind }) => ({
      header: { ...header, startChain: new Uint8Array(header.startChain), identity: new Uint8Array(header.identity) },
      kind,
    }));
    return { directory: this.#directory, segments, records, chain: new Uint8Array(chain) };
  }

  /**
   * Passes the records that existed at opening, from number `from` on, to `handler` in ordered, verified batches, and
   * awaits any promise that it returns. One segment is in memory at a time. A corrupt record is passed as undefined.
   * Truncated records are skipped; the first batch states where it begins.
   * Rejects with JournalDamagedError if a segment's header is wrong.
   */
  async replay(from: number, handler: (batch: ReplayedBatch) => void | Promise<void>): Promise<void> {
    const [{ disk }, { directory }] = [this.#options, this];
    let payloads: (Uint8Array | undefined)[] = [];
    let first = 0;
    let bytes = 0;
    for await (const { number, payload } of readRecordsFrom(disk, directory, this.#catalogue, from)) {
      if (number >= this.#recordsAtOpening) break;
      if (payloads.length === 0) first = number;
      payloads.push(payload);
      bytes += payload?.length ?? 0;
      if (payloads.length < REPLAY_BATCH_RECORDS && bytes < REPLAY_BATCH_BYTES) continue;
      await handler({ first, payloads });
      payloads = [];
      bytes = 0;
    }
    if (payloads.length > 0) await handler({ first, payloads });
  }

  /**
   * Reads and verifies a record, waiting for it if it is still being written. Rejects with JournalDamagedError,
   * RangeError if the record does not exist or was truncated, and system errors.
   */
  async read(number: number): Promise<Uint8Array> {
    if (!Number.isSafeInteger(number) || number < 0 || number >= this.#writer.records) {
      throw new RangeError(`the journal has no record ${number}`);
    }
    await this.#writer.whenWritten(number);
    return (await this.#reader.read(number)).payload;
  }

  /**
   * Rewrites a corrupt record in place, if the hash chain confirms the payload. Returns true if the record on disk is
   * now intact with these bytes, even if it already was. Returns false if the bytes are wrong, or can only be verified
   * together with corrupt neighbours. In that case they are kept, and repairing the last neighbour repairs them all.
   * Rejects with system errors.
   */
  async repair(number: number, payload: Uint8Array): Promise<boolean> {
    if (number >= this.#writer.records || payload.length === 0) return false;
    await this.#writer.whenWritten(number);
    return this.#upkeep.repair(number, payload);
  }

  /** Resolves once every record appended so far would survive a power cut. */
  sync(): Promise<void> {
    return this.#writer.whenSynced(this.#writer.records - 1);
  }

  /** The uncompressed size of the journal from this record on, estimated within the record's segment. */
  bytesFrom(number: number): number {
    const first = this.#catalogue.find(number) ?? this.#catalogue.entries[0];
    if (first === undefined) return 0;
    const { firstRecord, segmentNumber } = first.header;
    const openBytes = this.#writer.counters.segmentOffset;
    let bytes = 0;
    for (const { header, usedBytes = openBytes } of this.#catalogue.entries)
      if (header.segmentNumber >= segmentNumber) bytes += usedBytes;
    const records = this.#catalogue.closingOf(first)?.records ?? this.#writer.records - firstRecord;
    const before = (first.usedBytes ?? openBytes) * (Math.max(0, number - firstRecord) / (records || 1));
    return Math.max(0, Math.round(bytes - before));
  }

  /** The next record starts a new segment, so that `cutBefore` can remove all earlier ones. */
  endSegment(): void {
    this.#staging.endSegment();
  }

  /** Resolves once the records below `number` are durable in closed segments. */
  async closeBefore(number: number): Promise<void> {
    if (this.#closed) throw new Error("the journal is closed");
    if (number > (this.#catalogue.entries.at(-1)?.header.firstRecord ?? 0)) this.#staging.rollOver();
    await this.#writer.whenOpen(this.#staging.segmentNumber);
  }

  /** Replaces records of one closed segment (`rewriteSegment`). Rejects with JournalDamagedError and system errors. */
  rewrite(records: Replacements): Promise<void> {
    return this.#upkeep.rewrite(records);
  }

  /** Removes the checkpoints that cover no more than the records below `number`. */
  removeCheckpoints(number: number): Promise<void> {
    return removeCheckpoints(this.#options.disk, this.#directory, number);
  }

  /**
   * Removes the closed segments that hold only records below `number`. With `suffix`, their files are renamed instead.
   * Requires the `mayBeCut` option.
   */
  async cutBefore(number: number, suffix?: string): Promise<void> {
    if (this.#options.mayBeCut !== true) throw new Error("this journal keeps every record");
    await this.#upkeep.cutBefore(Math.min(number, this.#writer.written.records), suffix);
  }

  /**
   * Saves a checkpoint of all records below `through`, once those are durable. `owner` identifies the state and its
   * format. Parts are consumed one at a time as the file is written. Two checkpoints are kept.
   * Rejects with system errors, leaving the older checkpoints in place.
   */
  async saveCheckpoint(owner: string, { through, parts }: CheckpointSource): Promise<WrittenCheckpoint> {
    const [{ disk }, { directory }] = [this.#options, this];
    return writeCheckpoint(disk, directory, owner, { through, parts, chain: await this.durableChainAt(through) });
  }

  /** The chain value that binds a checkpoint to the records below `through`. Resolves once those are durable. */
  async durableChainAt(through: number): Promise<Buffer> {
    if (through > this.#writer.records) throw new RangeError(`a checkpoint through ${through} is beyond the journal`);
    const chain = through === this.#writer.records ? this.#writer.appendedChain : await this.chainAt(through);
    if (chain === undefined) throw new RangeError(`a checkpoint through ${through} has no place in the journal`);
    await this.#writer.whenSynced(through - 1);
    return chain;
  }

  /** The newest checkpoint of this owner whose bytes are intact and that belongs to this journal. */
  loadCheckpoint(owner: string): Promise<Checkpoint | undefined> {
    return readCheckpoint(this.checkpoints(owner));
  }

  /** This owner's checkpoints of this journal, newest first, to be read part by part. */
  checkpoints(owner: string): AsyncIterable<FoundCheckpoint> {
    const [{ disk }, { directory }] = [this.#options, this];
    return findCheckpoints(disk, directory, owner, (through) => this.chainAt(through));
  }

  /** The chain value before a record; undefined if it cannot be determined. */
  async chainAt(number: number): Promise<Buffer | undefined> {
    if (number > this.#writer.records) return undefined;
    const entry = this.#catalogue.find(number);
    if (entry !== undefined && entry.header.firstRecord === number) return Buffer.from(entry.header.startChain);
    await this.#writer.whenWritten(number - 1);
    return (await this.#reader.read(number - 1).catch(() => undefined))?.chain;
  }

  /** Writes and syncs pending records, runs their callbacks, closes the files and releases the lock. */
  close(): Promise<void> {
    this.#closed ??= (async () => {
      await this.#writer.close();
      await this.#upkeep.close();
      this.#reader.close();
      await this.#files.close();
      this.#unlock();
    })();
    return this.#closed;
  }
}
