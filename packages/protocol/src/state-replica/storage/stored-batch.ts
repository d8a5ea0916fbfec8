/** The in-memory form of a batch and its entries, either journalled (with a record number) or read-only. */
import {
  type Batch,
  type BatchSummary,
  type ChangeRecord,
  type Digest,
  type ManifestEntry,
  type RequestId,
  sizeOfEntry,
  type StoredVersion,
  type Verdict,
} from "@redoubt/shared";
import type { RecordNumber } from "../../core.ts";
import type { DigestedSummary } from "../../digests.ts";

/** A batch's journal record number, and the requests that wrote its parent versions. */
export interface BatchPlace {
  readonly number: RecordNumber;
  /** One per write of all entries; null where it creates the object, or where the object is not kept here. */
  readonly parents: readonly (RequestId | null)[];
  /** See `screening.ts`. It is lost once the batch is decided and has left the memory. */
  isCleared?: boolean | undefined;
}

export interface StoredBatch {
  readonly digest: Digest;
  readonly records: Batch;
  readonly summary: BatchSummary;
  readonly entries: readonly ChangeEntry[];
  /** Undefined for a read batch. */
  readonly place: BatchPlace | undefined;
  /** Rough size in memory. */
  readonly bytes: number;
  status: "undecided" | "verified" | "dropped";
  /** Entries whose acceptance tests are running. An answer is owed when the last one ends. */
  testing: number;
  /** The first verdict of the running tests that is not a pass has been sent. */
  hasSentFailure: boolean;
  /** The regulator has counted enough passes for every entry, and has released a reply. */
  isReleased: boolean;
}

/** One request of a batch. */
export interface ChangeEntry {
  readonly batch: StoredBatch;
  readonly index: number;
  readonly record: ChangeRecord;
  /** Its reply digest and the C1 of every write. */
  readonly manifest: ManifestEntry;
  /** The position of its first write among {@link BatchPlace.parents}. */
  readonly firstWrite: number;
  verdict: Verdict | undefined;
  /** Its test ran out of time or memory after a change of regulator, and has been given more time. */
  isPatient: boolean;
  /** Of the versions that it read; 0 unless it was tested here. */
  readCharacters: number;
}

export function storedBatch(records: Batch, summary: DigestedSummary, place?: BatchPlace): StoredBatch {
  const entries: ChangeEntry[] = [];
  const bytes = bytesOfBatch(records);
  const batch: StoredBatch = {
    digest: summary.digest,
    records,
    summary,
    entries,
    place,
    bytes,
    status: "undecided",
    testing: 0,
    hasSentFailure: false,
    isReleased: false,
  };
  let firstWrite = 0;
  for (const [index, record] of records.entries()) {
    entries.push({
      batch,
      index,
      record,
      manifest: summary.manifest[index] as ManifestEntry,
      firstWrite,
      verdict: undefined,
      isPatient: false,
      readCharacters: 0,
    });
    firstWrite += record.writes.length;
  }
  return batch;
}

export const requestIdOf = (entry: ChangeEntry): RequestId => entry.manifest.requestId;

/** Version that write `index` of the change made. */
export function versionAt({ record, manifest }: ChangeEntry, index: number): StoredVersion | undefined {
  const write = record.writes[index];
  const c1 = manifest.writes[index]?.c1;
  if (!write || c1 === undefined) return undefined;
  const { object, number, epoch, parent, bytes } = write;
  return { object, number, epoch, parent, bytes, requestId: manifest.requestId, c1 };
}

export const versionOf = (entry: ChangeEntry, object: string): StoredVersion | undefined =>
  versionAt(
    entry,
    entry.record.writes.findIndex((write) => write.object === object),
  );

/** The writer of each write's parent: an earlier entry of the batch, or else the one that `writerOf` names. */
export function parentsOf(batch: Batch, writerOf: (object: string) => RequestId | undefined): (RequestId | null)[] {
  const written = new Map<string, RequestId>();
  const parents: (RequestId | null)[] = [];
  for (const { ticket, writes } of batch) {
    for (const { object, parent } of writes) {
      parents.push(parent.number === 0 ? null : (written.get(object) ?? writerOf(object) ?? null));
      written.set(object, ticket.body.requestId);
    }
  }
  return parents;
}

/** Estimated memory overhead of a batch, an entry and a read or write, without the values. */
const BATCH_BYTES = 2_048;
const RECORD_BYTES = 1_536;
const ITEM_BYTES = 384;

/** Values are held twice: as text and in the batch's encoding. */
const bytesOfRecord = (record: ChangeRecord): number =>
  RECORD_BYTES + (record.reads.length + record.writes.length) * ITEM_BYTES + 2 * sizeOfEntry(record);

export const bytesOfBatch = (records: Batch): number =>
  records.reduce((sum, record) => sum + bytesOfRecord(record), BATCH_BYTES);
