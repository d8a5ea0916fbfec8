/**
 * Lists stored changes that will never be verified, for forensics: an attacker's write is one of these. The bytes stay
 * in the journal; this list records the author, the objects and the aborting decision, and is part of the checkpoint.
 * Changes that failed an acceptance test have a separate list, so that the hundreds of good changes aborted behind one
 * cannot evict it. No protocol rule reads these lists.
 */
import {
  type ByteReader,
  type ByteWriter,
  type ChangeEnd,
  type ChangeEndCause,
  changeEndCauses,
  type ChangeName,
  type Digest,
  type RequestId,
  type ServerName,
  type SlotDecisions,
  type VersionReference,
} from "@redoubt/shared";
import type { RecordNumber } from "../../core.ts";
import { RecentKeys } from "../../recent.ts";
import { type ChangeEntry, requestIdOf, type StoredBatch } from "./stored-batch.ts";

export interface AbortedChange {
  readonly digest: Digest;
  readonly requestId: RequestId;
  readonly attempt: number;
  readonly operation: string;
  readonly executionServer: ServerName;
  /** Milliseconds since 1970. */
  readonly admittedAt: number;
  /** The journal record that holds its bytes. */
  readonly record: RecordNumber;
  readonly end: ChangeEnd;
  readonly writes: readonly VersionReference[];
  readonly reads: readonly VersionReference[];
}

const CHANGES_MAX = 1_024;
const BYTES_MAX = 2 * 1024 * 1024;
const CHANGE_BYTES = 400;
const REFERENCE_BYTES = 120;
const FAILED_MAX = 1_024;
const LIST_MAX = 1_000_000;

function bytesOf({ writes, reads }: AbortedChange): number {
  let bytes = CHANGE_BYTES;
  for (const { object } of [...writes, ...reads]) bytes += REFERENCE_BYTES + object.length;
  return bytes;
}

/** The newest ones within the bounds. */
class BoundedList {
  readonly items: AbortedChange[] = [];
  #bytes = 0;

  add(change: AbortedChange): void {
    this.items.push(change);
    this.#bytes += bytesOf(change);
    while (this.items.length > CHANGES_MAX || this.#bytes > BYTES_MAX)
      this.#bytes -= bytesOf(this.items.shift() as AbortedChange);
  }
}

export class AbortedChanges {
  readonly #failed = new BoundedList();
  readonly #others = new BoundedList();
  /** Batches for whose abort an epoch was opened, and the requests in them that failed their acceptance tests. */
  readonly #condemned = new RecentKeys<Digest>(FAILED_MAX);

  condemn(changes: readonly ChangeName[]): void {
    for (const { digest, requestId } of changes) {
      this.#condemned.add(digest);
      this.#condemned.add(requestId as string as Digest);
    }
  }

  /** `dropped`: the batches that one decision aborted, newest first. `cause` applies to those that follow no other. */
  add(dropped: readonly StoredBatch[], cause: "unsettled" | "overtaken", { slot, at }: SlotDecisions): void {
    const gone = new Set<Digest>();
    for (const { digest, summary, entries } of dropped.toReversed()) {
      const isFollower = summary.links.some(({ follows }) => gone.has(follows));
      const isCondemned = this.#condemned.has(digest);
      gone.add(digest);
      for (const entry of entries) {
        // The other entries of a failed batch are bystanders.
        const hasFailed =
          isCondemned && (entries.length === 1 || this.#condemned.has(requestIdOf(entry) as string as Digest));
        const why = hasFailed ? "failed" : isFollower || isCondemned ? "follows" : cause;
        this.#keep(describe(entry, { cause: why, slot, at }));
      }
    }
  }

  #keep(change: AbortedChange): void {
    (change.end.cause === "failed" ? this.#failed : this.#others).add(change);
  }

  /** Newest first. */
  newestFirst(): AbortedChange[] {
    const all = [...this.#failed.items, ...this.#others.items].reverse();
    return all.sort((one, other) => other.end.slot - one.end.slot);
  }

  /** Those that wrote this object, oldest first. */
  of(object: string): AbortedChange[] {
    return this.newestFirst()
      .reverse()
      .filter(({ writes }) => writes.some((write) => write.object === object));
  }

  save(writer: ByteWriter): void {
    writer.list([...this.#condemned.keys()], (digest) => writer.digest(digest));
    for (const { items } of [this.#failed, this.#others]) writer.list(items, (change) => write(writer, change));
  }

  restore(reader: ByteReader): void {
    for (const digest of reader.list(() => reader.digest() as Digest, LIST_MAX)) this.#condemned.add(digest);
    for (const list of [this.#failed, this.#others])
      for (const change of reader.list(() => read(reader), LIST_MAX)) list.add(change);
  }
}

function describe(entry: ChangeEntry, end: ChangeEnd): AbortedChange {
  const { record, manifest, batch } = entry;
  const { attempt, operation, executionServer, now } = record.ticket.body;
  return {
    digest: batch.digest,
    requestId: requestIdOf(entry),
    attempt,
    operation,
    executionServer,
    admittedAt: now,
    record: batch.place?.number ?? 0,
    end,
    writes: manifest.writes,
    reads: record.reads,
  };
}

function write(writer: ByteWriter, change: AbortedChange): void {
  const { end, writes, reads } = change;
  writer.digest(change.digest).digest(change.requestId).integer(change.attempt).integer(change.record);
  writer.text(change.operation).text(change.executionServer).integer(Math.floor(change.admittedAt));
  writer.u8(changeEndCauses.indexOf(end.cause)).integer(end.slot).integer(Math.floor(end.at));
  for (const references of [writes, reads])
    writer.list(references, ({ object, number, epoch, c1 }) =>
      writer.text(object).integer(number).integer(epoch).digest(c1),
    );
}

function read(reader: ByteReader): AbortedChange {
  const [digest, requestId] = [reader.digest() as Digest, reader.digest() as string as RequestId];
  const [attempt, record, operation, executionServer] = [
    reader.integer(),
    reader.integer(),
    reader.text(),
    reader.text(),
  ];
  const admittedAt = reader.integer();
  const cause = changeEndCauses[reader.u8()] as ChangeEndCause;
  const end = { cause, slot: reader.integer(), at: reader.integer() };
  const references = () =>
    reader.list(
      () => ({
        object: reader.text(),
        number: reader.integer(),
        epoch: reader.integer(),
        c1: reader.digest() as Digest,
      }),
      LIST_MAX,
    );
  return {
    digest,
    requestId,
    attempt,
    operation,
    executionServer,
    admittedAt,
    record,
    end,
    writes: references(),
    reads: references(),
  };
}
