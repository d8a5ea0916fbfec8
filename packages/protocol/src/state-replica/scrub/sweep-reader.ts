/**
 * The reader of a scrub (docs/internals/protocol.md §10). It processes the journal in large ranges outside the core, and returns
 * one result for thousands of records. Its host passes it the commands of `scrub.ts` and the ranges that it asks for,
 * and passes the results back. The host is a thread in a server and a function call in the simulator.
 *
 * Commands and results alternate: after each result the reader waits for the next command. It does no I/O and repairs
 * nothing.
 */
import type { Batch, ChangeName, Digest, ObjectClusterNumber, RequestId, Slot } from "@redoubt/shared";
import type { Hasher, RecordNumber } from "../../core.ts";
import { skipRanges } from "../storage/snapshot.ts";
import { type ByteRange, readSnapshot } from "../storage/snapshot-format.ts";
import type { StateReplicaDurable } from "../types.ts";
import type { HistorySources } from "./sources.ts";
import { type ObjectChain, Sweep } from "./sweep.ts";

const OBJECTS_PER_SWEEP = 250_000;
const OBJECTS_PER_REPORT = 256;

/** What a sweep is to read, and how fast. */
export interface SweepPlan extends HistorySources {
  /** Records below this number. */
  readonly through: RecordNumber;
  /** Objects are partitioned among `shares` sweeps. This one recomputes C2 for partition `share`. */
  readonly share: number;
  readonly shares: number;
  /** Object clusters whose changes have to be there; all where absent. */
  readonly keeps?: readonly ObjectClusterNumber[];
  /** Time over which to spread the work, to spare the machine. Absent if something is waiting for the result. */
  readonly withinMs?: number;
  readonly bytesPerSecondMax: number;
}

export type SweepOrder =
  | { readonly kind: "begin"; readonly plan: SweepPlan }
  /** Process the range's records. `again`: some were rewritten since they were read. */
  | { readonly kind: "take"; readonly again: boolean }
  /** The missing change, from another member. */
  | { readonly kind: "supply"; readonly batch: Batch }
  /** The journal has grown. */
  | { readonly kind: "read"; readonly through: RecordNumber }
  /** Return the C2 of the next objects. */
  | { readonly kind: "report" }
  | { readonly kind: "end" };

export interface ObjectChecksum {
  readonly object: string;
  readonly number: number;
  readonly c2: Digest;
}

export type SweepEvent =
  /** A range was read and checked, but not yet processed. */
  | {
      readonly kind: "stretch";
      readonly first: RecordNumber;
      readonly next: RecordNumber;
      readonly bytes: number;
      readonly damaged: readonly RecordNumber[];
    }
  /** A decision names a change that was not read. */
  | { readonly kind: "lacks"; readonly change: ChangeName }
  /** The requests that wrote the supplied change's parent versions, as journalled with it. */
  | { readonly kind: "supplied"; readonly parents: readonly (RequestId | null)[] }
  | { readonly kind: "reached"; readonly next: RecordNumber }
  | {
      readonly kind: "objects";
      readonly entries: readonly ObjectChecksum[];
      readonly isLast: boolean;
      /** See {@link Sweep.isBroken}. */
      readonly isBroken: boolean;
    }
  /** The snapshot does not match its digest. */
  | { readonly kind: "corruptSnapshot" }
  /** There is no memory for so many objects. */
  | { readonly kind: "overfull" }
  /** A heartbeat while the reader is throttled. */
  | { readonly kind: "resting" }
  /** The journal cannot be read, or its reader has exited. */
  | { readonly kind: "failed"; readonly reason: string };

/** A range of consecutive records, read and checked together. */
export interface Stretch {
  readonly first: RecordNumber;
  /** The number after its last record. */
  readonly next: RecordNumber;
  readonly bytes: number;
  readonly damaged: readonly RecordNumber[];
  /** Undefined for a damaged one. */
  readonly recordAt: (number: RecordNumber) => StateReplicaDurable | undefined;
}

export type SweepStep =
  | { readonly kind: "told"; readonly news: SweepEvent }
  /** Requests the range that starts at this record and ends below `through`. */
  | { readonly kind: "wants"; readonly from: RecordNumber; readonly through: RecordNumber }
  /** Requests these bytes of a snapshot file. */
  | ({ readonly kind: "wantsBytes"; readonly slot: Slot } & ByteRange);

const reported = (news: SweepEvent): SweepStep => ({ kind: "told", news });

