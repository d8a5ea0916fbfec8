/**
 * One pass over the whole journal, as a state machine without effects (docs/internals/protocol.md §10). From the records on disk
 * alone, it recomputes every batch digest, and thus every version's C1, and follows each chain of verified batches. A
 * batch's digest covers that of its predecessor, so a chain that ends at the right head is right throughout. Nothing is
 * kept for an object.
 *
 * Records must be supplied in order. The sweep stops at a decision that names a change it has not read, which means
 * that the change's record is corrupt or missing.
 */
import {
  type Batch,
  type ChainLink,
  type ChangeName,
  type Digest,
  type ObjectClusterNumber,
  ZERO_DIGEST,
} from "@redoubt/shared";
import type { Hasher } from "../../core.ts";
import { summarize } from "../../digests.ts";
import type { StateReplicaDurable } from "../types.ts";

/** The newest verified batch of every chain that has one. */
export type ChainHeads = readonly (readonly [ObjectClusterNumber, Digest])[];

/** Limit on pending batches: more than a member keeps, so that only aborted ones are evicted. */
const PENDING_MAX = 65_536;

export class Sweep {
  readonly #hasher: Hasher;
  readonly #mustHold: (clusters: readonly ObjectClusterNumber[]) => boolean;
  readonly #pending = new Map<Digest, readonly ChainLink[]>();
  #heads = new Map<ObjectClusterNumber, Digest>();
  #hasGap = false;

  /** `mustHold` is true for changes that this member has to hold. */
  constructor(hasher: Hasher, mustHold: (clusters: readonly ObjectClusterNumber[]) => boolean) {
    this.#hasher = hasher;
    this.#mustHold = mustHold;
  }

  /** Continues from a snapshot. Call before the first record. */
  begin(heads: ChainHeads): void {
    this.#heads = new Map(heads);
  }

  /** Returns a change without which the record cannot be processed: {@link hold} it, and try again. */
  take(record: StateReplicaDurable): ChangeName | undefined {
    if (record.kind === "accepted" || record.kind === "fetched") this.hold(record.batch);
    if (record.kind !== "applied") return undefined;
    const verified = record.slot.decisions.flatMap((each) =>
      each.kind === "verified" && !each.readOnly ? [each] : [],
    );
    const lacking = verified.find(
      ({ change, clusters }) => !this.#pending.has(change.digest) && this.#mustHold(clusters),
    );
    if (!lacking) for (const { change } of verified) this.#verify(change.digest);
    return lacking?.change;
  }

  hold(batch: Batch): void {
    const { digest, links } = summarize(this.#hasher, batch);
    this.#pending.delete(digest);
    this.#pending.set(digest, links);
    if (this.#pending.size > PENDING_MAX) this.#pending.delete(this.#pending.keys().next().value as Digest);
  }

  #verify(digest: Digest): void {
    for (const { cluster, follows } of this.#pending.get(digest) ?? []) {
      if (!this.#mustHold([cluster])) continue;
      this.#hasGap ||= follows !== (this.#heads.get(cluster) ?? ZERO_DIGEST);
      this.#heads.set(cluster, digest);
    }
    this.#pending.delete(digest);
  }

  /** False if the history on this disk is not the one that led to these heads. */
  leadsTo(heads: ChainHeads): boolean {
    const isSame = heads.every(([cluster, head]) => this.#heads.get(cluster) === head);
    return !this.#hasGap && isSame && heads.length === this.#heads.size;
  }
}
