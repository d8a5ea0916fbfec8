/** Plain data about objects, their versions and where they are kept, as the state explorer shows them. */

export type VersionStatus = "pending" | "verified" | "invalid";

/** What one replica stores of a version. */
export interface ReplicaCopy {
  server: string;
  /** Recomputed from the stored bytes; empty if they cannot be read. */
  c1: string;
  /** The scrub result; absent if this copy was never corrupt. `unread`: a newer corrupt version blocks reading it. */
  mark?: "corrupt" | "repaired" | "unread";
}

export interface VersionSummary {
  number: number;
  epoch: number;
  status: VersionStatus;
  c1: string;
  executionServer: string;
}

export interface StateVersion extends VersionSummary {
  parent: { number: number; epoch: number } | null;
  /** Null until the version is verified. */
  c2: string | null;
  requestId: string;
  /** Members whose passing acceptance tests the masters counted; empty until the version is verified. */
  testers: string[];
  replicas: ReplicaCopy[];
  /** When the masters decided it; for a pending version, the time of the query. */
  at: string;
  /** The attempt that wrote it. This and the following fields are null until the masters decide. */
  attempt: number | null;
  /** Slot of the decision that verified it. */
  slot: number | null;
  changeDigest: string | null;
  /** When its value was erased, if most of the replicas that have the version say so. */
  erasedAt?: string;
  /** Only of an invalid version: why it is invalid, in a sentence. */
  why?: string;
}

/** A replica whose copies are unknown. `joining`: it was not asked, because it is still fetching its history. */
export interface UncheckedReplica {
  server: string;
  cause: "silent" | "joining";
}

/** Exactly what `redoubt state show --json` prints; versions ascending. */
export interface StateObjectHistory {
  object: string;
  /** Null if no master answered. */
  newest: number | null;
  /** Its object cluster, lease and members according to the masters; null if none answered. */
  placement: ObjectPlacement | null;
  versions: StateVersion[];
  /** Any other replica that a version does not list has answered, and lacks that version. */
  unchecked: UncheckedReplica[];
  /** Pass this as `before` to get older versions; null at the start of the history. */
  older: string | null;
  /** The start of the masters' retention window; null if they have all versions or none answered. */
  keptFrom: string | null;
  /**
   * The page reaches beyond the masters' retention window. Such versions are shown only if replicas have them, and
   * without testers, C2 or decision time.
   */
  isCut: boolean;
  /** Retention has dropped the versions that were replaced before this time. Null unless the page reaches that far. */
  droppedBefore: string | null;
}

export interface ObjectPlacement {
  cluster: number;
  epoch: number;
  holder: string;
  members: string[];
  faultsTolerated: number;
}

export interface StateObjectSummary {
  object: string;
  type: string;
  versions: number;
  head: {
    number: number;
    epoch: number;
    status: VersionStatus;
    requestId: string;
    at: string;
  };
}

/** Selects versions, which are returned newest first. */
export interface VersionFilter {
  /** Absent: any status. */
  status?: VersionStatus | undefined;
  /** Also return the reads of these requests, and of read-only requests in the same period. */
  reads?: boolean | undefined;
  requestId?: string | undefined;
  executionServer?: string | undefined;
  /** ISO 8601 UTC, inclusive. */
  from?: string | undefined;
  to?: string | undefined;
  /** The previous page's `next`. */
  before?: string | undefined;
  limit: number;
}

export interface FoundVersion extends VersionSummary {
  object: string;
  requestId: string;
  testers: string[];
  /** Null unless it is verified. */
  c2: string | null;
  /** The slot of the decision that verified or aborted it; null while it is pending. */
  slot: number | null;
  /** When that was decided; for a pending version, when its request was admitted. */
  at: string;
  /** Only of an invalid version: why it is invalid, in a sentence. */
  why?: string;
  /** Unverified versions only: the replicas that report it. */
  toldBy?: string[];
}

/** A version that a request read. */
export interface FoundRead {
  object: string;
  /** 0: the object did not exist. */
  number: number;
  epoch: number;
  requestId: string;
  operation: string;
  executionServer: string;
  /** The status of the request's changes; `read` for a read-only request. */
  status: VersionStatus | "read";
  at: string;
}

export interface VersionPage {
  asOf: string;
  /** Pending ones first, at most half a page of them; then the others, newest first. */
  versions: FoundVersion[];
  /** Only when asked for. */
  reads?: FoundRead[];
  /** No replica answered: only verified versions are known. */
  unverifiedUnknown?: true;
  next: string | null;
  /** The start of the masters' retention window: nothing older is found. Null if they have all versions. */
  keptFrom: string | null;
}

export interface Placement {
  asOf: string;
  groups: PlacementGroup[];
}

/** Object clusters that share epoch, holder and members. */
export interface PlacementGroup {
  /** Inclusive. */
  clusters: { from: number; to: number }[];
  count: number;
  epoch: number;
  /** Newest epoch whose settlement is decided; lower than `epoch` while one is under way. */
  settledEpoch: number;
  holder: string;
  faultsTolerated: number;
  members: {
    server: string;
    state: "member" | "joining" | "struck off";
    /** The manager's view of its process. */
    serverState: string;
  }[];
  /** How many more members may fail: t minus the current faults. */
  faultsToleratedNow: number;
  /** A time since which every member slot has had an in-sync replica; null if one has none, or if unknown. */
  fullyReplicatedAt: string | null;
}

/** Bytes of a replica's journal that were damaged on purpose. */
export interface CorruptedRecord {
  server: string;
  object: string;
  version: number;
  /** The record's number in the journal, and its location on disk. */
  record: number;
  path: string;
  offset: number;
  bytes: number;
  at: string;
}

/** The value of one version. */
export interface ObjectValue {
  object: string;
  number: number;
  /** This version deletes the object. */
  deleted: boolean;
  schemaVersion: number;
  /** JSON, with confidential fields masked unless they were asked for with a reason. */
  text: string;
  /** Names of the masked fields. */
  maskedFields: string[];
  /** Replicas that returned exactly these bytes: at least t+1. */
  confirmedBy: string[];
}
