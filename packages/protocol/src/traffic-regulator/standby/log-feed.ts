/**
 * The primary's side of log replication (ADR 0026): a snapshot, then every later record. Standbys pull, so a slow one
 * delays nothing; one that falls too far behind gets a new snapshot. Nothing is buffered while no standby is pulling.
 */
import type { Epoch, FollowLogsMessage, LogRecordsMessage, LogStateMessage, ServerName } from "@redoubt/shared";
import type { Checkpoint } from "../../core.ts";

const STATE_BYTES_PER_MESSAGE = 1024 * 1024;
const RECORD_BYTES_PER_MESSAGE = 512 * 1024;
const KEPT_BYTES_MAX = 64 * 1024 * 1024;
/** A standby polls several times a second. After a shorter outage it can resume if its records are still buffered. */
const FORGOTTEN_AFTER_MS = 60_000;

export interface LogSource {
  /** Epoch of this regulator's lease; 0 without one. */
  readonly epoch: Epoch;
  checkpoint(): Checkpoint | undefined;
}

interface FollowerView {
  readonly server: ServerName;
  /** Replication lag in records; undefined during the snapshot transfer. */
  readonly lag: number | undefined;
}

interface Follower {
  askedAt: number;
  through: number | undefined;
  /** A long poll, answered when there are new records. */
  waiting: FollowLogsMessage | undefined;
}

interface Snapshot extends Checkpoint {
  readonly epoch: Epoch;
}

export class LogFeed {
  readonly #source: LogSource;
  readonly #followers = new Map<ServerName, Follower>();
  /** Kept while any standby is copying it. */
  #state: Snapshot | undefined;
  /** Number of the first buffered record. All later ones are buffered too. */
  #first = 0;
  #kept: Uint8Array[] = [];
  #keptBytes = 0;

  constructor(source: LogSource) {
    this.#source = source;
  }

  /** A record was appended to the journal. */
  appended(record: Uint8Array): void {
    if (this.#followers.size === 0) return;
    this.#kept.push(record);
    this.#keptBytes += record.length;
    if (this.#keptBytes > KEPT_BYTES_MAX) this.#drop(Math.ceil(this.#kept.length / 2));
  }

  /** True if a standby is waiting for records that are now available. */
  get hasUpdates(): boolean {
    for (const { waiting } of this.#followers.values()) if (waiting && waiting.through < this.#count) return true;
    return false;
  }

  /** Returns undefined if the response is deferred until there are new records. */
  answer(from: ServerName, question: FollowLogsMessage, now: number): LogStateMessage | LogRecordsMessage | undefined {
    const { epoch } = this.#source;
    if (epoch === 0) return undefined;
    this.#forgetSilent(now);
    const follower = this.#followers.get(from) ?? { askedAt: now, through: undefined, waiting: undefined };
    follower.askedAt = now;
    follower.waiting = undefined;
    const { through, offset } = question;
    const isCurrent = question.epoch === epoch && this.#followers.has(from);
    if (isCurrent && offset === null && through >= this.#first && through <= this.#count) {
      follower.through = through;
      if (through === this.#count) follower.waiting = question;
      return through === this.#count ? undefined : this.#recordsFrom(epoch, through);
    }
    follower.through = undefined;
    const state = this.#stateFor(epoch);
    if (!state) return undefined;
    this.#followers.set(from, follower);
    return chunkOf(state, isCurrent && state.through === through ? (offset ?? 0) : 0);
  }

  /** Answers waiting standbys with the new records, or with an empty batch as a heartbeat. */
  answerWaiting(): { readonly to: ServerName; readonly message: LogRecordsMessage }[] {
    const answers = [];
    for (const [to, follower] of this.#followers) {
      const { waiting } = follower;
      follower.waiting = undefined;
      if (waiting && waiting.through >= this.#first)
        answers.push({ to, message: this.#recordsFrom(waiting.epoch, waiting.through) });
    }
    return answers;
  }

  followers(now: number): FollowerView[] {
    this.#forgetSilent(now);
    return [...this.#followers].map(([server, { through }]) => ({
      server,
      lag: through === undefined ? undefined : this.#count - through,
    }));
  }

  get #count(): number {
    return this.#first + this.#kept.length;
  }

  /**
   * Reuses the snapshot while the records after it are buffered. With a new one for every first request, a standby that
   * asked twice, or two standbys, would restart the transfer for as long as records are appended.
   */
  #stateFor(epoch: Epoch): Snapshot | undefined {
    if (this.#state?.epoch === epoch && this.#state.through >= this.#first) return this.#state;
    const checkpoint = this.#source.checkpoint();
    if (!checkpoint) return undefined;
    this.#state = { ...checkpoint, epoch };
    // Earlier records stay only if they are contiguous with the snapshot.
    if (this.#count !== checkpoint.through) {
      this.#kept = [];
      this.#keptBytes = 0;
      this.#first = checkpoint.through;
    }
    return this.#state;
  }

  #recordsFrom(epoch: Epoch, first: number): LogRecordsMessage {
    const records: Uint8Array[] = [];
    let bytes = 0;
    for (let index = first - this.#first; index < this.#kept.length && bytes < RECORD_BYTES_PER_MESSAGE; index++) {
      const record = this.#kept[index] as Uint8Array;
      records.push(record);
      bytes += record.length;
    }
    return { kind: "logRecords", epoch, first, records, count: this.#count };
  }

  #drop(count: number): void {
    for (const record of this.#kept.splice(0, count)) this.#keptBytes -= record.length;
    this.#first += count;
  }

  #forgetSilent(now: number): void {
    for (const [server, { askedAt }] of this.#followers)
      if (now - askedAt > FORGOTTEN_AFTER_MS) this.#followers.delete(server);
    const isTakingState = [...this.#followers.values()].some(({ through }) => through === undefined);
    if (!isTakingState) this.#state = undefined;
    if (this.#followers.size > 0) return;
    this.#drop(this.#kept.length);
  }
}

function chunkOf({ epoch, through, parts }: Snapshot, offset: number): LogStateMessage {
  const size = parts.reduce((sum, { length }) => sum + length, 0);
  const bytes = new Uint8Array(Math.min(STATE_BYTES_PER_MESSAGE, Math.max(0, size - offset)));
  let at = 0;
  for (const part of parts) {
    const begin = Math.max(0, offset - at);
    const place = Math.max(0, at - offset);
    if (begin < part.length && place < bytes.length)
      bytes.set(part.subarray(begin, begin + bytes.length - place), place);
    at += part.length;
  }
  return { kind: "logState", epoch, through, sizes: parts.map(({ length }) => length), offset, bytes };
}
