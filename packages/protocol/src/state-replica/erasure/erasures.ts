/**
 * A replica's side of erasure (docs/internals/protocol.md §15). It plans an order when the masters ask, rewrites its history
 * once they have decided, and checks the rewritten batches that other replicas supply.
 */
import {
  type Batch,
  ByteReader,
  ByteWriter,
  type Digest,
  ERASURE_LIMITS,
  type ErasureRootsMessage,
  isLaterSnapshot,
  type PlanErasureMessage,
  type ServerName,
  type SnapshotName,
} from "@redoubt/shared";
import { put, type RecordNumber, send } from "../../core.ts";
import { isProvenBy } from "../../erasure/erased-batches.ts";
import { isIntactBatch } from "../../well-formed.ts";
import { journal, type Replica, type Step } from "../context.ts";
import { sourcesOf } from "../scrub/sources.ts";
import { recordsBefore } from "../storage/snapshot.ts";
import type { ErasureJob, ErasureResult } from "./jobs.ts";

/** The pause after a failed job doubles. */
const RETRY_MS = { first: 250, max: 60_000 } as const;
const NEVER = Number.POSITIVE_INFINITY;

interface Planning {
  readonly name: string;
  master: ServerName;
  plan?: Uint8Array;
}

/** The records that a rewrite covers. A retry keeps them, because each new end closes a segment. */
interface Sealed {
  readonly number: number;
  readonly through: RecordNumber;
}

export class Erasures {
  /** The number of the last erasure that this replica knows of. */
  decided = 0;
  /** Its journal and snapshot hold nothing that the erasures up to this number removed. */
  done = 0;
  /** The first and the last record with an unfinished erasure's decision. */
  #records = { first: 0, last: 0 };
  #sealed: Sealed | undefined;
  /** A rewrite that only waits for its snapshot to be checked and committed. */
  #rewritten: { readonly number: number; readonly snapshot: SnapshotName | null } | undefined;
  /** A rewrite has had its chance to write the snapshots of the erasures up to this number. */
  #tried = 0;
  #planning: Planning | undefined;
  #running: { readonly token: number; readonly kind: ErasureJob["kind"]; readonly sealed?: Sealed } | undefined;
  #tokens = 0;
  #failures = 0;
  #retryAt = Number.NEGATIVE_INFINITY;
  #wakeAt = NEVER;
  readonly #roots = new Map<number, Digest>();

  get wakeAt(): number {
    return this.#wakeAt;
  }

  get isRewriting(): boolean {
    return this.#running?.kind === "rewrite";
  }

  /** True if its history reflects exactly this many erasures. */
  isAt(count: number): boolean {
    return this.decided === count && this.done === count;
  }

