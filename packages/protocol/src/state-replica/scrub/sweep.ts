/**
 * One pass over the whole journal, as a state machine without effects (docs/PROTOCOL.md §10). From the records on disk
 * alone, it recomputes every change digest, and thus every version's C1, and every object's C2 along the verified
 * chain.
 *
 * Records must be supplied in order. The sweep stops at a decision that names a change it has not read, which means
 * that the change's record is corrupt or missing.
 */
import {
  type ChangeName,
  type ChangeRecord,
  type Digest,
  type RequestId,
  trimOldest,
  ZERO_DIGEST,
} from "@redoubt/shared";
import type { Hasher } from "../../core.ts";
import { digestChange, extendC2, passDigest, summarize } from "../../digests.ts";
import type { StateReplicaDurable } from "../types.ts";

/** The current end of an object's chain of verified versions. */
export interface ObjectChain {
  readonly number: number;
  readonly c2: Digest;
  /** Request that wrote it. */
  readonly writer: RequestId;
}

interface PendingChange {
  readonly requestId: RequestId;
  readonly writes: readonly { readonly object: string; readonly number: number; readonly c1: Digest }[];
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
  readonly #pending = new Map<Digest, PendingChange>();

  constructor(rules: SweepRules) {
    this.#rules = rules;
  }

  take(record: StateReplicaDurable): SweepStep {
    if (record.kind === "accepted" || record.kind === "fetched") this.#hold(record.record);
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
  supply(record: ChangeRecord): void {
    this.#hold(record);
  }

  /** The requests that wrote the change's parent versions, as journalled with it, as far as this sweep knows. */
  parentsOf(record: ChangeRecord): (RequestId | null)[] {
    return record.writes.map(({ object, parent }) =>
      parent.number === 0 ? null : (this.chains.get(object)?.writer ?? null),
    );
  }

  #hold(record: ChangeRecord): void {
    const { hasher, isInShare } = this.#rules;
    const summary = summarize(hasher, record);
    const writes = summary.writes.flatMap(({ object, number, c1 }) =>
      isInShare(object) ? [{ object, number, c1 }] : [],
    );
    this.#pending.set(digestChange(hasher, summary), { requestId: record.ticket.body.requestId, writes });
    trimOldest(this.#pending, PENDING_MAX);
  }

  #verify(digest: Digest): void {
    const { hasher } = this.#rules;
    const verdictDigest = passDigest(hasher, digest);
    const pending = this.#pending.get(digest);
    this.#pending.delete(digest);
    if (!pending) return;
    for (const { object, number, c1 } of pending.writes) {
      const chain = this.chains.get(object) ?? { number: 0, c2: ZERO_DIGEST };
      this.isBroken ||= number !== chain.number + 1;
      const c2 = extendC2(hasher, chain.c2, c1, verdictDigest);
      this.chains.set(object, { number, c2, writer: pending.requestId });
    }
  }
}
