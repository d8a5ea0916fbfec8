/**
 * Stores object versions. The metadata of each object's newest verified version is in a table (`object-table.ts`), so a
 * change is judged without a disk read. Pending versions lie on top of it in memory. Values are in one of two
 * caches, or are read by record number. A version is never overwritten: an aborted change only removes its versions from the
 * top (I1, I5), and `aborted-changes.ts` still lists them. This file knows nothing about epoch rules.
 */
import {
  assert,
  type Batch,
  type Digest,
  RecentlyUsed,
  type RequestId,
  type ServerName,
  type StoredVersion,
  type VersionReference,
  type VersionWrite,
  ZERO_DIGEST,
} from "@redoubt/shared";
import type { Hasher, RecordNumber } from "../../core.ts";
import { absent, computeC1, digestText, extendC2 } from "../../digests.ts";
import type { ReplicaMemory } from "../types.ts";
import { ObjectTable, type Row } from "./object-table.ts";
import { PackedVersions } from "./packed-versions.ts";
import type { SnapshotVersion } from "./snapshot-format.ts";
import { type ChangeEntry, requestIdOf, type StoredBatch, versionAt, versionOf } from "./stored-batch.ts";

export type VersionStatus = "pending" | "verified" | "invalid";

export interface ObjectVersion {
  readonly stored: StoredVersion;
  readonly change: Digest;
  readonly executionServer: ServerName;
  readonly status: VersionStatus;
}

/** Records that are needed but not in memory. Code that adds one must have had no other effect. */
export type Needs = Set<RecordNumber>;

/** Undefined: needed records are missing. */
export type Newest = { readonly version: StoredVersion | undefined } | undefined;

export interface PendingVersion {
  readonly entry: ChangeEntry;
  readonly stored: StoredVersion;
}

/** A cached newest verified version, with what its successor needs from the table. */
interface Head {
  readonly stored: StoredVersion;
  readonly row: Row;
  readonly c2: Digest;
}

/** Where the values of verified versions are read from. */
export interface VersionSource {
  /** The batch of a record, if it is in memory. */
  readonly batchAt: (number: RecordNumber) => StoredBatch | undefined;
  /** True if the versions of this record are to be found in the snapshot. */
  readonly isDropped: (number: RecordNumber) => boolean;
  readonly inSnapshot: (object: string, needs: Needs) => { readonly version: SnapshotVersion | undefined } | undefined;
}

export function storedFrom(hasher: Hasher, version: Omit<StoredVersion, "c1">): StoredVersion {
  const { object, number, epoch, parent, bytes, requestId } = version;
  return { object, number, epoch, parent, bytes, requestId, c1: computeC1(hasher, version, requestId) };
}

/** Estimated memory overhead of a version, without its value. */
const VERSION_BYTES = 1_024;

export const referenceTo = ({ object, number, epoch, c1 }: StoredVersion): VersionReference => ({
  object,
  number,
  epoch,
  c1,
});

const weightOf = (stored: StoredVersion): number => VERSION_BYTES + stored.bytes.length + stored.object.length;

export class ObjectStore {
  readonly #hasher: Hasher;
  readonly #source: VersionSource;
  #table = new ObjectTable();
  /** Newest verified versions of hot objects. */
  readonly #heads: RecentlyUsed<string, Head>;
  /** Newest verified versions that have left {@link #heads}, or were in a record that was read for another object. */
  readonly #packed: PackedVersions;
  /** Versions of undecided changes, oldest first. */
  readonly #pending = new Map<string, PendingVersion[]>();

  constructor(hasher: Hasher, memory: ReplicaMemory, source: VersionSource) {
    this.#hasher = hasher;
    this.#source = source;
    this.#packed = new PackedVersions(memory.packedBytesMax ?? 0);
    this.#heads = new RecentlyUsed(memory.headBytesMax, ({ row, stored }) => this.#pack(row, stored));
  }

  get table(): ObjectTable {
    return this.#table;
  }

  /** Only while no version is pending. */
  restore(table: ObjectTable): void {
    this.#heads.trim(0);
    this.#packed.clear();
    this.#table = table;
  }

