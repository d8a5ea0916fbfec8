/**
 * The state masters' decisions, published as one stream in slot order. Replicas, regulator and manager each follow it
 * from the last slot they have, which is also how a replica catches up after downtime (ADR 0003).
 */
import type { Digest, Epoch, ObjectClusterNumber, RequestId, ServerName, Slot } from "./ids.ts";
import type { Horizon } from "./messages/retention.ts";
import { readSummary } from "./wire/summaries.ts";

/** Inclusive range of object clusters. */
export interface ClusterRange {
  readonly from: ObjectClusterNumber;
  readonly to: ObjectClusterNumber;
}

/** A batch by its digest, and one of its requests. */
export interface ChangeName {
  readonly digest: Digest;
  readonly requestId: RequestId;
  readonly attempt: number;
}

export type Decision =
  /** The epoch number is the slot of the decision. */
  | {
      readonly kind: "epochOpened";
      readonly clusters: readonly ClusterRange[];
      readonly epoch: Epoch;
      readonly holder: ServerName;
      readonly members: readonly ServerName[];
      readonly faultsTolerated: number;
      /**
       * The members that the configuration manager wants, if they differ. Those not in `members` catch up by state
       * transfer and join in a later epoch (docs/internals/protocol.md §10).
       */
      readonly wanted?: readonly ServerName[];
      /** Changes that failed t+1 acceptance tests. They and their successors are aborted. */
      readonly invalid: readonly ChangeName[];
    }
  /** Unlisted pending changes from earlier epochs of these clusters are aborted for good (docs/internals/protocol.md §4). */
  | {
      readonly kind: "settled";
      readonly clusters: readonly ClusterRange[];
      readonly epoch: Epoch;
      /** In chain order, one name for each request. */
      readonly survivors: readonly ChangeName[];
      readonly voided: readonly ChangeName[];
    }
  | {
      readonly kind: "verified";
      /** The batch with its first request. */
      readonly change: ChangeName;
      readonly replyDigest: Digest;
      /** Lists all its requests. Only the regulator's stream has it, and decisions from before batches do not. */
      readonly summary?: Uint8Array;
      /** True only in decisions from before batches, about reads that no member journalled. */
      readonly readOnly: boolean;
      /** The object clusters whose chains it extends. */
      readonly clusters: readonly ObjectClusterNumber[];
      readonly testers: readonly ServerName[];
    }
  | {
      readonly kind: "closed";
      readonly requestId: RequestId;
      readonly home: ObjectClusterNumber;
    }
  /** `nonce` lets the claimant recognise its own grant. */
  | {
      readonly kind: "primary";
      readonly component: "traffic-regulator" | "configuration-manager";
      readonly server: ServerName;
      readonly epoch: Epoch;
      readonly nonce: string;
    }
  /** The end of this slot is a possible horizon. `replaces`: an earlier mark that is given up to make room. */
  | { readonly kind: "marked"; readonly replaces?: Slot }
  | { readonly kind: "horizon"; readonly horizon: Horizon }
  /** Erasures are numbered from 1. `plan` is an encoded `ErasurePlan`. */
  | { readonly kind: "erased"; readonly number: number; readonly plan: Uint8Array };

export interface SlotDecisions {
  readonly slot: Slot;
  /** Milliseconds since 1970 by the proposing master's clock. For display only. */
  readonly at: number;
  readonly decisions: readonly Decision[];
}

export type RequestOutcome =
  | {
      readonly kind: "verified";
      readonly change: ChangeName;
      readonly replyDigest: Digest;
      /** When the regulator admitted the request, by its ticket; milliseconds since 1970. */
      readonly admittedAt?: number;
    }
  | { readonly kind: "closed"; readonly admittedAt?: number }
  | { readonly kind: "unknown" };

export type VerifiedDecision = Extract<Decision, { kind: "verified" }>;

/** The requests that a decision verified, as far as it lists them. */
export function verifiedRequests(
  decision: VerifiedDecision,
): readonly Pick<VerifiedDecision, "change" | "replyDigest">[] {
  if (!decision.summary) return [decision];
  const { digest } = decision.change;
  return readSummary(decision.summary).manifest.map(({ requestId, attempt, replyDigest }) => ({
    change: { digest, requestId, attempt },
    replyDigest,
  }));
}

/** Replicas have the batch itself, and name it by its digest and first request. */
export function withoutSummary(decision: Decision): Decision {
  if (decision.kind !== "verified" || !decision.summary) return decision;
  const { kind, change, replyDigest, readOnly, clusters, testers } = decision;
  return { kind, change, replyDigest, readOnly, clusters, testers };
}
