/**
 * One pass over the whole journal, as a state machine without effects (docs/internals/protocol.md §10). From the snapshot and the records on disk
 * alone, it recomputes every batch digest, and thus every version's C1, and every object's C2 along the verified
 * chain.
 *
 * Records must be supplied in order. The sweep stops at a decision that names a change it has not read, which means
 * that the change's record is corrupt or missing.
 */
import {
  type Batch,
  type ChangeName,
  type Digest,
  type ManifestEntry,
  type RequestId,
  ZERO_DIGEST,
} from "@redoubt/shared";
import type { Hasher, RecordNumber } from "../../core.ts";
import { extendC2, passDigest, summarize } from "../../digests.ts";
import type { SnapshotVersion } from "../storage/snapshot-format.ts";
import { parentsOf } from "../storage/stored-batch.ts";
import type { StateReplicaDurable } from "../types.ts";

/** The current end of an object's chain of verified versions. */
export interface ObjectChain {
  readonly number: number;
  readonly c2: Digest;
  /** Request that wrote it. */
  readonly writer: RequestId;
  /** The record that holds it; -1 for the snapshot's first part, -2 for the second, and so on. */
  readonly record: RecordNumber;
  /** Ascends in the order of verification. */
  readonly order: number;
}

interface PendingBatch {
  readonly manifest: readonly ManifestEntry[];
  readonly record: RecordNumber;
}

/** Limit on pending changes: twice what a member keeps, so that only aborted ones are evicted. */
const PENDING_MAX = 65_536;

export type SweepStep =
  | { readonly kind: "taken" }
  /** The record cannot be processed without this change: {@link Sweep.supply} it. */
  | { readonly kind: "lacks"; readonly change: ChangeName };

const TAKEN: SweepStep = { kind: "taken" };

export interface SweepRules {
  readonly hasher: Hasher;
  /** False if another sweep computes the object's C2. Its contents are checked anyway. */
  readonly isInShare: (object: string) => boolean;
  /** True for changes that this member has to hold. */
  readonly mustHold: (clusters: readonly number[]) => boolean;
}

export class Sweep {
  readonly chains = new Map<string, ObjectChain>();
  /** A version number is out of sequence, so the decisions on this disk differ from those that were made. */
  isBroken = false;
  readonly #rules: SweepRules;
  readonly #pending = new Map<Digest, PendingBatch>();
  #versions = 0;
  #pendingEntries = 0;

  constructor(rules: SweepRules) {
    this.#rules = rules;
  }

  /** Starts these objects' chains from a part of the snapshot. Call before the first record. */
  begin(versions: readonly SnapshotVersion[], part: number): void {
    for (const { object, number, c2, requestId: writer } of versions)
      if (this.#rules.isInShare(object))
        this.chains.set(object, { number, c2, writer, record: -1 - part, order: this.#versions++ });
  }

  take(record: StateReplicaDurable, number = 0): SweepStep {
    if (record.kind === "accepted" || record.kind === "fetched") this.#hold(record.batch, number);
    if (record.kind !== "applied") return TAKEN;
    for (const decision of record.slot.decisions) {
      if (decision.kind !== "verified" || decision.readOnly || this.#pending.has(decision.change.digest)) continue;
      if (this.#rules.mustHold(decision.clusters)) return { kind: "lacks", change: decision.change };
    }
    for (const decision of record.slot.decisions)
      if (decision.kind === "verified" && !decision.readOnly) this.#verify(decision.change.digest);
    return TAKEN;
  }

  /** A change that could not be read from the disk, as another member holds it. */
  supply(batch: Batch): void {
    this.#hold(batch, 0);
  }

  /** The requests that wrote the change's parent versions, as journalled with it, as far as this sweep knows. */
  parentsOf(batch: Batch): (RequestId | null)[] {
    return parentsOf(batch, (object) => this.chains.get(object)?.writer);
  }

  #hold(batch: Batch, record: RecordNumber): void {
    const { digest, manifest } = summarize(this.#rules.hasher, batch);
    this.#forget(digest);
    this.#pending.set(digest, { manifest, record });
    this.#pendingEntries += manifest.length;
    for (const oldest of this.#pending.keys()) {
      if (this.#pendingEntries <= PENDING_MAX) return;
      this.#forget(oldest);
    }
  }

  #forget(digest: Digest): void {
    this.#pendingEntries -= this.#pending.get(digest)?.manifest.length ?? 0;
    this.#pending.delete(digest);
  }

  #verify(digest: Digest): void {
    const { hasher, isInShare } = this.#rules;
    const verdictDigest = passDigest(hasher, digest);
    const { manifest = [], record = 0 } = this.#pending.get(digest) ?? {};
    for (const { requestId, writes } of manifest) {
      for (const { object, number, c1 } of writes) {
        if (!isInShare(object)) continue;
        const chain = this.chains.get(object) ?? { number: 0, c2: ZERO_DIGEST };
        this.isBroken ||= number !== chain.number + 1;
        const c2 = extendC2(hasher, chain.c2, c1, verdictDigest);
        this.chains.set(object, { number, c2, writer: requestId, record, order: this.#versions++ });
      }
    }
    this.#forget(digest);
  }
}
