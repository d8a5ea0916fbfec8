/**
 * Crash recovery: opens a journal's folder, lists its segments and repairs a torn tail.
 *
 * One segment is in memory at a time. A corrupt record in the middle does not prevent opening: it is reported by number
 * when read, and only peers can restore it. A missing segment or header does prevent it, because that is not the
 * journal that its owner wrote.
 */
import { randomBytes, randomInt } from "node:crypto";
import { existsSync, readdirSync, rmSync } from "node:fs";
import { dirname, join } from "node:path";
import { type JournalDisk, realDisk, writeFully } from "./disk.ts";
import { repairAllHeaders } from "./segments/repair-headers.ts";
import { SegmentCatalogue } from "./segments/segment-catalogue.ts";
import {
  CHAIN_BYTES,
  encodeSegmentHeader,
  IDENTITY_BYTES,
  SEGMENT_HEADER_BYTES,
  type SegmentHeader,
  segmentFileName,
} from "./segments/segment-format.ts";
import { JournalDamagedError, loadSegment, loadSegmentFile, readCatalogue } from "./segments/segment-load.ts";
import { type SegmentEnd, scanRecords } from "./segments/segment-scan.ts";
import { SparseOffsets } from "./segments/sparse-offsets.ts";

const ZERO_BLOCK = Buffer.alloc(1_048_576);
const PREPARED_FILE_NAME = "prepared.tmp";

/** The segment that new records go to, as recovery found or made it. */
export interface OpenSegment {
  readonly descriptor: number;
  readonly header: SegmentHeader;
  readonly end: SegmentEnd;
  /** The offsets of its records. */
  readonly offsets: SparseOffsets;
  readonly catalogue: SegmentCatalogue;
}

/** Writes zeros over bytes [from, through) of a segment and makes them durable. */
async function writeZeros(disk: JournalDisk, descriptor: number, from: number, through: number): Promise<void> {
  for (let at = from; at < through; at += ZERO_BLOCK.length) {
    await writeFully(disk, descriptor, ZERO_BLOCK, Math.min(ZERO_BLOCK.length, through - at), at);
  }
  await disk.dataSync(descriptor);
}

/**
 * Preallocates a zero-filled file of segment size next to the segments, so that later appends allocate no blocks.
 * Returns the open file, which `publishSegment` turns into a segment. The file is removed on error.
 */
export async function prepareSegment(disk: JournalDisk, directory: string, segmentBytes: number): Promise<number> {
  const path = join(directory, PREPARED_FILE_NAME);
  rmSync(path, { force: true });
  const descriptor = await disk.open(path, "wx+");
  try {
    await writeZeros(disk, descriptor, 0, segmentBytes);
    return descriptor;
  } catch (error) {
    await disk.close(descriptor);
    // On a full disk, a partial file would use space that other writers need.
    rmSync(path, { force: true });
    throw error;
  }
}

/** Durably writes a prepared file's header and only then renames it, so that every segment file has a valid header. */
export async function publishSegment(
  disk: JournalDisk,
  directory: string,
  descriptor: number,
  header: SegmentHeader,
): Promise<void> {
  await writeFully(disk, descriptor, encodeSegmentHeader(header), SEGMENT_HEADER_BYTES, 0);
  await disk.dataSync(descriptor);
  await disk.rename(join(directory, PREPARED_FILE_NAME), join(directory, segmentFileName(header.segmentNumber)));
  await disk.syncDirectory(directory);
}

/** A random, never zero salt for a new segment. */
export function newSalt(): number {
  return randomInt(1, 0x1_0000_0000);
}

async function createFirstSegment(disk: JournalDisk, directory: string, segmentBytes: number): Promise<OpenSegment> {
  const startChain = Buffer.alloc(CHAIN_BYTES);
  const identity = randomBytes(IDENTITY_BYTES);
  const header = { salt: newSalt(), segmentBytes, segmentNumber: 1, firstRecord: 0, startChain, identity };
  const descriptor = await prepareSegment(disk, directory, segmentBytes);
  await publishSegment(disk, directory, descriptor, header);
  await disk.syncDirectory(dirname(directory));
  const end = { offset: SEGMENT_HEADER_BYTES, chain: startChain, records: 0, isTorn: false };
  const catalogue = new SegmentCatalogue([{ header, kind: "segment" }]);
  return { descriptor, header, end, offsets: new SparseOffsets(), catalogue };
}