export class SweepReader {
  readonly #sweep: Sweep;
  readonly #plan: SweepPlan;
  #through: RecordNumber;
  #next: RecordNumber = 0;
  #stretch: Stretch | undefined;
  #objects: Iterator<[string, ObjectChain]> | undefined;
  #supplied: Batch | undefined;
  readonly #snapshot: ReturnType<typeof readSnapshot> | undefined;

  constructor(hasher: Hasher, plan: SweepPlan) {
    const { share, shares, keeps } = plan;
    const kept = keeps && new Set(keeps);
    this.#plan = plan;
    this.#through = plan.through;
    this.#sweep = new Sweep({
      hasher,
      isInShare: (object) => shares === 1 || shareOf(object, shares) === share,
      mustHold: (clusters) => kept === undefined || clusters.some((cluster) => kept.has(cluster)),
    });
    this.#snapshot =
      plan.snapshot && readSnapshot(hasher, plan.snapshot, (versions, part) => this.#sweep.begin(versions, part));
  }

  order(order: Exclude<SweepOrder, { kind: "end" }>): SweepStep {
    switch (order.kind) {
      case "begin":
        return this.takeBytes(undefined);
      case "read":
        this.#through = order.through;
        return this.#goOn();
      case "take":
        if (order.again) return this.#want(this.#stretch?.first ?? this.#next);
        return this.#take();
      case "supply": {
        const parents = this.#sweep.parentsOf(order.batch);
        this.#supplied = order.batch;
        return reported({ kind: "supplied", parents });
      }
      case "report":
        return this.#report();
    }
  }

  /** Supplies the requested bytes of the snapshot; undefined if they cannot be read. */
  takeBytes(bytes: Uint8Array | undefined): SweepStep {
    const next = this.#snapshot?.next(bytes);
    if (this.#sweep.chains.size > OBJECTS_PER_SWEEP) return reported({ kind: "overfull" });
    if (next && !next.done) return { kind: "wantsBytes", slot: this.#plan.snapshot?.slot ?? 0, ...next.value };
    return next && !next.value ? reported({ kind: "corruptSnapshot" }) : this.#goOn();
  }

  /** Supplies the requested range. */
  take(stretch: Stretch): SweepStep {
    this.#stretch = stretch;
    const { first, next, bytes } = stretch;
    const damaged = stretch.damaged.filter((number) => this.#pastAbandoned(number) === number);
    return reported({ kind: "stretch", first, next, bytes, damaged });
  }

  #want(from: RecordNumber): SweepStep {
    return { kind: "wants", from, through: this.#through };
  }

  #goOn(): SweepStep {
    this.#next = this.#pastAbandoned(this.#next);
    return this.#next >= this.#through ? reported({ kind: "reached", next: this.#next }) : this.#want(this.#next);
  }

  #take(): SweepStep {
    const stretch = this.#stretch;
    if (this.#supplied) this.#sweep.supply(this.#supplied);
    this.#supplied = undefined;
    while (stretch && this.#next < stretch.next) {
      const record = stretch.recordAt(this.#next);
      const step = record && this.#sweep.take(record);
      if (step?.kind === "lacks") return reported({ kind: "lacks", change: step.change });
      this.#next = this.#pastAbandoned(this.#next + 1);
      if (this.#sweep.chains.size > OBJECTS_PER_SWEEP) return reported({ kind: "overfull" });
    }
    this.#stretch = undefined;
    return this.#goOn();
  }

  #report(): SweepStep {
    this.#objects ??= this.#sweep.chains.entries();
    const entries: ObjectChecksum[] = [];
    let isLast = false;
    while (entries.length < OBJECTS_PER_REPORT && !isLast) {
      const next = this.#objects.next();
      if (next.done) isLast = true;
      else {
        const [object, { number, c2 }] = next.value;
        entries.push({ object, number, c2 });
      }
    }
    return reported({ kind: "objects", entries, isLast, isBroken: this.#sweep.isBroken });
  }

  #pastAbandoned(number: RecordNumber): RecordNumber {
    return skipRanges(this.#plan.abandoned, number);
  }
}

/** The same object is always in the same share (FNV-1a over its name). */
function shareOf(object: string, shares: number): number {
  let hash = 0x811c9dc5;
  for (let at = 0; at < object.length; at++) hash = Math.imul(hash ^ object.charCodeAt(at), 0x01000193);
  return (hash >>> 0) % shares;
}
