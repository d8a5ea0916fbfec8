/**
 * Maintenance of a journal's closed segments: repairing and replacing records, compressing old segments and truncating the start. One
 * task runs at a time. Maintenance and appends never wait for each other.
 */
import { join } from "node:path";
import { archiveSegment, findDue, type RetentionOptions } from "./archiver.ts";
import type { JournalDisk } from "./disk.ts";
import type { RecordReader } from "./record-reader.ts";
import { RepairCandidates, repairRecord } from "./repair.ts";
import { type Replacements, rewriteSegment } from "./rewrite.ts";
import type { SegmentCatalogue } from "./segments/segment-catalogue.ts";
import { fileNameOf, JournalDamagedError } from "./segments/segment-load.ts";
import type { SegmentClosing } from "./segments/segment-scan.ts";

export interface UpkeepParts {
  readonly disk: JournalDisk;
  readonly directory: () => string;
  readonly catalogue: SegmentCatalogue;
  readonly reader: RecordReader;
  readonly retention: RetentionOptions;
  /** The number of the open segment. */
  readonly openSegment: () => number;
  /** The written end of the open segment. */
  readonly openClosing: () => SegmentClosing;
  readonly onArchiveFailure: ((error: Error) => void) | undefined;
}

export class Upkeep {
  readonly #parts: UpkeepParts;
  readonly #candidates = new RepairCandidates();
  /** Damaged segments: compressed only after a repair. */
  readonly #damaged = new Set<number>();
  #last: Promise<unknown> = Promise.resolve();
  #waiting = 0;
  #archiving = false;
  #closed = false;

  constructor(parts: UpkeepParts) {
    this.#parts = parts;
  }

  inTurn<T>(work: () => Promise<T>): Promise<T> {
    this.#waiting++;
    const result = this.#last.then(() => {
      this.#waiting--;
      return work();
    });
    this.#last = result.catch(() => undefined);
    return result;
  }

  /** See `repairRecord`. */
  repair(record: number, payload: Uint8Array): Promise<boolean> {
    return this.inTurn(async () => {
      const { disk, directory, catalogue, reader, openClosing } = this.#parts;
      const entry = catalogue.find(record);
      if (entry === undefined) return false;
      const { segmentNumber, firstRecord } = entry.header;
      const closing = catalogue.closingOf(entry) ?? openClosing();
      if (record >= firstRecord + closing.records) return false;
      const place = { segmentNumber, kind: entry.kind, firstRecord, closing };
      const done = await repairRecord(disk, directory(), place, record, payload, this.#candidates);
      if (!done) return false;
      reader.forget(segmentNumber);
      if (this.#damaged.delete(segmentNumber)) this.archive();
      const written = await reader.read(record).catch(() => undefined);
      return written !== undefined && Buffer.compare(written.payload, payload) === 0;
    });
  }

  /** See `rewriteSegment`. */
  rewrite(records: Replacements): Promise<void> {
    return this.inTurn(async () => {
      const { disk, directory, catalogue, reader, openSegment } = this.#parts;
      const entry = catalogue.find(records.keys().next().value ?? -1);
      const closing = entry && catalogue.closingOf(entry);
      if (this.#closed || !entry || !closing || entry.header.segmentNumber >= openSegment())
        throw new RangeError("the records are not in a closed segment");
      const { segmentNumber } = entry.header;
      await rewriteSegment(disk, directory(), { entry, closing }, records).finally(() =>
        reader.forgetOffsets(segmentNumber),
      );
      if (this.#damaged.delete(segmentNumber)) this.archive();
    });
  }

  /** Compresses all segments that are due. Does nothing if compression is already running. */
  archive(): void {
    const { retention } = this.#parts;
    const isWanted = Number.isFinite(retention.keepSegments) || Number.isFinite(retention.retentionMs);
    if (this.#archiving || this.#closed || !isWanted) return;
    this.#archiving = true;
    const next = (): void => {
      void this.inTurn(() => this.#archiveOne()).then((more) => {
        if (more && !this.#closed) next();
        else this.#archiving = false;
      });
    };
    next();
  }

  async #archiveOne(): Promise<boolean> {
    const { disk, directory, catalogue, reader, retention, openSegment, onArchiveFailure } = this.#parts;
    if (this.#closed) return false;
    try {
      const entry = await findDue(directory(), catalogue, openSegment(), retention, this.#damaged);
      if (entry === undefined) return false;
      const { segmentNumber } = entry.header;
      const isBehind = (): boolean => openSegment() - segmentNumber > retention.keepSegments + 1;
      try {
        await archiveSegment(
          disk,
          directory(),
          catalogue,
          entry,
          () => this.#closed || this.#waiting > 0 || isBehind(),
        );
      } catch (error) {
        if (error instanceof JournalDamagedError) this.#damaged.add(segmentNumber);
        else throw error;
        onArchiveFailure?.(error);
      }
      reader.forget(segmentNumber);
      return true;
    } catch (error) {
      onArchiveFailure?.(error as Error);
      return false;
    }
  }

  /** Removes all segments that hold nothing but records below `record`, oldest first, or renames them with `suffix`. */
  cutBefore(record: number, suffix?: string): Promise<void> {
    return this.inTurn(async () => {
      const { disk, directory, catalogue, reader, openSegment } = this.#parts;
      for (;;) {
        const [first, second] = catalogue.entries;
        if (first === undefined || second === undefined || second.header.firstRecord > record) return;
        if (first.header.segmentNumber >= openSegment()) return;
        const { segmentNumber } = first.header;
        const path = join(directory(), fileNameOf({ segmentNumber, kind: first.kind }));
        await (suffix === undefined ? disk.remove(path) : disk.rename(path, path + suffix));
        catalogue.removeFirst();
        reader.forget(segmentNumber);
        // Deletions must reach the disk in order: a gap in the middle would look like a lost segment.
        await disk.syncDirectory(directory());
      }
    });
  }

  /** Stops after the current task. */
  async close(): Promise<void> {
    this.#closed = true;
    await this.#last;
  }
}