  /** A replica writes a rewritten snapshot itself if it can, because the others may be waiting for it too. */
  mayFetch({ erasure = 0 }: SnapshotName): boolean {
    return erasure <= Math.max(this.#tried, this.done);
  }

  /** `record` holds the decision; 0 if a snapshot has replaced it. Also called during replay. */
  noteDecided(number: number, record: RecordNumber): void {
    if (number <= this.decided) return;
    this.#records = {
      first: this.done === this.decided ? record : Math.min(record, this.#records.first),
      last: record,
    };
    this.decided = number;
    this.#planning = undefined;
  }

  /** Takes the journal record `erased`. */
  noteDone(number: number): void {
    if (number < this.done) this.#records = { ...this.#records, first: 0 };
    this.done = number;
    this.decided = Math.max(this.decided, number);
  }

  /**
   * Call before a batch is offered for these corrupt records. The copy may be from before an erasure, and only the plans in
   * the journal show which, so the pass is repeated with all of them. It changes only what still holds an erased value.
   */
  doubt(replica: Replica, step: Step, batch: Batch, records: readonly RecordNumber[]): void {
    if (this.decided === 0) return;
    const { last } = this.#records;
    const isNewer = last > 0 && records.every((record) => record > last);
    if (!isNewer && (batch[0].erasure?.number ?? 0) < this.decided) {
      if (this.done > 0) journal(replica, step, { kind: "erased", number: 0 }, "synced");
      this.noteDone(0);
    }
    this.#retryAt = Math.min(this.#retryAt, step.now + RETRY_MS.first);
    this.#sealed = undefined;
    this.#rewritten = undefined;
    this.#planning = undefined;
  }

  plan(replica: Replica, step: Step, from: ServerName, { name, terms }: PlanErasureMessage): void {
    const { store, stream } = replica;
    if (this.#planning?.name === name) {
      this.#planning.master = from;
      this.#report(replica, step);
      return;
    }
    const hasHistory = !store.lacksHistory && terms.base === (store.snapshot?.base.horizon.digest ?? null);
    if (!hasHistory || !this.isAt(terms.number - 1) || stream.appliedThrough < terms.slot) return;
    if (step.now < this.#retryAt) return;
    this.#planning = { name, master: from };
    this.#start(step, { kind: "plan", terms, through: replica.journal.next, ...sourcesOf(replica) });
  }

  #report({ journal: { identity } }: Replica, step: Step): void {
    if (!this.#planning?.plan) return;
    const { name, master, plan } = this.#planning;
    put(step, send("state-master", master, { kind: "erasurePlanned", name, identity, plan }));
  }

  #start(step: Step, job: ErasureJob, sealed?: Sealed): void {
    this.#running = { token: ++this.#tokens, kind: job.kind, ...(sealed && { sealed }) };
    put(step, { kind: "erasureJob", token: this.#tokens, job });
  }

  ended(replica: Replica, step: Step, token: number, result: ErasureResult): void {
    if (this.#running?.token !== token) return;
    const { sealed } = this.#running;
    this.#running = undefined;
    if (sealed) {
      this.#tried = sealed.number;
      replica.store.forgetRecords();
      replica.scrub.restart(replica, step);
    }
    if (result.kind === "planned") {
      if (this.#planning) this.#planning.plan = result.plan;
      this.#report(replica, step);
    } else if (result.kind !== "rewritten") {
      this.#failed(replica, step, result);
      return;
    } else if (sealed && sealed === this.#sealed) {
      this.#rewritten = { number: sealed.number, snapshot: result.snapshot };
      const base = replica.store.snapshot?.base.horizon;
      if (base && result.snapshot?.slot === base.slot)
        replica.horizon.announced(replica, { ...base, ...result.snapshot }, undefined);
    }
    this.#failures = 0;
  }

  #failed(replica: Replica, step: Step, result: ErasureResult): void {
    this.#planning = undefined;
    this.#retryAt = step.now + Math.min(RETRY_MS.max, RETRY_MS.first * 2 ** this.#failures++);
    if (result.kind === "corruptSnapshot") replica.horizon.suspect(replica, step);
    else if (result.kind === "corruptRecord") replica.scrub.suspect(replica, step, result.number);
  }

  run(replica: Replica, step: Step): void {
    this.#wakeAt = NEVER;
    if (this.done === this.decided || this.isRewriting) return;
    const { store, configuration, horizon } = replica;
    // The gathered journal will replace the other, and is rewritten then.
    if (store.lacksHistory || configuration.gathersThrough !== undefined) return;
    const rewritten = this.#rewritten;
    if (rewritten && !(rewritten.snapshot && isLaterSnapshot(rewritten.snapshot, store.snapshot?.base.horizon))) {
      journal(replica, step, { kind: "erased", number: rewritten.number }, "synced");
      this.noteDone(rewritten.number);
      this.#rewritten = undefined;
    }
    if (this.decided === (this.#rewritten?.number ?? this.done)) return;
    if (step.now < this.#retryAt) {
      this.#wakeAt = this.#retryAt;
      return;
    }
    const sealed = this.#sealed?.number === this.decided ? this.#sealed : this.#seal(replica);
    if (sealed && !replica.scrub.repairs.isBusy && horizon.yieldToErasure(replica))
      this.#rewrite(replica, step, sealed);
  }

  /** A batch that is still pending may turn out to be aborted, and to hold a value. */
  #seal({ store, journal }: Replica): Sealed | undefined {
    for (const { place } of store.undecided()) if (place && place.number < this.#records.last) return undefined;
    this.#sealed = { number: this.decided, through: journal.next };
    return this.#sealed;
  }

  #rewrite(replica: Replica, step: Step, sealed: Sealed): void {
    const { done } = this;
    const base = replica.store.snapshot?.base;
    const range = { from: this.#records.first, through: sealed.through, replaced: base ? recordsBefore(base) : [] };
    this.#start(step, { kind: "rewrite", done, wall: Math.trunc(step.wall), ...range, ...sourcesOf(replica) }, sealed);
  }

  /**
   * The batches from another replica that can be hashed, and whose digest then covers all of their content. A rewritten
   * one is left out until the masters have named its erasure's root.
   */
  intactOf({ hasher, masters }: Replica, step: Step, batches: readonly Batch[]): Batch[] {
    const unknown = batches
      .map(([first]) => first.erasure?.number)
      .find((number) => number && !this.#roots.has(number));
    if (unknown) {
      const first = unknown - ((unknown - 1) % ERASURE_LIMITS.rootsMax);
      for (const master of masters) put(step, send("state-master", master, { kind: "askErasureRoots", first }));
    }
    return batches.filter((batch) => {
      const { erasure } = batch[0];
      return erasure ? isProvenBy(hasher, batch, this.#roots.get(erasure.number)) : isIntactBatch(hasher, batch);
    });
  }

  takeRoots({ first, roots }: ErasureRootsMessage): void {
    for (const [index, root] of roots.entries()) this.#roots.set(first + index, root);
  }

  save(): Uint8Array {
    const { first, last } = this.#records;
    return new ByteWriter(32).integer(this.decided).integer(this.done).integer(first).integer(last).finish();
  }

  /** Without bytes, it knows of no erasure. */
  restore(bytes: Uint8Array = new Uint8Array(32)): void {
    const reader = new ByteReader(bytes);
    this.decided = reader.integer();
    this.done = reader.integer();
    this.#records = { first: reader.integer(), last: reader.integer() };
  }
}
