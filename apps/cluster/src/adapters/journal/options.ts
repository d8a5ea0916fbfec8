/** The journal's options and counters. */
import type { JournalDisk } from "./disk.ts";
import { LARGEST_SEGMENT_BYTES, SMALLEST_SEGMENT_BYTES } from "./segments/segment-format.ts";

export const DEFAULT_SEGMENT_BYTES = 8 * 1024 * 1024;
export const DEFAULT_PENDING_BYTES_MAX = 256 * 1024 * 1024;
export const DEFAULT_FLUSH_DELAY_MS = 50;
export const DEFAULT_RETRY_DELAY_MS = 500;

export interface JournalOptions {
  /** Folder of the segments; made if missing. */
  readonly directory: string;
  /** Size of new segments, 4 KiB … 1 GiB, a multiple of 8; default 8 MiB. A record must fit into one. */
  readonly segmentBytes?: number;
  /** Appending beyond this many unwritten bytes throws; the owner must check `pendingBytes`. Default 256 MiB. */
  readonly pendingBytesMax?: number;
  /** How long `written` records may stay without fdatasync; default 50 ms. */
  readonly flushDelayMs?: number;
  /** The retry interval for a write that failed on a full disk; default 500 ms. */
  readonly retryDelayMs?: number;
  /** Called with the system error when the disk is full, and with undefined when there is space again. */
  readonly onShortage?: (error: Error | undefined) => void;
  /** Called once, at the first permanent disk error (EIO, …). If unset, the error is thrown and the process exits. */
  readonly onFailure?: (error: Error) => void;
  /** Closed segments beyond this number are compressed, oldest first; default: no limit. */
  readonly keepSegments?: number;
  /** Closed segments older than this are compressed; default: no limit. */
  readonly retentionMs?: number;
  /** Called when a closed segment could not be compressed. It is retried after the next segment closes. */
  readonly onArchiveFailure?: (error: Error) => void;
  /** Allows `cutBefore`. Without it, a journal whose start is missing fails to open. */
  readonly mayBeCut?: boolean;
  readonly disk?: JournalDisk;
}

/** Counters of one journal since it was opened, except `records`, which counts all there ever were. */
export interface JournalStatistics {
  readonly records: number;
  /** Number of the oldest record that was not cut off. */
  readonly firstRecord: number;
  readonly appendedRecords: number;
  readonly appendedBytes: number;
  /** The records that would survive a power cut. */
  readonly durableRecords: number;
  readonly writes: number;
  readonly syncs: number;
  /** The total duration of all syncs. */
  readonly syncMs: number;
  readonly segmentNumber: number;
  /** The bytes used in the newest segment. */
  readonly segmentOffset: number;
  /** The uncompressed size of all segments. */
  readonly storedBytes: number;
  readonly archivedSegments: number;
  readonly pendingBytes: number;
}

/** The size of new segments. Throws RangeError naming the field. */
export function checkedSegmentBytes(segmentBytes = DEFAULT_SEGMENT_BYTES): number {
  if (segmentBytes >= SMALLEST_SEGMENT_BYTES && segmentBytes <= LARGEST_SEGMENT_BYTES && segmentBytes % 8 === 0) {
    return segmentBytes;
  }
  const range = `${SMALLEST_SEGMENT_BYTES} … ${LARGEST_SEGMENT_BYTES}, a multiple of 8`;
  throw new RangeError(`segmentBytes is ${segmentBytes}, expected ${range}`);
}
