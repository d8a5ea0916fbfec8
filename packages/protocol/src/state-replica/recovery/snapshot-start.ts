/**
 * Starts a replica whose journal continues from a snapshot. With a checkpoint only the manifest is needed. Without one,
 * the parts are loaded, then the batches that were pending at the mark, and replay continues after the mark.
 */
import type { DamagedRecord, RecordNumber } from "../../core.ts";
import { summarize } from "../../digests.ts";
import type { Replica, Step } from "../context.ts";
import { installSnapshot, loadPart } from "../horizon/install.ts";
import type { JournalBase } from "../storage/snapshot.ts";
import { isIntactPart, openManifest, type SnapshotManifest } from "../storage/snapshot-format.ts";
import type { VerifiedState } from "../storage/verified-state.ts";
import { storedBatch } from "../storage/stored-batch.ts";
import type { JournalledBatch, StateReplicaDurable } from "../types.ts";
import { restoreCheckpoint } from "./checkpoint.ts";

export class SnapshotStart {
  readonly base: JournalBase;
  readonly #manifest: SnapshotManifest | undefined;
  readonly #objects: VerifiedState;
  readonly #pending: Map<RecordNumber, JournalledBatch | undefined>;
  #intactParts = 0;

  constructor(replica: Replica, base: JournalBase, manifest: Uint8Array | undefined) {
    this.base = base;
    this.#objects = replica.store.newState();
    this.#manifest = openManifest(replica.hasher, base.horizon, manifest);
    this.#pending = new Map(base.pending.map((number) => [number, undefined]));
    replica.journal.next = base.from;
    replica.journal.identity = base.identity;
  }

  /** Returns false if the snapshot is corrupt, so that the checkpoint is of no use. */
  restore(replica: Replica, parts: readonly Uint8Array[], through: RecordNumber): boolean {
    replica.journal.next = through;
    if (!this.#manifest) return false;
    restoreCheckpoint(replica, parts, through);
    // Otherwise the replica had given this snapshot up, and had not fetched another yet.
    if (replica.stream.appliedThrough >= this.base.horizon.slot)
      replica.horizon.continueFrom(replica, this.base, this.#manifest);
    return true;
  }

  part(replica: Replica, step: Step, index: number, bytes: Uint8Array | undefined): void {
    const part = this.#manifest?.parts[index];
    if (!part || !isIntactPart(replica.hasher, part, bytes) || index !== this.#intactParts) return;
    loadPart(replica, step, this.#objects, bytes);
    this.#intactParts++;
  }

  /** Takes a record from before the mark. */
  record(number: RecordNumber, record: StateReplicaDurable | DamagedRecord): void {
    if (this.#pending.has(number) && "batch" in record) this.#pending.set(number, record);
  }

  /** Returns false, and changes nothing, if anything was corrupt. */
  finish(replica: Replica): boolean {
    const manifest = this.#manifest;
    if (manifest?.parts.length !== this.#intactParts || [...this.#pending.values()].includes(undefined)) return false;
    installSnapshot(replica, this.base, manifest, this.#objects);
    replica.horizon.continueFrom(replica, this.base, manifest);
    replica.journal.abandoned = this.base.abandoned.filter(({ through }) => through < this.base.through);
    for (const [number, record] of this.#pending) {
      const { batch, parents, isCleared } = record as JournalledBatch;
      replica.store.insert(storedBatch(batch, summarize(replica.hasher, batch), { number, parents, isCleared }));
    }
    return true;
  }
}
