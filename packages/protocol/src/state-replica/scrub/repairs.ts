/**
 * Repairs corrupt journal records (docs/internals/protocol.md §10). A recent record is rewritten from memory. For an older one,
 * the decisions show which change is missing; the replica fetches it from another replica, checks its digest, and
 * offers it for each corrupt position. The journal accepts only bytes that match its hash chain, so a wrong guess
 * changes nothing. No digest covers the record's `parents`, so every other replica's version of them is tried.
 *
 * `sweep-reader.ts` does the reading. A record that no decision names and that is not in memory stays corrupt and is
 * reported; the replica should then be restarted without its journal.
 */
import type { Batch, ChangeName, Digest, ParentsMessage, RequestId, ServerName } from "@redoubt/shared";
import { put, type RecordNumber, send } from "../../core.ts";
import type { Replica, Step } from "../context.ts";
import type { StateReplicaDurable } from "../types.ts";

const ASK_AGAIN_MS = 100;
/** How long a repair waits for the parents from the remaining replicas. */
const PARENTS_MS = 500;
const TIMEOUT_MS = 3_000;
/** Limit on tracked corrupt records. Beyond it, the disk is not worth repairing. */
const DAMAGED_MAX = 4_096;

interface Trial {
  readonly number: RecordNumber;
  readonly record: StateReplicaDurable;
  readonly isReplacement?: true;
}

interface Wanted {
  readonly change: ChangeName;
  readonly since: number;
  askAt: number;
  batch: Batch | undefined;
  readonly parents: Map<ServerName, ParentsMessage["parents"]>;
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
    if (known?.records[0].erasure) this.#trials = [replacement(number, known.records, known.place?.parents ?? [])];
    else if (known) this.#trials = trialsOf(number, known.records, known.place?.parents ?? []);
    else if (other && "kind" in other && other.kind !== "snapshotPart") this.#trials = [{ number, record: other }];
    else if (number === 0)
      this.#trials = [{ number, record: { kind: "identity", identity: replica.journal.identity } }];
    if (known) replica.erasures.doubt(replica, step, known.records, [number]);
    this.#tryNext(step);
  }

  want(replica: Replica, step: Step, change: ChangeName): void {
    this.#wanted = { change, since: step.now, askAt: step.now, batch: undefined, parents: new Map() };
    this.run(replica, step);
  }

  run(replica: Replica, step: Step): void {
    const wanted = this.#wanted;
    if (!wanted || step.now < wanted.askAt) return;
    const { digest, requestId } = wanted.change;
    if (step.now >= wanted.since + TIMEOUT_MS) {
      this.hasGivenUp = true;
      this.#wanted = undefined;
      return;
    }
    wanted.askAt = step.now + ASK_AGAIN_MS;
    const peers = [...replica.stream.peers];
    const peer = peers[this.#nextPeer++ % Math.max(1, peers.length)];
    for (const each of peers) {
      const isSource = each === peer && !wanted.batch;
      if (!isSource && wanted.parents.has(each)) continue;
      const asked = isSource ? { digests: [digest], requestIds: [requestId] } : { digests: [], requestIds: [] };
      put(step, send("state-replica", each, { kind: "fetchChanges", ...asked, parentsOf: requestId }));
    }
  }

  /** Called when the wanted change has arrived. */
  found(batch: Batch): void {
    if (this.#wanted) this.#wanted.batch = batch;
  }

  offerParents(from: ServerName, { digest, parents }: ParentsMessage): void {
    if (this.#wanted?.change.digest === digest) this.#wanted.parents.set(from, parents);
  }

  /** Once the wanted change and its parents are here, tries them at every corrupt position and returns the change. */
  trySupplied(replica: Replica, step: Step): Batch | undefined {
    const wanted = this.#wanted;
    if (!wanted?.batch || wanted.parents.size === 0) return undefined;
    if (wanted.parents.size < replica.stream.peers.size && step.now < wanted.since + PARENTS_MS) return undefined;
    const { batch, change } = wanted;
    this.#wanted = undefined;
    this.#supplied = change.digest;
    this.#missing.add(change.digest);
    const distinct = [...new Map([...wanted.parents.values()].map((parents) => [parents.join(), parents])).values()];
    this.#trials = batch[0].erasure
      ? this.#replacements(replica, batch, [...wanted.parents.values()])
      : [...this.#damaged].flatMap((number) => distinct.flatMap((each) => trialsOf(number, batch, each)));
    const records = this.#trials.map(({ number }) => number);
    if (records.length > 0) replica.erasures.doubt(replica, step, batch, records);
    this.#tryNext(step);
    // No record is corrupt, yet the change is missing: other bytes with a valid checksum are in its place.
    if (!this.#isTrying) report(replica, step, "found", -1, batch);
    return batch;
  }

  /** The hash chain binds the bytes from before the erasure, so the store names the place, and most replicas the parents. */
  #replacements({ store }: Replica, batch: Batch, offered: readonly ParentsMessage["parents"][]): Trial[] {
    const [number, other] = store.recordsOf(batch[0].ticket.body.requestId).filter((each) => this.#damaged.has(each));
    const votes = (parents: ParentsMessage["parents"]): number =>
      offered.filter((each) => each.join() === parents.join()).length;
    const [parents = []] = offered.toSorted((one, another) => votes(another) - votes(one));
    return number === undefined || other !== undefined ? [] : [replacement(number, batch, parents)];
  }

  #tryNext(step: Step): void {
    const trial = this.#trials[0];
    this.#isTrying = trial !== undefined;
    if (trial) put(step, { kind: "repairRecord", ...trial });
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
  { number, record: { kind: "accepted", batch, parents, isCleared: true } },
  { number, record: { kind: "accepted", batch, parents } },
  { number, record: { kind: "fetched", batch, parents } },
];

const replacement = (number: RecordNumber, batch: Batch, parents: readonly (RequestId | null)[]): Trial => ({
  number,
  record: { kind: "accepted", batch, parents },
  isReplacement: true,
});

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
