/**
 * Defers work that needs records from disk until all of them have been read, then runs it in one go. Read-ahead is
 * limited to bound memory, and further work is queued. If a record cannot be read, the work fails without effect, the
 * requester retries, and the scrub looks for the corruption. Nothing is served from corrupt bytes.
 */
import { fileOfSnapshot, type ServerName } from "@redoubt/shared";
import { put, type RecordNumber } from "../../core.ts";
import { Queue } from "../../queue.ts";
import type { Replica, Step } from "../context.ts";
import type { StateReplicaDurable } from "../types.ts";
import { type ReadRecord, readRecordOf } from "./known-records.ts";
import type { Needs } from "./object-store.ts";
import { openPart, type SnapshotPart } from "./snapshot-format.ts";

/** Maximum tasks whose records are being read at the same time. */
const ACTIVE_MAX = 256;
/** No further task starts while this many bytes are pinned for waiting tasks. */
const PINNED_BYTES_MAX = 64 * 1024 * 1024;
const WAITING_MAX = 16_384;
const WAITING_PER_SENDER_MAX = 1_024;
/** Maximum records per task. */
const NEEDS_MAX = 4_096;
const OTHER_RECORD_BYTES = 4_096;

interface Work {
  readonly numbers: readonly RecordNumber[];
  readonly sender: ServerName | undefined;
  readonly resume: (step: Step) => void;
  readonly failed: (step: Step) => void;
  missing: number;
  readonly held: RecordNumber[];
  isOver: boolean;
}

export interface ReadOptions {
  /** The sender that the task counts against, if it is limited. */
  readonly sender?: ServerName;
  /** Called if a record could not be read, or too many tasks are waiting. */
  readonly failed?: (step: Step) => void;
}

type Reading = (step: Step, record: StateReplicaDurable | undefined) => void;

const bytesOf = (record: ReadRecord): number => ("bytes" in record ? record.bytes : OTHER_RECORD_BYTES);

export class RecordReads {
  readonly #queue = new Queue<Work>();
  readonly #byNumber = new Map<RecordNumber, Work[]>();
  readonly #pins = new Map<RecordNumber, number>();
  readonly #perSender = new Map<ServerName, number>();
  readonly #fresh = new Map<string, Reading>();
  #active = 0;
  #pinnedBytes = 0;
  #tokens = 0;

  get waitingCount(): number {
    return this.#active + this.#queue.size;
  }

  /** Reads from disk, bypassing caches. `reading` gets the record, or undefined if it is corrupt. */
  readFresh(step: Step, number: RecordNumber, reading: Reading): void {
    const token = `fresh ${++this.#tokens}`;
    this.#fresh.set(token, reading);
    put(step, { kind: "readRecord", number, token, fresh: true });
  }

  /** Returns false, and does nothing, if too many tasks are waiting or too many records are needed. */
  wait(
    replica: Replica,
    step: Step,
    numbers: readonly RecordNumber[],
    resume: (step: Step) => void,
    { sender, failed = () => undefined }: ReadOptions = {},
  ): boolean {
    const count = sender === undefined ? 0 : (this.#perSender.get(sender) ?? 0);
    if (numbers.length > NEEDS_MAX || this.waitingCount >= WAITING_MAX || count >= WAITING_PER_SENDER_MAX) return false;
    if (sender !== undefined) this.#perSender.set(sender, count + 1);
    this.#queue.push({ numbers, sender, resume, failed, missing: 0, held: [], isOver: false });
    this.#begin(replica, step);
    return true;
  }

  #begin(replica: Replica, step: Step): void {
    while (this.#queue.size > 0) {
      const isFull = this.#active >= ACTIVE_MAX || this.#pinnedBytes >= PINNED_BYTES_MAX;
      if (isFull && this.#active > 0) return;
      const work = this.#queue.shift() as Work;
      this.#active++;
      for (const number of work.numbers) this.#ask(replica, step, work, number);
      if (work.missing === 0) this.#end(replica, step, work, work.resume);
    }
  }

  #ask(replica: Replica, step: Step, work: Work, number: RecordNumber): void {
    if (replica.store.isDropped(number)) return;
    const known = replica.store.inMemory(number);
    if (known) {
      this.#pin(replica, work, number, known);
      return;
    }
    work.missing++;
    const others = this.#byNumber.get(number);
    if (others) others.push(work);
    else {
      this.#byNumber.set(number, [work]);
      const part = replica.store.snapshot?.partAt(number);
      if (part) this.#readPart(replica, step, number, part);
      else put(step, { kind: "readRecord", number, token: "", fresh: false });
    }
  }

