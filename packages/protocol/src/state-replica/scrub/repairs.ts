/**
 * Repairs corrupt journal records (docs/internals/protocol.md §10). A recent record is rewritten from memory. For an older one,
 * the decisions show which change is missing; the replica fetches it from another replica, checks its digest, and
 * offers it for each corrupt position. The journal accepts only bytes that match its hash chain, so a wrong guess
 * changes nothing.
 *
 * `sweep-reader.ts` does the reading. A record that no decision names and that is not in memory stays corrupt and is
 * reported; the replica should then be restarted without its journal.
 */
import type { Batch, ChangeName, Digest, RequestId } from "@redoubt/shared";
import { put, type RecordNumber, send } from "../../core.ts";
import type { Replica, Step } from "../context.ts";
import type { StateReplicaDurable } from "../types.ts";

const ASK_AGAIN_MS = 100;
const TIMEOUT_MS = 3_000;
/** Limit on tracked corrupt records. Beyond it, the disk is not worth repairing. */
const DAMAGED_MAX = 4_096;

interface Trial {
  readonly number: RecordNumber;
  readonly record: StateReplicaDurable;
}

interface Wanted {
  readonly change: ChangeName;
  readonly until: number;
  askAt: number;
}

export class Repairs {
  /** Includes unrepaired records from earlier passes. */
  readonly #damaged = new Set<RecordNumber>();
  /** Records for which a repair from memory was tried in this pass. */
  readonly #tried = new Set<RecordNumber>();
  /** Decided changes that another member supplied in this pass but that fitted no corrupt record. */
  readonly #missing = new Set<Digest>();
  #wanted: Wanted | undefined;
  #supplied: Digest | undefined;
  #trials: Trial[] = [];
  #isTrying = false;
  #nextPeer = 0;

  /** No member supplies the change that the sweep needs to continue. */
  hasGivenUp = false;

  /** True while the sweep has to wait. */
  get isBusy(): boolean {
    return this.#wanted !== undefined || this.#isTrying;
  }

  /** True if the current or last repair used a change from another member. */
  get isSupplied(): boolean {
    return this.#supplied !== undefined;
  }

  get hasDamage(): boolean {
    return this.#damaged.size > 0 || this.#missing.size > 0;
  }

  get wakeAt(): number {
    return this.#wanted?.askAt ?? Number.POSITIVE_INFINITY;
  }

  /** The change that another member is asked for. */
  get wanted(): ChangeName | undefined {
    return this.#wanted?.change;
  }

  /** True while the record is known to be damaged. */
  knows(number: RecordNumber): boolean {
    return this.#damaged.has(number);
  }

  /** Resets after a pass. Known corrupt records stay tracked. */
  clear(): void {
    this.#wanted = undefined;
    this.hasGivenUp = false;
    this.#supplied = undefined;
    this.#trials = [];
    this.#isTrying = false;
    this.#tried.clear();
    this.#missing.clear();
  }

  note(replica: Replica, step: Step, number: RecordNumber): void {
    if (this.#damaged.has(number) || this.#damaged.size >= DAMAGED_MAX) return;
    this.#damaged.add(number);
    report(replica, step, "found", number, knownChange(replica, number)?.records);
  }

  /** Stops tracking records that were read intact. */
  read(isIntact: (number: RecordNumber) => boolean): void {
    for (const number of this.#damaged) if (isIntact(number)) this.#damaged.delete(number);
  }

  /** Reports the corrupt records that a snapshot has replaced as repaired. */
  replaced(replica: Replica, step: Step, isReplaced: (number: RecordNumber) => boolean): void {
    for (const number of this.#damaged) if (isReplaced(number)) report(replica, step, "repaired", number);
    this.read(isReplaced);
  }

  /** Tries once to repair the record from memory. */
  tryKnown(replica: Replica, step: Step, number: RecordNumber): void {
    if (this.#tried.has(number)) return;
    this.#tried.add(number);
    this.#supplied = undefined;
    const known = knownChange(replica, number);
    const other = replica.store.known(number);
    if (known) this.#trials = trialsOf(number, known.records, known.place?.parents ?? []);
    else if (other && "kind" in other && other.kind !== "snapshotPart") this.#trials = [{ number, record: other }];
    else if (number === 0)
      this.#trials = [{ number, record: { kind: "identity", identity: replica.journal.identity } }];
    this.#tryNext(step);
  }

  want(replica: Replica, step: Step, change: ChangeName): void {
    this.#wanted = { change, until: step.now + TIMEOUT_MS, askAt: step.now };
    this.run(replica, step);
  }

  run(replica: Replica, step: Step): void {
    const wanted = this.#wanted;
    if (!wanted || step.now < wanted.askAt) return;
    const { digest, requestId } = wanted.change;
    if (step.now >= wanted.until) {
      this.hasGivenUp = true;
      this.#wanted = undefined;
      return;
    }
    wanted.askAt = step.now + ASK_AGAIN_MS;
    const peers = [...replica.stream.peers];
    const peer = peers[this.#nextPeer++ % Math.max(1, peers.length)];
    const message = { kind: "fetchChanges", digests: [digest], requestIds: [requestId] } as const;
    if (peer !== undefined) put(step, send("state-replica", peer, message));
  }

  /** Called when the wanted change has arrived. */
  found(): void {
    this.#supplied = this.#wanted?.change.digest;
    this.#wanted = undefined;
  }

  /** Tries the supplied change, with `parents` as journalled here, at every corrupt position. */
  supplied(replica: Replica, step: Step, batch: Batch, parents: readonly (RequestId | null)[]): void {
    if (this.#supplied) this.#missing.add(this.#supplied);
    this.#trials = [...this.#damaged].flatMap((number) => trialsOf(number, batch, parents));
    this.#tryNext(step);
    // No record is corrupt, yet the change is missing: other bytes with a valid checksum are in its place.
    if (!this.#isTrying) report(replica, step, "found", -1, batch);
  }

  #tryNext(step: Step): void {
    const trial = this.#trials[0];
    this.#isTrying = trial !== undefined;
    if (trial) put(step, { kind: "repairRecord", number: trial.number, record: trial.record });
  }

  /** Returns false if this repair is not outstanding. */
  answered(replica: Replica, step: Step, number: RecordNumber, ok: boolean): boolean {
    const trial = this.#trials[0];
    if (!this.#isTrying || trial?.number !== number) return false;
    this.#trials.shift();
    if (ok) {
      this.#trials = [];
      this.#damaged.delete(number);
      if (this.#supplied) this.#missing.delete(this.#supplied);
      report(replica, step, "repaired", number, "batch" in trial.record ? trial.record.batch : undefined);
    }
    this.#tryNext(step);
    return true;
  }
}

const trialsOf = (number: RecordNumber, batch: Batch, parents: readonly (RequestId | null)[]): Trial[] => [
  { number, record: { kind: "accepted", batch, parents } },
  { number, record: { kind: "fetched", batch, parents } },
];

/** The change journalled under this number, if it is in memory. */
function knownChange({ store }: Replica, number: RecordNumber) {
  const known = store.known(number);
  if (known && "digest" in known) return known;
  for (const entry of store.undecided()) if (entry.place?.number === number) return entry;
  return undefined;
}

/** The event names the first version of the change, where it is known. */
function report(replica: Replica, step: Step, state: "found" | "repaired", number: RecordNumber, batch?: Batch): void {
  const write = batch?.find(({ writes }) => writes.length > 0)?.writes[0];
  const { identity } = replica.journal;
  const event = { state, identity, record: number, object: write?.object ?? "", version: write?.number ?? 0 };
  replica.damage.add(event, step.now, step.wall);
}