  idOf(object: string): Digest {
    return digestText(this.#hasher, "object", object);
  }

  newest(object: string, needs: Needs): Newest {
    const pending = this.#pending.get(object)?.at(-1);
    return pending ? { version: pending.stored } : this.verifiedHead(object, needs);
  }

  /** Newest verified version. */
  verifiedHead(object: string, needs: Needs): Newest {
    const cached = this.#heads.get(object);
    if (cached) return { version: cached.stored };
    const row = this.#table.find(this.idOf(object));
    if (row === undefined) return { version: undefined };
    const record = this.#table.recordOf(row);
    const found =
      this.#unpack(object, row) ??
      (this.#source.isDropped(record) ? this.atHorizon(object, needs) : this.#inJournal(object, row, needs));
    if (!found) return undefined;
    const stored = found.version;
    const isNewest = stored?.number === this.#table.versionOf(row) && stored.c1 === this.#table.c1Of(row);
    assert(isNewest, `record ${record} is not the newest version of ${object}`);
    this.#heads.set(object, { stored, row, c2: this.#table.c2Of(row) }, weightOf(stored));
    return { version: stored };
  }

  #pack(row: Row, version: VersionWrite): void {
    if (this.#table.versionOf(row) === version.number) this.#packed.set(row, version);
  }

  #unpack(object: string, row: Row): Newest {
    const table = this.#table;
    const packed = this.#packed.get(row, table.versionOf(row));
    if (!packed) return undefined;
    const version = { ...packed, object, epoch: table.epochOf(row), requestId: table.writerOf(row) };
    return { version: storedFrom(this.#hasher, version) };
  }

  /** Caches the newest versions in a record that was read from disk, so that it is not read again for each of them. */
  keepNewestOf(record: RecordNumber, batch: Batch): void {
    for (const { writes } of batch) {
      for (const write of writes) {
        const row = this.#table.find(this.idOf(write.object));
        if (row !== undefined && this.#table.recordOf(row) === record) this.#pack(row, write);
      }
    }
  }

  #inJournal(object: string, row: Row, needs: Needs): Newest {
    const record = this.#table.recordOf(row);
    const batch = this.#source.batchAt(record);
    if (!batch) {
      needs.add(record);
      return undefined;
    }
    const writer = this.#table.writerOf(row);
    const entry = batch.entries.find((each) => requestIdOf(each) === writer);
    return { version: entry && versionOf(entry, object) };
  }

  /** The version that was the newest at the horizon. */
  atHorizon(object: string, needs: Needs): Newest {
    const found = this.#source.inSnapshot(object, needs);
    return found && { version: found.version && storedFrom(this.#hasher, found.version) };
  }

  /** The parent that a change written now must name. Needs no disk read. */
  newestReference(object: string): VersionReference {
    const version = this.#pending.get(object)?.at(-1)?.stored ?? this.#heads.get(object)?.stored;
    if (version) return referenceTo(version);
    const table = this.#table;
    const row = table.find(this.idOf(object));
    if (row === undefined) return absent(object);
    return { object, number: table.versionOf(row), epoch: table.epochOf(row), c1: table.c1Of(row) };
  }

  /** The request that wrote the newest version; undefined where there is none. */
  newestWriter(object: string): RequestId | undefined {
    const version = this.#pending.get(object)?.at(-1)?.stored ?? this.#heads.get(object)?.stored;
    if (version) return version.requestId;
    const row = this.#table.find(this.idOf(object));
    return row === undefined ? undefined : this.#table.writerOf(row);
  }

  /** Evicts cached versions beyond the budget. */
  trim(): void {
    this.#heads.trim();
  }

  /** Versions of undecided changes, oldest first. */
  pendingOf(object: string): readonly StoredVersion[] {
    return this.#pending.get(object)?.map(({ stored }) => stored) ?? [];
  }

  /** Appends the change's version as the newest. Admission has already checked its parent. */
  append(entry: ChangeEntry, index: number): PendingVersion {
    const stored = versionAt(entry, index);
    assert(stored, "a change has this write");
    const pending = this.#pending.get(stored.object);
    const { object, number, parent } = stored;
    const last = this.newestReference(object);
    assert(number === last.number + 1 && parent.c1 === last.c1, `version ${number} of ${object} is out of turn (I5)`);
    const version = { entry, stored };
    if (pending) pending.push(version);
    else this.#pending.set(object, [version]);
    return version;
  }

  /** Marks the object's oldest pending version as verified. `verdict`: its batch's {@link passDigest}. */
  verify(oldest: PendingVersion, record: RecordNumber, verdict: Digest): void {
    const { stored } = oldest;
    const { object } = stored;
    const pending = this.#pending.get(object);
    assert(pending && pending.shift() === oldest, `version of ${object} is verified out of turn (I5)`);
    if (pending.length === 0) this.#pending.delete(object);
    const head = this.#heads.get(object);
    const row = head?.row ?? this.#table.find(this.idOf(object));
    const verified = row === undefined ? 0 : this.#table.versionOf(row);
    assert(stored.number === verified + 1, `version ${stored.number} of ${object} follows version ${verified} (I5)`);
    const previous = head?.c2 ?? (row === undefined ? ZERO_DIGEST : this.#table.c2Of(row));
    const c2 = extendC2(this.#hasher, previous, stored.c1, verdict);
    const { number: version, epoch, c1, requestId: writer } = stored;
    const ownRow = row ?? this.#table.add(this.idOf(object));
    this.#table.update(ownRow, { record, version, epoch, c1, c2, writer });
    this.#heads.set(object, { stored, row: ownRow, c2 }, weightOf(stored));
  }

  /** Takes the newest version away; it must be this one. */
  drop(newest: PendingVersion): void {
    const { object } = newest.stored;
    const pending = this.#pending.get(object);
    const last = pending?.pop();
    assert(pending && last === newest, `only the newest version of ${object} can be dropped (I3)`);
    if (pending.length === 0) this.#pending.delete(object);
  }

  /** Like {@link pendingOf}, with the change and server that made each version. */
  undecidedOf(object: string): ObjectVersion[] {
    return (this.#pending.get(object) ?? []).map(({ entry, stored }) => ({
      stored,
      status: "pending",
      change: entry.batch.digest,
      executionServer: entry.record.ticket.body.executionServer,
    }));
  }

  /** Number and C2 of the newest verified version; undefined where there is none. */
  verifiedC2(
    object: string,
  ):
    | { readonly number: number; readonly c2: Digest; readonly record: RecordNumber; readonly writer: RequestId }
    | undefined {
    const row = this.#table.find(this.idOf(object));
    if (row === undefined) return undefined;
    return {
      number: this.#table.versionOf(row),
      c2: this.#table.c2Of(row),
      record: this.#table.recordOf(row),
      writer: this.#table.writerOf(row),
    };
  }
}