  #readPart(replica: Replica, step: Step, number: RecordNumber, part: SnapshotPart): void {
    const slot = fileOfSnapshot(replica.store.snapshot?.base.horizon ?? { slot: 0 });
    replica.files.read(step, slot, part, (later, bytes) => {
      const versions = openPart(replica.hasher, part, bytes);
      if (!versions && !replica.store.isDropped(number)) replica.horizon.suspect(replica, later);
      this.#deliver(replica, later, number, versions && { kind: "snapshotPart", versions, bytes: 4 * part.length });
    });
  }

  #pin({ store }: Replica, work: Work, number: RecordNumber, record: ReadRecord): void {
    const users = this.#pins.get(number) ?? 0;
    this.#pins.set(number, users + 1);
    if (users === 0) {
      store.pinned.set(number, record);
      this.#pinnedBytes += bytesOf(record);
    }
    work.held.push(number);
  }

  #end(replica: Replica, step: Step, work: Work, how: (step: Step) => void): void {
    if (work.isOver) return;
    work.isOver = true;
    // First, because the work may go on to wait for further records.
    if (work.sender !== undefined) {
      const left = (this.#perSender.get(work.sender) ?? 1) - 1;
      if (left > 0) this.#perSender.set(work.sender, left);
      else this.#perSender.delete(work.sender);
    }
    how(step);
    for (const number of work.held) this.#unpin(replica, number);
    this.#active--;
  }

  #unpin({ store }: Replica, number: RecordNumber): void {
    const users = (this.#pins.get(number) ?? 1) - 1;
    if (users > 0) {
      this.#pins.set(number, users);
      return;
    }
    this.#pins.delete(number);
    const record = store.pinned.get(number);
    store.pinned.delete(number);
    if (record) this.#pinnedBytes -= bytesOf(record);
  }

  /** Answer to a `readRecord`. */
  arrived(
    replica: Replica,
    step: Step,
    { number, token, record }: { number: RecordNumber; token: string; record: StateReplicaDurable | undefined },
  ): void {
    const reading = this.#fresh.get(token);
    const isDropped = replica.store.isDropped(number);
    if (!record && !isDropped) replica.scrub.suspect(replica, step, number);
    if (reading) {
      this.#fresh.delete(token);
      reading(step, record);
      return;
    }
    if (token !== "" || !this.#byNumber.has(number)) return;
    this.#deliver(
      replica,
      step,
      number,
      record && !isDropped ? (replica.store.inMemory(number) ?? readRecordOf(record)) : undefined,
    );
  }

  /** If the horizon has passed the record meanwhile, the work starts over without it. */
  #deliver(replica: Replica, step: Step, number: RecordNumber, known: ReadRecord | undefined): void {
    const waiting = this.#byNumber.get(number) ?? [];
    this.#byNumber.delete(number);
    for (const work of waiting) {
      if (known && !work.isOver) this.#pin(replica, work, number, known);
      else if (!known && !replica.store.isDropped(number)) this.#end(replica, step, work, work.failed);
      work.missing--;
    }
    for (const work of waiting) if (work.missing === 0) this.#end(replica, step, work, work.resume);
    this.#begin(replica, step);
  }
}

/**
 * Runs `work` once all records that it needs are in memory. It is restarted whenever records arrive, so a call that
 * adds to `needs` must have no other effect.
 */
export function withRecords(
  replica: Replica,
  step: Step,
  work: (step: Step, needs: Needs) => void,
  options: ReadOptions = {},
  earlier: readonly RecordNumber[] = [],
): void {
  const needs: Needs = new Set();
  work(step, needs);
  if (needs.size === 0) return;
  const numbers = [...new Set([...earlier, ...needs])];
  const again = (later: Step): void => withRecords(replica, later, work, options, numbers);
  if (!replica.reads.wait(replica, step, numbers, again, options)) options.failed?.(step);
}