/** Removes work left unfinished by a crash: temporary files, and archives whose segment still exists. */
async function removeLeftovers(disk: JournalDisk, directory: string): Promise<void> {
  let removed = 0;
  for (const name of readdirSync(directory)) {
    const archived = /^(\d{10})\.archive$/.exec(name);
    const isRedundant = archived !== null && existsSync(join(directory, `${archived[1]}.segment`));
    if (!isRedundant && !name.endsWith(".draft")) continue;
    rmSync(join(directory, name), { force: true });
    removed++;
  }
  if (removed > 0) await disk.syncDirectory(directory);
}

/**
 * Opens the last segment for writing (creating it if needed), truncates a torn tail and syncs the rest, so that it is
 * safe to act on what recovery read. `mayBeCut` allows the journal's start to be missing (`cutBefore`).
 * Throws JournalDamagedError if segments or headers are missing, and system errors.
 */
export async function recoverJournal(
  disk: JournalDisk,
  directory: string,
  segmentBytes: number,
  mayBeCut: boolean,
): Promise<OpenSegment> {
  await removeLeftovers(disk, directory);
  await repairAllHeaders(disk, directory);
  const entries = await readCatalogue(disk, directory);
  const last = entries.at(-1);
  if (last === undefined) return createFirstSegment(disk, directory, segmentBytes);
  const [first] = entries;
  if (!mayBeCut && first?.header.firstRecord !== 0)
    throw new JournalDamagedError(segmentFileName(1), 0, "the beginning of the journal is missing");
  const { segmentNumber } = last.header;
  const name = segmentFileName(segmentNumber);
  if (last.kind === "archive") throw new JournalDamagedError(name, 0, "the last segment is missing");
  const descriptor = await disk.open(join(directory, name), "r+");
  try {
    const { header, bytes, present } = await loadSegment(disk, descriptor, { segmentNumber, kind: "segment" });
    const offsets = new SparseOffsets();
    const records = scanRecords(bytes, header, undefined);
    let step = records.next();
    for (; !step.done; step = records.next()) {
      if (step.value.offset !== undefined) offsets.note(step.value.index, step.value.offset);
    }
    const end = step.value;
    // After a failed fdatasync the kernel marks unwritten pages as clean and would not sync them. What was read here
    // may exist only in the page cache until it is written again.
    await writeFully(disk, descriptor, bytes, Math.min(end.offset, present), 0);
    if (end.isTorn || present < bytes.length) {
      await writeZeros(disk, descriptor, Math.min(end.offset, present), bytes.length);
    } else {
      await disk.dataSync(descriptor);
    }
    return { descriptor, header, end, offsets, catalogue: new SegmentCatalogue(entries) };
  } catch (error) {
    await disk.close(descriptor);
    throw error;
  }
}

/** One record read back. */
export interface JournalRecord {
  readonly number: number;
  /** A view into the segment's buffer; copy it to keep it for long. Undefined if the record is corrupt. */
  readonly payload: Uint8Array | undefined;
}

/**
 * Yields verified records in order from a given number; corrupt ones are reported by number. One segment is in memory
 * at a time.
 */
export async function* readRecordsFrom(
  disk: JournalDisk,
  directory: string,
  catalogue: SegmentCatalogue,
  from: number,
): AsyncGenerator<JournalRecord, void> {
  const start = catalogue.find(from) ?? catalogue.entries[0];
  if (start === undefined) return;
  for (let number = start.header.segmentNumber; ; number++) {
    const entry = catalogue.of(number);
    if (entry === undefined) return;
    const closing = catalogue.closingOf(entry);
    const { header, bytes } = await loadEntry(disk, directory, catalogue, number);
    for (const { index, payload } of scanRecords(bytes, header, closing)) {
      const record = header.firstRecord + index;
      if (record >= from) yield { number: record, payload };
    }
  }
}

/** Loads a segment that may be archived at the same moment. */
async function loadEntry(disk: JournalDisk, directory: string, catalogue: SegmentCatalogue, segmentNumber: number) {
  const kind = catalogue.of(segmentNumber)?.kind ?? "segment";
  try {
    return await loadSegmentFile(disk, directory, { segmentNumber, kind });
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== "ENOENT" || kind === "archive") throw error;
    return await loadSegmentFile(disk, directory, { segmentNumber, kind: "archive" });
  }
}

/**
 * Yields all records in a journal's folder in order, stopping before a torn tail. It is read-only, and may run while
 * another process writes the journal. Throws JournalDamagedError if a segment or its header is wrong.
 */
export async function* readJournalDirectory(
  directory: string,
  disk: JournalDisk = realDisk,
): AsyncGenerator<JournalRecord, void> {
  yield* readRecordsFrom(disk, directory, new SegmentCatalogue(await readCatalogue(disk, directory)), 0);
}
