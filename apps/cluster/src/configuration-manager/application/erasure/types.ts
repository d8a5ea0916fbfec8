/** Plain data about erasure (docs/operate/erasure.md). It has names and numbers, never values. Times are ISO 8601 UTC. */

export interface ErasureTarget {
  object: string;
  /** The versions up to this number are erased. */
  through: number;
  /** The ID of the end user whose object it is, if that is known. */
  user: string | null;
}

export type ErasureSelection =
  | { users: string[] }
  | { objects: string[] }
  /** Every deleted object that would be erased after the waiting period, including those from before the upgrade. */
  | { deleted: true }
  /** Entries of an exported list. */
  | { replay: ErasureTarget[] };

export interface ErasureCounts {
  versions: number;
  /** Requests that lose their input and reply. */
  requests: number;
  /** Delivered effects that lose their payload. */
  effects: number;
  /** Copies outside the replicas, by a plural such as "repair plans". */
  others: Record<string, number>;
}

export interface KeptObject {
  object: string;
  /** `restored`: a replayed list has erased the version that is the newest here. */
  why: "current" | "restored" | "held" | "keeps-history" | "undelivered" | "erased" | "ordered";
  /** A sentence. */
  text: string;
  /** The console page about the cause. */
  path: string | null;
}

/** A file that Redoubt does not rewrite. */
export interface OutsideCopy {
  kind: "backup" | "archive" | "capture";
  name: string;
  /** Null if it is not known, or the files have many times. */
  at: string | null;
}

export interface ErasurePreview extends ErasureCounts {
  previewId: string;
  title: string;
  objectCount: number;
  /** The first of them. */
  objects: ErasureTarget[];
  keptCount: number;
  /** The first of them. */
  kept: KeptObject[];
  /** Set while the counts and the copies are not known yet. Ask again to wait for them. */
  progress: string | null;
  /** The counts are those of the first round, and there will be more. */
  isPartial: boolean;
  /** The selection has more objects than one erasure takes, so it must be repeated. */
  hasMore: boolean;
  copies: OutsideCopy[];
  needsApproval: boolean;
}

/** The counts are those of the whole pass. */
export interface ErasureReceipt extends ErasureCounts {
  /** Of the masters' decision. */
  slot: number;
  /** Every replica and regulator. */
  confirmedBy: string[];
  /** The number of other erasures in the same pass. */
  sharedWith: number;
  /** Backups up to this time, in milliseconds since 1970, never had the values. */
  absentUntil: number;
  /** Effects that are erased once they have been delivered or discarded. */
  undelivered: number;
}

export interface ErasureSummary {
  id: string;
  title: string;
  state: "awaiting-approval" | "queued" | "running" | "done" | "cancelled";
  requestedBy: string;
  requestedAt: string;
  reason: string;
  approvedBy: string | null;
  jobId: string | null;
  /** What its job is doing or waiting for. */
  progress: string | null;
  finishedAt: string | null;
  /** Why it was cancelled, or what it has left out. */
  notice: string | null;
  objectCount: number;
  receipt: ErasureReceipt | null;
}

export interface ErasureDetails extends ErasureSummary {
  objects: ErasureTarget[];
  copies: OutsideCopy[];
}

export interface WaitingDeletion {
  object: string;
  user: string | null;
  /** Null for an effect that has not been delivered yet. */
  deletedAt: string | null;
  deletedBy: string;
  requestId: string;
  /** Null if deletions are erased only on request. */
  dueAt: string | null;
  kept: KeptObject | null;
}

export interface ErasureSchedule {
  /** Null if deletions are erased only on request. */
  delayMs: number | null;
  /** What is due shares a pass, and these are at least this far apart. */
  passEveryMs: number | null;
  /** Earlier deletions are erased only on request. */
  since: string;
}

export interface WaitingDeletions extends ErasureSchedule {
  /** Of all users. */
  total: number;
  /** Oldest first. */
  deletions: WaitingDeletion[];
  /** Why recent deletions may be missing, or why nothing is erased. */
  problem: string | null;
}
