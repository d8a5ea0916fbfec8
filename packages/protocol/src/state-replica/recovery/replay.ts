/**
 * Replays the journal at startup, from its beginning, from a snapshot or from a checkpoint.
 *
 * A corrupt record could have been an acknowledged change or a promise, so nothing after it can be replayed, and the
 * replica can no longer keep its commitments. It abandons the records from there on ({@link AbandonedRecords}; the
 * bytes stay on disk) and continues from the earlier state under a new journal identity. It is then treated like any
 * replica that lost its journal (`state-transfer.ts`): it is evicted, fetches what it lacks, and is readmitted. It
 * keeps most of its data. Without a new identity it must not start. If its snapshot is corrupt, it abandons everything.
 */
import { assert, unreachable } from "@redoubt/shared";
import type { DamagedRecord, RecordNumber } from "../../core.ts";
import { summarize } from "../../digests.ts";
import { journal, type Replica, type Step } from "../context.ts";
import { applyPromise } from "../decisions/promises.ts";
import { replaySlot } from "../decisions/stream.ts";
import { storedBatch } from "../storage/stored-batch.ts";
import type { StateReplicaDurable, StateReplicaInput } from "../types.ts";
import { restoreCheckpoint } from "./checkpoint.ts";
import { SnapshotStart } from "./snapshot-start.ts";

export class Replaying {
  /** The first damaged record. Everything after it is skipped. */
  #damagedAt: RecordNumber | undefined;
  #start: SnapshotStart | undefined;

  /** True if a checkpoint taken now would let a later start continue this replay. */
  get isResumable(): boolean {
    return this.#start === undefined && this.#damagedAt === undefined;
  }

  /** Takes an input that precedes `start`. */
  prepare(replica: Replica, step: Step, input: StateReplicaInput): void {
    if (input.kind === "based") this.#start = new SnapshotStart(replica, input.base, input.manifest);
    else if (input.kind === "basePart") this.#start?.part(replica, step, input.index, input.bytes);
    else if (input.kind === "restore") {
      if (!this.#start) restoreCheckpoint(replica, input.checkpoint, input.through);
      else if (!this.#start.restore(replica, input.checkpoint, input.through)) this.#damagedAt = 0;
      this.#start = undefined;
    } else if (input.kind === "replay") {
      assert(input.first === replica.journal.next, `replay from ${input.first}, not ${replica.journal.next}`);
      for (const record of input.records) this.take(replica, record);
    }
  }

  /** Call when no further part of the snapshot, and no record from before its mark, will follow. */
  finishSnapshot(replica: Replica): void {
    if (this.#start?.finish(replica) === false) this.#damagedAt = 0;
    this.#start = undefined;
  }

  take(replica: Replica, record: StateReplicaDurable | DamagedRecord): void {
    const number = replica.journal.next++;
    if (this.#start && number < this.#start.base.through) {
      this.#start.record(number, record);
      return;
    }
    this.finishSnapshot(replica);
    if (this.#damagedAt === undefined && record.kind === "damaged") this.#damagedAt = number;
    if (this.#damagedAt === undefined) replay(replica, record, number);
    else if (record.kind === "identity" && record.abandoned?.from === this.#damagedAt) {
      this.#damagedAt = undefined;
      rename(replica, record);
    }
  }

  /** Later messages wait until the new identity is durable. */
  ended(replica: Replica, step: Step): void {
    this.finishSnapshot(replica);
    const from = this.#damagedAt;
    if (from === undefined) return;
    const identity = replica.configuration.journalIdentity;
    assert(
      identity !== undefined && identity !== replica.journal.identity,
      `record ${from} of the journal is damaged and cannot be replayed; start this replica without its journal`,
    );
    const record = { kind: "identity", identity, abandoned: { from, through: replica.journal.next } } as const;
    replica.transfer.begin(step.now);
    rename(replica, record);
    journal(replica, step, record, "synced");
  }
}

function rename({ journal }: Replica, record: Extract<StateReplicaDurable, { readonly kind: "identity" }>): void {
  journal.identity = record.identity;
  if (record.abandoned) journal.abandoned = [...journal.abandoned, record.abandoned];
}

/** An earlier start found the snapshot corrupt, and the later records continue from an empty state. */
function forgetEverything({ store, stream, horizon, erasures }: Replica): void {
  store.reset();
  store.snapshot = undefined;
  stream.restartAt(0);
  horizon.marks.clear();
  erasures.restore();
}

function replay(replica: Replica, durable: StateReplicaDurable | DamagedRecord, number: RecordNumber): void {
  const { store, hasher, stream } = replica;
  switch (durable.kind) {
    case "accepted":
    case "fetched": {
      const { batch, parents, isCleared } = durable;
      const [summary, place] = [summarize(hasher, batch), { number, parents, isCleared }];
      // A corrupt record of an erased batch was replaced without knowing how the batch had arrived.
      const isAccepted = durable.kind === "accepted" && (!batch[0].erasure || store.fits(summary));
      if (isAccepted) store.insert(storedBatch(batch, summary, place));
      else stream.fetched.set(summary.digest, { batch, summary, place });
      return;
    }
    case "applied":
      replaySlot(replica, durable.slot, durable.superseded ?? [], number);
      return;
    case "promise":
      applyPromise(replica, durable);
      return;
    // Abandoned records that are readable after all, or covered by a checkpoint, do no harm.
    case "identity":
      if (durable.abandoned?.from === 0 && store.snapshot) forgetEverything(replica);
      rename(replica, durable);
      return;
    case "erased":
      replica.erasures.noteDone(durable.number);
      return;
    case "fence":
      store.fence(durable.requestId, number);
      return;
    // Kept for forensics. A retest does not need it.
    case "accesses":
    // The caller skips these.
    case "damaged":
      return;
    default:
      unreachable(durable);
  }
}
