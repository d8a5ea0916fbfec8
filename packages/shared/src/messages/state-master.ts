/** What a state master receives. */

import type { NotPassed } from "../change.ts";
import type { ChangeName, ClusterRange } from "../decisions.ts";
import type { Digest, Epoch, ObjectClusterNumber, RequestId, ServerName, Slot } from "../ids.ts";
import type { AskErasureRootsMessage, ErasureMessage, ErasurePlannedMessage } from "./erasure.ts";
import type { HistoryQuestion } from "./history.ts";
import type { ChangedObjectsQuery } from "./index-builds.ts";
import type { PaxosMessage } from "./paxos.ts";
import type { RetentionMessage, SnapshotTakenMessage } from "./retention.ts";
import type { PauseRecord } from "./traffic-regulator.ts";

/** Member or acceptance test server → masters (docs/internals/protocol.md §3). */
export type ReportMessage = {
  readonly kind: "report";
  readonly changes: readonly {
    readonly digest: Digest;
    readonly summary: Uint8Array;
    readonly durable: boolean;
    /** Undefined if the sender has not tested the batch. */
    readonly notPassed: NotPassed | undefined;
  }[];
};
export interface PromisedPage {
  /** Digest of the whole list and of the decisions applied when it was made. */
  readonly listing: Digest;
  /** 0 … count − 1. */
  readonly index: number;
  readonly count: number;
}
export type PromisedMessage = {
  readonly kind: "promised";
  readonly epoch: Epoch;
  readonly clusters: readonly ClusterRange[];
  /** The summaries of the pending batches that this member holds in those clusters, in the order it accepted them. */
  readonly undecided: readonly Uint8Array[];
  /** Set if the list spans several messages. All pages of one listing make up the list. */
  readonly page?: PromisedPage;
  /** The last slot whose decisions it has applied. */
  readonly appliedThrough: Slot;
  /** Names the journal the list was made from. */
  readonly identity?: string;
};
export type FencedMessage = {
  readonly kind: "fenced";
  readonly requestId: RequestId;
  readonly home: ObjectClusterNumber;
  readonly hasRecord: boolean;
};
/**
 * Follower → masters: subscribes to decisions. `restarted` is set once after a start, because the process has lost its
 * read confirmations.
 */
