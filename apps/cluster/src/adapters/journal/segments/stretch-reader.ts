/**
 * Reads a journal from outside the writer's thread. It loads a whole segment with one read, verifies each record's
 * checksum and the hash chain, and returns the records together. Read-only.
 */
import { join } from "node:path";
import type { JournalDisk } from "../disk.ts";
import { SegmentCatalogue, type SegmentEntry } from "./segment-catalogue.ts";
import { fileNameOf, JournalDamagedError, type LoadedSegment, loadSegmentBytes, readHeader } from "./segment-load.ts";
import { type SegmentClosing, scanRecords } from "./segment-scan.ts";

/** A snapshot of the writer's view of its journal, as plain data that can be sent to another thread. */
export interface JournalExtent {
  readonly directory: string;
  readonly segments: readonly SegmentEntry[];
  /** The number of records written. The reader ignores anything after them. */
  readonly records: number;
  /** The chain value after the last of them. */
  readonly chain: Uint8Array;
}

export interface JournalStretch {
  readonly first: number;
  /** The number after the last record. */
  readonly next: number;
  readonly bytes: number;
  /** In order; undefined: damaged. Views into the segment's memory. */
  readonly payloads: readonly (Buffer | undefined)[];
}

export class StretchReader {
  readonly #disk: JournalDisk;
  readonly #extent: JournalExtent;
  readonly #catalogue: SegmentCatalogue;

  constructor(disk: JournalDisk, extent: JournalExtent) {
    this.#disk = disk;
    this.#extent = extent;
    this.#catalogue = new SegmentCatalogue(extent.segments);
  }

  /** The journal's size, up to the end of its last segment. */
  get bytes(): number {
    return this.#extent.segments.reduce((sum, { header }) => sum + header.segmentBytes, 0);
  }

  /**
   * Reads the records from this one to the end of its segment. In an unreadable segment, all are reported as corrupt.
   * Throws RangeError if the record does not exist.
   */
  async read(first: number): Promise<JournalStretch> {
    const entry = this.#catalogue.find(first);
    if (entry === undefined || first >= this.#extent.records)
      throw new RangeError(`the journal has no record ${first}`);
    const { firstRecord } = entry.header;
    const closing = this.#closingOf(entry);
    const payloads: (Buffer | undefined)[] = [];
    let bytes = 0;
    const loaded = await this.#load(entry);
    if (loaded) {
      for (const { index, payload } of scanRecords(loaded.bytes, entry.header, closing)) {
        if (firstRecord + index < first) continue;
        payloads.push(payload);
        bytes += payload?.length ?? 0;
      }
    } else payloads.length = firstRecord + closing.records - first;
    return { first, next: first + payloads.length, bytes, payloads };
  }

  #closingOf(entry: SegmentEntry): SegmentClosing {
    const { records, chain } = this.#extent;
    const { firstRecord } = entry.header;
    const closing = this.#catalogue.closingOf(entry);
    // The next segment may exist before this one's last records are written.
    return closing && firstRecord + closing.records <= records ? closing : { records: records - firstRecord, chain };
  }

  async #load({ header, kind }: SegmentEntry): Promise<LoadedSegment | undefined> {
    // It may have been compressed since.
    for (const form of kind === "archive" ? (["archive"] as const) : (["segment", "archive"] as const)) {
      const file = { segmentNumber: header.segmentNumber, kind: form };
      const path = join(this.#extent.directory, fileNameOf(file));
      try {
        const descriptor = await this.#disk.open(path, "r");
        try {
          // It may have been rewritten since, and be larger.
          const onDisk = await readHeader(this.#disk, descriptor, file).catch(() => header);
          return await loadSegmentBytes(this.#disk, descriptor, { ...header, segmentBytes: onDisk.segmentBytes }, form);
        } finally {
          await this.#disk.close(descriptor);
        }
      } catch (error) {
        const isMissing = (error as NodeJS.ErrnoException).code === "ENOENT";
        if (!isMissing && !(error instanceof JournalDamagedError)) throw error;
      }
    }
    return undefined;
  }
}
