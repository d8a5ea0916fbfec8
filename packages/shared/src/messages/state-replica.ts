/** What a member of an object cluster (a state replica) receives. */
import type { ErasureRootsMessage, PlanErasureMessage } from "./erasure.ts";
import type { Batch, ChangeRecord, Ticket, VersionReference } from "../change.ts";
import type { ClusterRange, SlotDecisions } from "../decisions.ts";
import type { Digest, Epoch, ObjectClusterNumber, RequestId, ServerName, Slot } from "../ids.ts";
import type { HistoryRead } from "./history.ts";
import type { GivenStateMessage } from "./dry-run.ts";
import type { AuditIndexMessage, DoubtIndexesMessage } from "./index-audits.ts";
import type { PinReadMessage, ReadRound } from "./reads.ts";
import type {
  FetchSnapshotBytesMessage,
  Horizon,
  JoinOffer,
  Resumption,
  SnapshotBytesMessage,
  TakeSnapshotMessage,
} from "./retention.ts";
import type { PauseRecord } from "./traffic-regulator.ts";

/**
 * Execution server → member. `at` requests specific versions (shadow run) instead of the newest. The input must match
 * the ticket: the member derives from it which objects the operation may touch, and denies all others.
 */
export type FetchMessage = {
  readonly kind: "fetch";
  readonly fetch: string;
  readonly ticket: Ticket;
  readonly input: string;
  readonly objects: readonly string[];
  readonly at: readonly VersionReference[];
};
export type ChangeMessage = {
  readonly kind: "change";
  readonly batch: Batch;
  /** For a write batch, one for each member in the terms' order. With them, members can relay it to each other. */
  readonly seals?: readonly Digest[] | undefined;
};
/** Ed25519 over SHA-256 of the listed change digests: evidence for disputes (docs/internals/protocol.md §3). */
export type EvidenceMessage = {
  readonly kind: "evidence";
  readonly digests: readonly Digest[];
  readonly signature: string;
};
/** Shadow result: tested, answered with a `shadowVerdict`, never stored. */
export type ShadowResultMessage = {
  readonly kind: "shadowResult";
  readonly run: string;
  readonly record: ChangeRecord;
};

/** Regulator → member. */
export type TicketKeyMessage = {
  readonly kind: "ticketKey";
  readonly regulatorEpoch: Epoch;
  readonly key: string;
};
export type AnswerAgainMessage = {
  readonly kind: "answerAgain";
  readonly requests: readonly {
    readonly requestId: RequestId;
    readonly attempt: number;
    /** The admission time. A regulator that lost its log in a power cut readmits a request and renumbers attempts. */
    readonly admittedAt?: number;
    /** Of the attempt's ticket. A standby that takes over may not know its predecessor's last attempt, and reuses the number. */
    readonly regulatorEpoch?: number;
    readonly test: boolean;
    readonly reply: boolean;
    /** The reply waits for the masters, so the batch is to be reported at once. */
    readonly escalate: boolean;
    /** The change's origin is not disputed, so the answer needs no signature. */
    readonly undisputed?: true;
    /** A reply of this batch has been released, so every entry has had its passes. */
    readonly released?: Digest;
  }[];
};
/** Regulator → member; answered with `readAnswer`. */
export type ReadRoundMessage = { readonly kind: "readRound"; readonly round: ReadRound };
/** Regulator → member (basic): send C1 answers of this request to that acceptance test server too. */
export type RedesignateMessage = {
  readonly kind: "redesignate";
  readonly requestId: RequestId;
  readonly attempt: number;
  readonly acceptanceTestServer: ServerName;
  /** Retests an already released change to check the other testers. */
  readonly audit?: boolean;
};

/** Master → member. */
export type StreamMessage = {
  readonly kind: "stream";
  /** Start of the range of slots, exclusive. */
  readonly after: Slot;
  /** End of the range, inclusive. `slots` omits slots without decisions. */
  readonly through: Slot;
  readonly slots: readonly SlotDecisions[];
  readonly primary: ServerName;
  /** Decisions up to its slot are no longer served. Absent while the cluster keeps everything. */
  readonly horizon?: Horizon;
  /** Set for a follower that is behind the horizon. It must continue from there. */
  readonly resume?: Resumption;
  /** Answers `mayJoin`, in place of the decisions. */
  readonly offer?: JoinOffer;
  /** Answers `historyAfter`. */
  readonly isHistory?: true;
  /** With old decisions: the current members. Those that the decisions name may be gone. */
  readonly members?: readonly ServerName[];
  /** The primary is idle and sends heartbeats less often. */
  readonly isResting?: boolean;
  /** For regulators: the record as of `through` or later. */
  readonly pause?: PauseRecord;
};
export type PromiseMessage = {
  readonly kind: "promise";
  readonly epoch: Epoch;
  readonly clusters: readonly ClusterRange[];
  /** The settlement waits for more copies of these batches. */
  readonly relay?: readonly Digest[];
};
export type FenceMessage = {
  readonly kind: "fence";
  readonly requestId: RequestId;
  readonly home: ObjectClusterNumber;
};
export type ReportedMessage = {
  readonly kind: "reported";
  readonly digests: readonly Digest[];
};

