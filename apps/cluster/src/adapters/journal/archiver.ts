/**
 * Compresses closed segments beyond those that the owner keeps uncompressed: oldest first, one at a time, concurrently
 * with appends.
 *
 * The original is removed only after the compressed file is durable and has been read back, decompressed and compared
 * byte for byte. A crash at any step leaves either the original (which is compressed again) or the archive alone. A
 * segment with a corrupt record waits for its repair, because after compression one bad byte would destroy its
 * neighbours. No record is ever deleted here.
 */
import { stat } from "node:fs/promises";
import { join } from "node:path";
import { setImmediate as nextTurn, setTimeout as pause } from "node:timers/promises";
import {
  ARCHIVE_BLOCK_BYTES,
  archiveFileName,
  decodeArchiveTable,
  encodeArchive,
  expandBlock,
} from "./archive-format.ts";
import { type JournalDisk, readFully } from "./disk.ts";
import { publishFile } from "./publish-file.ts";
import type { SegmentCatalogue, SegmentEntry } from "./segments/segment-catalogue.ts";
import { SEGMENT_HEADER_BYTES, segmentFileName } from "./segments/segment-format.ts";
import { JournalDamagedError, loadSegmentFile } from "./segments/segment-load.ts";
import { scanRecords } from "./segments/segment-scan.ts";

/**
 * The pace of checking, of compressing and of reading back. All replicas close a segment at about the same change, so at
 * full speed they would delay every request.
 */
const BYTES_PER_MS = 3_072;

export interface RetentionOptions {
  /** How many closed segments stay uncompressed; Infinity for all. */
  readonly keepSegments: number;
  /** How many milliseconds after its last write a closed segment stays uncompressed; Infinity for ever. */
  readonly retentionMs: number;
}

/** The oldest segment before `openSegment` that is due for compression, skipping the corrupt ones in `except`. */
export async function findDue(
  directory: string,
  catalogue: SegmentCatalogue,
  openSegment: number,
  { keepSegments, retentionMs }: RetentionOptions,
  except: ReadonlySet<number>,
): Promise<SegmentEntry | undefined> {
  const closed = catalogue.entries.filter(
    ({ kind, header }) => kind === "segment" && header.segmentNumber < openSegment && !except.has(header.segmentNumber),
  );
  const [oldest] = closed;
  if (oldest === undefined || closed.length > keepSegments) return oldest;
  if (retentionMs === Number.POSITIVE_INFINITY) return undefined;
  const { mtimeMs } = await stat(join(directory, segmentFileName(oldest.header.segmentNumber)));
  return Date.now() - mtimeMs > retentionMs ? oldest : undefined;
}

/** Compresses one closed segment and removes the original. Throws JournalDamagedError when a record is damaged, and the system's errors. */
export async function archiveSegment(
  disk: JournalDisk,
  directory: string,
  catalogue: SegmentCatalogue,
  entry: SegmentEntry,
  isUrgent: () => boolean,
): Promise<void> {
  const rest = (bytes: number): Promise<void> => (isUrgent() ? nextTurn() : pause(bytes / BYTES_PER_MS));
  const { segmentNumber } = entry.header;
  const original = segmentFileName(segmentNumber);
  const { header, bytes } = await loadSegmentFile(disk, directory, { segmentNumber, kind: "segment" });
  const offsets: number[] = [];
  const scan = scanRecords(bytes, header, catalogue.closingOf(entry));
  let restedAt = 0;
  let step = scan.next();
  for (; !step.done; step = scan.next()) {
    const { index, offset, payload } = step.value;
    if (payload === undefined || offset === undefined)
      throw new JournalDamagedError(
        original,
        offset ?? 0,
        `record ${header.firstRecord + index} has not been repaired yet`,
      );
    offsets.push(offset);
    if (offset - restedAt < ARCHIVE_BLOCK_BYTES) continue;
    await rest(offset - restedAt);
    restedAt = offset;
  }
  const usedBytes = step.value.offset;
  const name = archiveFileName(segmentNumber);
  await publishFile(disk, directory, name, [await encodeArchive(bytes, offsets, usedBytes, rest)]);
  if (!(await isReadBack(disk, directory, name, bytes, usedBytes, rest))) {
    await disk.remove(join(directory, name));
    throw new JournalDamagedError(name, 0, "the archive read back is not what was written");
  }
  entry.kind = "archive";
  await disk.remove(join(directory, original));
  await disk.syncDirectory(directory);
}

/** Verifies the archive on disk against the segment, block by block, so that decompression never blocks for long. */
async function isReadBack(
  disk: JournalDisk,
  directory: string,
  name: string,
  segment: Buffer,
  usedBytes: number,
  rest: (bytes: number) => Promise<void>,
): Promise<boolean> {
  const descriptor = await disk.open(join(directory, name), "r");
  try {
    const { size } = await stat(join(directory, name));
    const archive = Buffer.allocUnsafeSlow(size);
    if ((await readFully(disk, descriptor, archive, size, 0)) !== size) return false;
    const table = decodeArchiveTable(archive);
    if (table?.usedBytes !== usedBytes) return false;
    if (archive.compare(segment, 0, SEGMENT_HEADER_BYTES, 0, SEGMENT_HEADER_BYTES) !== 0) return false;
    let reached = SEGMENT_HEADER_BYTES;
    for (const block of table.blocks) {
      const compressed = archive.subarray(block.filePosition, block.filePosition + block.fileBytes);
      const plain = block.offset === reached ? expandBlock(compressed, block) : undefined;
      reached += block.bytes;
      if (plain?.compare(segment, block.offset, reached) !== 0) return false;
      await rest(block.bytes);
    }
    return reached === usedBytes;
  } finally {
    await disk.close(descriptor);
  }
}