export type FollowMessage = {
  readonly kind: "follow";
  readonly after: Slot;
  readonly restarted: boolean;
  /** State replicas only: identifies the sender's journal. A new identity means that its disk was lost. */
  readonly identity?: string;
  /** The sender is an empty replica, and would start from a snapshot. */
  readonly mayJoin?: true;
  /** The sender is a replica that would drop any decisions, because it is installing a snapshot or its queue is full. */
  readonly isFull?: true;
  /** Asks once for the decisions after this slot, and leaves the subscription as it is. */
  readonly historyAfter?: Slot;
};
/** State replica → masters: the state that a pass of its scrub has confirmed on its disk (docs/internals/protocol.md §10). */
export type ChecksumsMessage = {
  readonly kind: "checksums";
  readonly identity: string;
  readonly appliedThrough: Slot;
  /** The number of objects as of that slot, and the XOR of their C2. */
  readonly objects: number;
  readonly checksum: Digest;
};
/** State replica → masters: disk corruption, for the administrator. Resent until acknowledged by `damageNoted`. */
export type DamageMessage = {
  readonly kind: "damage";
  readonly events: readonly DamageEvent[];
};
export type DamageEvent = {
  /** The sender's sequence number. Together with `identity` it identifies the event. */
  readonly number: number;
  readonly identity: string;
  readonly state: "found" | "repaired";
  /** Number of the record in the server's journal; -1 if no single record is affected. */
  readonly record: number;
  /** The first object concerned and its version; empty and 0 when the record holds none. */
  readonly object: string;
  readonly version: number;
  /** Describes the local index that is damaged, if it is one. */
  readonly index?: string;
  /** Milliseconds since 1970 by the server's clock. */
  readonly at: number;
};
/** Member → masters: a predecessor has been missing for too long (docs/internals/protocol.md §3). */
export type GapMessage = {
  readonly kind: "gap";
  readonly epoch: Epoch;
  readonly cluster: ObjectClusterNumber;
  readonly fromSerial: number;
};
/** Regulator → masters. */
export type RequestEpochMessage = {
  readonly kind: "requestEpoch";
  readonly clusters: readonly ClusterRange[];
  /** No effect when any of the clusters has a newer epoch than this already. */
  readonly epochMax: Epoch;
  readonly holder: ServerName;
  readonly members: readonly ServerName[];
  readonly faultsTolerated: number;
  /** A survivor with `ifUnreleased` counts only if the masters know that no reply of it has been released. */
  readonly invalid: readonly (ChangeName & { readonly ifUnreleased?: true })[];
  /**
   * Applies to these clusters only, not to their whole domains. The sender guarantees that no ticket names their
   * current epoch, which must be `epochMax` and settled. The holder must hold nothing else.
   */
  readonly part?: boolean;
};
export type CloseMessage = {
  readonly kind: "close";
  readonly requestId: RequestId;
  readonly home: ObjectClusterNumber;
};
export type OutcomeOfMessage = {
  readonly kind: "outcomeOf";
  readonly requests: readonly RequestId[];
};
export type ClaimPrimaryMessage = {
  readonly kind: "claimPrimary";
  readonly component: "traffic-regulator" | "configuration-manager";
  readonly nonce: string;
  /** On failover, the epoch of the lease whose logs the claimant has. Only the newest lease can be taken over. */
  readonly replaces?: Epoch;
  /** The lease holder repeats its claim to have this recorded. */
  readonly pause?: PauseRecord;
  /** The same, until `primaryIs` confirms it. */
  readonly shortcut?: ShortcutClaim;
};
/** Suspends or resumes the release of replies that the masters have not verified (docs/internals/protocol.md §4). */
export type ShortcutClaim = {
  /** Rises with each change during a lease. With 0, the regulator only asks. */
  readonly number: number;
  /** Present for a suspension: the batches that this regulator has released, and that are not verified yet. */
  readonly released?: readonly Digest[];
};
/** Regulator → masters: who holds the lease? */
export type AskPrimaryMessage = {
  readonly kind: "askPrimary";
  /** A round of derived reads. The answer then waits until a majority has confirmed the leader. */
  readonly round?: string;
};
/** A position among verified versions, newest first. `index` versions of this slot remain. */
export type VersionCursor = {
  /** Milliseconds since 1970, of the slot. */
  readonly at: number;
  readonly slot: Slot;
  readonly index: number;
};
/** Verified versions by execution server and time, newest first. Times are milliseconds since 1970, inclusive. */
export type VersionSearch = {
  readonly server?: ServerName;
  readonly from?: number;
  readonly to?: number;
  readonly before?: VersionCursor;
  readonly limit: number;
};
/** Manager → masters: for state explorer and `masters compare`; answered by the process around the core from its own Postgres. */
export type MetadataQueryMessage = {
  readonly kind: "metadataQuery";
  readonly query: string;
  readonly about: /** Its verified versions, newest first, at most `limit`; those older than version `before`, which slot `before` verified. */
    | {
        readonly kind: "object";
        readonly object: string;
        readonly limit?: number;
        readonly before?: { readonly slot: Slot; readonly number: number };
      }
    | { readonly kind: "request"; readonly requestId: RequestId }
    /** Newest versions of objects whose names start with `prefix`, by name, at most `limit`, after the name `after`. */
    | { readonly kind: "objects"; readonly prefix: string; readonly limit: number; readonly after?: string }
    | ChangedObjectsQuery
    /** How many objects have this prefix, including deleted ones. */
    | { readonly kind: "count"; readonly prefix: string }
    | { readonly kind: "versions"; readonly search: VersionSearch }
    /** `from` limits the digest to newer slots, for comparison with a master that pruned older ones (ADR 0022). */
    | { readonly kind: "digest"; readonly from?: Slot }
    | { readonly kind: "placement" }
    | HistoryQuestion;
};

/** Manager → masters: the desired voters, resent until in effect; none for no change. They change one at a time (docs/internals/protocol.md §8). */
export type ChangeMastersMessage = {
  readonly kind: "changeMasters";
  readonly masters: readonly ServerName[];
  /** Replicas that are down while they leave their group. Settlements do not wait for them. */
  readonly failedReplicas?: readonly ServerName[];
};
/** Master → master, outside the cores: requests database rows after a slot, to repair a database that lost some. */
export type FetchRowsMessage = {
  readonly kind: "fetchRows";
  readonly after: Slot;
};
/** Ascending; complete from `after` through `through`. */
export type RowsMessage = {
  readonly kind: "rows";
  readonly after: Slot;
  readonly through: Slot;
  readonly rows: readonly { readonly slot: Slot; readonly at: number; readonly payload: Uint8Array }[];
  /** Rows up to `reducedThrough` are compacted to what a rebuild needs (ADR 0022). Absent if none are. */
  readonly base?: {
    readonly reducedThrough: Slot;
    /** Milliseconds since 1970: the newest time at which one of them was decided. */
    readonly reducedAt: number;
    /** Chain over the rows through that slot, 32 bytes. */
    readonly chainDigest: Uint8Array;
    /** Rows up to this slot are deleted, except those with an object's newest version. */
    readonly droppedThrough?: Slot;
  };
};

export type ToStateMaster =
  | { readonly kind: "paxos"; readonly body: PaxosMessage }
  | ReportMessage
  | PromisedMessage
  | FencedMessage
  | FollowMessage
  | GapMessage
  | ChecksumsMessage
  | DamageMessage
  | RetentionMessage
  | ErasureMessage
  | ErasurePlannedMessage
  | AskErasureRootsMessage
  | SnapshotTakenMessage
  | RequestEpochMessage
  | CloseMessage
  | OutcomeOfMessage
  | ClaimPrimaryMessage
  | AskPrimaryMessage
  | ChangeMastersMessage
  | FetchRowsMessage
  | RowsMessage
  | MetadataQueryMessage;