/** The primary has reported the damage up to this event to the administrator. */
export type DamageNotedMessage = {
  readonly kind: "damageNoted";
  readonly through: number;
};

/** Member ↔ member. */
export type FetchChangesMessage = {
  readonly kind: "fetchChanges";
  readonly digests: readonly Digest[];
  /** Request IDs from the same batches, in the same order. Verified changes are looked up by them. */
  readonly requestIds: readonly RequestId[];
  /** Asks for the `parents` of this request's batch. */
  readonly parentsOf?: RequestId;
};
/** The requests that wrote the versions which a batch continues, to repair its journal record. */
export type ParentsMessage = {
  readonly kind: "parents";
  readonly digest: Digest;
  readonly parents: readonly (RequestId | null)[];
};
export type ChangesMessage = {
  readonly kind: "changes";
  readonly batches: readonly Batch[];
  /** The execution server's seal for the receiver, if a single pending batch is relayed. */
  readonly seal?: Digest | undefined;
};

/** Acceptance test server → member (basic): the record and the stored versions it read. */
export type FetchRecordMessage = {
  readonly kind: "fetchRecord";
  readonly digest: Digest;
  /** Versions wanted for a change that no member holds (a shadow result). */
  readonly versions?: readonly VersionReference[];
};

/** Version numbers, inclusive. */
export interface VersionRange {
  readonly from: number;
  readonly to: number;
  /**
   * The request that wrote the newest verified version that is wanted. Each version leads only to the one before it, so
   * without this a member must read all later ones too.
   */
  readonly lastWriter?: RequestId | undefined;
}

/** Manager → member: for the state explorer. */
export type DescribeObjectMessage = {
  readonly kind: "describeObject";
  readonly query: string;
  readonly object: string;
  /** Absent: the newest. */
  readonly numbers?: VersionRange;
  /** Also send the stored bytes of the version with this C1. Ignored for credentials. */
  readonly bytesOf?: Digest;
};

/** Manager → member: lists its pending and aborted changes, newest first, for the state explorer. */
export type DescribeChangesMessage = {
  readonly kind: "describeChanges";
  readonly query: string;
  readonly executionServer?: ServerName;
  readonly requestId?: RequestId;
  /** Inclusive range in milliseconds since 1970, over the abort time or, for pending changes, the admission time. */
  readonly from?: number;
  readonly to?: number;
  /** Only changes aborted at or before this slot; excludes pending ones. */
  readonly throughSlot?: Slot;
  readonly limit: number;
  /** Includes read sets and read-only requests, as far as this member remembers them. */
  readonly reads: boolean;
  /** Requests whose verified changes are also wanted. Their reads and writes are loaded from disk. */
  readonly verified: readonly RequestId[];
};
/** Manager → member; answered with `historyRecords`. */
export type ReadHistoryMessage = { readonly kind: "readHistory"; readonly query: string; readonly read: HistoryRead };

export type ToStateReplica =
  | FetchMessage
  | ChangeMessage
  | EvidenceMessage
  | ShadowResultMessage
  | GivenStateMessage
  | TicketKeyMessage
  | AnswerAgainMessage
  | ReadRoundMessage
  | PinReadMessage
  | AuditIndexMessage
  | DoubtIndexesMessage
  | RedesignateMessage
  | StreamMessage
  | PromiseMessage
  | FenceMessage
  | ReportedMessage
  | DamageNotedMessage
  | FetchChangesMessage
  | ChangesMessage
  | ParentsMessage
  | TakeSnapshotMessage
  | PlanErasureMessage
  | ErasureRootsMessage
  | FetchSnapshotBytesMessage
  | SnapshotBytesMessage
  | FetchRecordMessage
  | DescribeObjectMessage
  | DescribeChangesMessage
  | ReadHistoryMessage;
