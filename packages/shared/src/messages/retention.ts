/** The messages about snapshots, which move the retention horizon and start new replicas (docs/internals/protocol.md §10, §11). */
import type { Digest, ServerName, Slot } from "../ids.ts";

/** A slot as of which the replicas can write a snapshot. */
export interface Mark {
  readonly slot: Slot;
  /** Milliseconds since 1970, by the proposing master's clock. */
  readonly at: number;
  /** The newest admission time among the requests verified up to the slot. */
  readonly admittedThrough: number;
}

/** Identifies a snapshot file: its parts, followed by a manifest with the digest of each part. */
export interface SnapshotName {
  readonly slot: Slot;
  /** Of the manifest. */
  readonly digest: Digest;
  readonly bytes: number;
  readonly manifestBytes: number;
  /** The last erasure that has rewritten it. */
  readonly erasure?: number;
}

/** Above every slot. */
const REWRITTEN_FILES = 1e15;

type SnapshotFile = Pick<SnapshotName, "slot"> & { readonly erasure?: number | undefined };

/** The number that stands for a snapshot's slot wherever its file is meant. A rewritten snapshot is another file. */
export const fileOfSnapshot = ({ slot, erasure }: SnapshotFile): number => (erasure ? REWRITTEN_FILES + erasure : slot);

/** Whether the file is an older snapshot than this one, or the same before an erasure. */
export function isReplacedFile(file: number, base: SnapshotFile): boolean {
  if (file === fileOfSnapshot(base)) return false;
  return file > REWRITTEN_FILES ? !base.erasure || file < fileOfSnapshot(base) : file <= base.slot;
}

/** Whether the file is a snapshot of a later slot, which has not become the horizon. */
export const isUndecidedFile = (file: number, base: SnapshotFile | undefined): boolean =>
  file > (base?.slot ?? 0) && file < REWRITTEN_FILES;

export const isLaterSnapshot = (one: SnapshotFile, other: SnapshotFile | undefined): boolean =>
  one.slot > (other?.slot ?? 0) || (one.slot === other?.slot && (one.erasure ?? 0) > (other.erasure ?? 0));

/** History up to and including this slot is replaced by the snapshot. */
export interface Horizon extends Mark, SnapshotName {
  /** Replicas set their old segments aside for archiving instead of deleting them. */
  readonly archives?: true;
  /** The number of erasures that were decided up to its slot. */
  readonly erasedBefore?: number;
}

/** Manager → masters. Without `markAfter` and `horizon` it only asks for the status. */
export type RetentionMessage = {
  readonly kind: "retention";
  /** Set a mark, if the newest mark or the horizon is still at this slot (0: there is none). */
  readonly markAfter?: Slot;
  /** Move the horizon to the mark at this slot. The command lapses unless it is repeated. */
  readonly horizon?: Slot;
  /** The idempotency window. The masters refuse a horizon inside it. */
  readonly windowMs: number;
  /** A time that the clocks of both the manager and the primary regulator have reached. It ends the window on an idle cluster. */
  readonly clock?: number;
  readonly archives?: true;
};

export interface RetentionStatus {
  readonly horizon: Horizon | null;
  /** After the horizon, oldest first. */
  readonly marks: readonly Mark[];
  /** The newest admission time among all verified requests. */
  readonly newestAdmission: number;
}

/** Primary master → manager. */
export type RetentionStatusMessage = { readonly kind: "retentionStatus" } & RetentionStatus;

/** Primary master → member: write the snapshot as of this slot, and report it. */
export type TakeSnapshotMessage = {
  readonly kind: "takeSnapshot";
  readonly slot: Slot;
  /** It is for a new replica, and the slot is no mark but the last before an epoch. `ask` starts no work. */
  readonly forJoin?: "ask" | "write";
  /** The number of erasures that the snapshot must reflect. */
  readonly erasures?: number;
};

/** Member → masters: this snapshot is durable in the journal with this identity. */
export type SnapshotTakenMessage = SnapshotName & {
  readonly kind: "snapshotTaken";
  readonly identity: string;
  readonly erasures?: number;
  /** Answers `forJoin`. Unless it is `done`, only the slot has a meaning. */
  readonly forJoin?: (typeof JOIN_SNAPSHOT_STATES)[number];
};

export const JOIN_SNAPSHOT_STATES = ["ready", "writing", "done", "unable", "lacksHistory"] as const;

/** Replica → replica: asks for a range of a snapshot file. */
export type FetchSnapshotBytesMessage = {
  readonly kind: "fetchSnapshotBytes";
  readonly slot: Slot;
  readonly offset: number;
  readonly length: number;
};

export type SnapshotBytesMessage = {
  readonly kind: "snapshotBytes";
  readonly slot: Slot;
  readonly offset: number;
  readonly bytes: Uint8Array;
};

/** What a follower of the decision stream needs to continue from the horizon. */
export interface Resumption {
  /** The current members, which have the snapshot. */
  readonly replicas: readonly ServerName[];
  /** The current regulator lease, if it was granted before the horizon. */
  readonly lease?: { readonly server: ServerName; readonly epoch: Slot; readonly nonce: string };
}

/** A snapshot of recent state for an empty replica. t+1 members have vouched for it, and `replicas` supply it. */
export interface JoinOffer extends Resumption {
  readonly snapshot: SnapshotName;
}
