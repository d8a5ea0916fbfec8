/**
 * The reader of a scrub (docs/internals/protocol.md §10). It processes the journal in large ranges outside the core, and returns
 * one result for thousands of records. Its host passes it the commands of `scrub.ts` and the ranges that it asks for,
 * and passes the results back. The host is a thread in a server and a function call in the simulator.
 *
 * Commands and results alternate: after each result the reader waits for the next command. It does no I/O and repairs
 * nothing.
 */
import { type Batch, type ChangeName, fileOfSnapshot, type ObjectClusterNumber, type Slot } from "@redoubt/shared";
import type { Hasher, RecordNumber } from "../../core.ts";
import { skipRanges } from "../storage/snapshot.ts";
import { type ByteRange, readSnapshot } from "../storage/snapshot-format.ts";
import type { StateReplicaDurable } from "../types.ts";
import type { HistorySources } from "./sources.ts";
import { type ChainHeads, Sweep } from "./sweep.ts";

/** What a sweep is to read, and how fast. */
export interface SweepPlan extends HistorySources {
  /** Records below this number. */
  readonly through: RecordNumber;
  /** Where those records have led the running replica. */
  readonly heads: ChainHeads;
  /** Object clusters whose changes have to be there; all where absent. */
  readonly keeps?: readonly ObjectClusterNumber[];
  /** Time over which to spread the work, to spare the machine. Absent if something is waiting for the result. */
  readonly withinMs?: number;
  readonly bytesPerSecondMax: number;
}

export type SweepOrder =
  | { readonly kind: "begin"; readonly plan: SweepPlan }
  /** Process the range's records. `again`: some were rewritten since they were read. `supplied`: the missing change. */
  | { readonly kind: "take"; readonly again: boolean; readonly supplied?: Batch | undefined }
  | { readonly kind: "end" };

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
  /** Everything has been read. `isBroken`: it does not lead to the plan's heads. */
  | { readonly kind: "reached"; readonly isBroken: boolean }
  /** The snapshot does not match its digest. */
  | { readonly kind: "corruptSnapshot" }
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
  #next: RecordNumber = 0;
  #stretch: Stretch | undefined;
  readonly #snapshot: ReturnType<typeof readSnapshot> | undefined;

  constructor(hasher: Hasher, plan: SweepPlan) {
    const kept = plan.keeps && new Set(plan.keeps);
    this.#plan = plan;
    this.#sweep = new Sweep(hasher, (clusters) => kept === undefined || clusters.some((cluster) => kept.has(cluster)));
    this.#snapshot = plan.snapshot && readSnapshot(hasher, plan.snapshot);
  }

  order(order: Exclude<SweepOrder, { kind: "end" }>): SweepStep {
    if (order.kind === "begin") return this.takeBytes(undefined);
    if (order.supplied) this.#sweep.hold(order.supplied);
    return order.again ? this.#want(this.#stretch?.first ?? this.#next) : this.#take();
  }

  /** Supplies the requested bytes of the snapshot; undefined if they cannot be read. */
  takeBytes(bytes: Uint8Array | undefined): SweepStep {
    const next = this.#snapshot?.next(bytes);
    if (next && !next.done)
      return { kind: "wantsBytes", slot: fileOfSnapshot(this.#plan.snapshot ?? { slot: 0 }), ...next.value };
    if (next?.value) this.#sweep.begin(next.value.heads);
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
    return { kind: "wants", from, through: this.#plan.through };
  }

  #goOn(): SweepStep {
    this.#next = this.#pastAbandoned(this.#next);
    if (this.#next < this.#plan.through) return this.#want(this.#next);
    return reported({ kind: "reached", isBroken: !this.#sweep.leadsTo(this.#plan.heads) });
  }

  #take(): SweepStep {
    const stretch = this.#stretch;
    while (stretch && this.#next < Math.min(stretch.next, this.#plan.through)) {
      const record = stretch.recordAt(this.#next);
      const change = record && this.#sweep.take(record);
      if (change) return reported({ kind: "lacks", change });
      this.#next = this.#pastAbandoned(this.#next + 1);
    }
    this.#stretch = undefined;
    return this.#goOn();
  }

  #pastAbandoned(number: RecordNumber): RecordNumber {
    return skipRanges(this.#plan.abandoned, number);
  }
}
