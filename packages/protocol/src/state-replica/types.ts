/** Inputs, effects and durable records of the state replica. Types only. */
import type {
  Batch,
  ClusterRange,
  Digest,
  Epoch,
  ObjectClusterNumber,
  RequestId,
  Secret,
  ServerName,
  Slot,
  SlotDecisions,
  SnapshotName,
  ToStateReplica,
} from "@redoubt/shared";
import type {
  AcceptanceTestEffect,
  AcceptanceTestedInput,
  ApplicationLoadedInput,
  ApplicationPort,
  DerivedInput,
  DeriveEffect,
} from "../application-port.ts";
import type {
  CheckpointedEffect,
  CheckpointedInput,
  CommonEffect,
  CommonInput,
  Hasher,
  Instant,
  MastersInput,
  RecordNumber,
} from "../core.ts";
import type { RowStore } from "../store/row-store.ts";
import type { ErasureJob, ErasureResult } from "./erasure/jobs.ts";
import type { BuildPlan, BuildResult } from "./horizon/snapshot-builder.ts";
import type { StateSnapshotPlan } from "./joining/state-snapshot.ts";
import type { AccessLog } from "./reads/accesses.ts";
import type { SweepEvent, SweepOrder } from "./scrub/sweep-reader.ts";
import type { JournalBase } from "./storage/snapshot.ts";
import type { LoadedVersion } from "./storage/row-conversions.ts";
import type { ByteRange } from "./storage/snapshot-format.ts";

export interface StateReplicaDependencies {
  readonly hasher: Hasher;
  readonly rows: RowStore;
  readonly application: ApplicationPort;
  /** Other application versions that are loaded from the start. */
  readonly otherVersions?: readonly ApplicationPort[];
  /** The leak check on a change that is not tested yet. Absent if the application has no confidential fields. */
  readonly findSecrets?: ((change: AcceptanceTestEffect) => readonly Secret[]) | undefined;
  /**
   * Keeps the rows with this prefix as they are now, in the middle of a step, for `writeView` or until `dropSnapshot`.
   * Without it, this replica supplies no joins.
   */
  readonly openView?: (slot: Slot, prefix: string) => void;
}

export interface StateReplicaConfiguration {
  readonly self: ServerName;
  /** The initial masters. */
  readonly masters: readonly ServerName[];
  /** Regulator to answer to before the stream has named a primary. */
  readonly trafficRegulator: ServerName;
  /** Optimized profile: the acceptance test server is in this process. */
  readonly hostsAcceptanceTests: boolean;
  /** Bounds of the caches; generous ones where absent. */
  readonly memory?: ReplicaMemory;
  /** Maximum bytes of pending changes listed in one `promised`. */
  readonly promisedBytesMax?: number;
  /** Identity for an empty journal: random and never used before. Without it, a lost disk goes unnoticed. */
  readonly journalIdentity?: string;
  /** Keep all object clusters, member of them or not, so as to be able to become one. */
  readonly keepsEverything?: boolean;
  /** Bytes fetched per second from other members. */
  readonly transferBytesPerSecond?: number;
  /** The whole journal is read from the disk once in such a period; without it nothing is scrubbed. */
  readonly scrubPeriodMs?: number;
  /** Bytes read per second at most while scrubbing; a pass takes longer than the period if it must. */
  readonly scrubBytesPerSecond?: number;
  /** This core only gathers the history up to this slot, for a replica that has joined (`joining/history.ts`). */
  readonly gathersThrough?: Slot;
}

/** Approximate cache sizes in bytes. Anything else is read back from the store or the journal on demand. */
export interface ReplicaMemory {
  /** Newest verified versions of hot objects. The pages of local indexes take half as much again. */
  readonly headBytesMax: number;
  /** The filter of object names. The default is tiny, so that tests meet its false positives. */
  readonly filterBytes?: number;
  /** Store reads in one step after which derived reads wait for the next. */
  readonly coldReadsMax?: number;
  /** Recently used verified changes. The versions that they replaced take as much again. */
  readonly recordBytesMax: number;
}

/**
 * A journalled batch. `parents` has, for the writes of all entries in order, the request that wrote the parent version;
 * null if the write creates the object or the object is not kept here. They link an object's versions into a chain of records.
 */
export interface JournalledBatch {
  readonly batch: Batch;
  readonly parents: readonly (RequestId | null)[];
  /** This member found no leak and no denied access when it accepted the batch (`screening.ts`). */
  readonly isCleared?: true;
}

/** Records from `from` up to but excluding `through` are ignored, because the first was corrupt at a start. */
export interface AbandonedRecords {
  readonly from: RecordNumber;
  readonly through: RecordNumber;
}

/** Journal records. Replaying them in order rebuilds the state. */
export type StateReplicaDurable =
  /**
   * The first record, which identifies the journal. Later ones abandon records that cannot be replayed (`replay.ts`).
   */
  | { readonly kind: "identity"; readonly identity: string; readonly abandoned?: AbandonedRecords }
  /** A batch this member accepted (docs/internals/protocol.md §3). */
  | ({ readonly kind: "accepted" } & JournalledBatch)
  /** What was fetched under the ticket of the change that comes next (`accesses.ts`). */
  | ({ readonly kind: "accesses"; readonly change: Digest } & AccessLog)
  /** A batch the decision stream named and this member got from another one. Comes before the `applied` that needs it. */
  | ({ readonly kind: "fetched" } & JournalledBatch)
  /** Applied decisions, which label the member's changes. `superseded`: survivors named there that it skipped. */
  | { readonly kind: "applied"; readonly slot: SlotDecisions; readonly superseded?: readonly Digest[] }
  /** The erasures up to this number are finished, and no later one is. */
  | { readonly kind: "erased"; readonly number: number }
  | { readonly kind: "promise"; readonly epoch: Epoch; readonly clusters: readonly ClusterRange[] }
  | { readonly kind: "fence"; readonly requestId: RequestId; readonly home: ObjectClusterNumber };

export type StateReplicaInput =
  | CommonInput<ToStateReplica, StateReplicaDurable>
  | CheckpointedInput<StateReplicaDurable>
  /** The acceptance test asked for by a `test` effect has ended. */
  | (Instant & AcceptanceTestedInput)
  | (Instant & DerivedInput)
  | (Instant & ApplicationLoadedInput)
  | (Instant & MastersInput)
  /** A result from a scrub's reader. */
  | (Instant & { readonly kind: "swept"; readonly sweep: number; readonly news: SweepEvent })
  | (Instant & { readonly kind: "erasureEnded"; readonly token: number; readonly result: ErasureResult })
  | (Instant & SnapshotInput)
  | (Instant & IndexInput);

/** These may also come between the replay and the start, so that a replica has its indexes when it begins to serve. */
export type IndexInput =
  /** The versions whose local indexes are kept. Until this input, those are all deployed ones. */
  | { readonly kind: "readyVersions"; readonly versions: readonly string[] }
  | { readonly kind: "keysListed"; readonly token: number; readonly keys: readonly string[] };

/**
 * List the first few keys of the store that have this prefix and follow `after`, in order; none if there are no more.
 * The answer must skip no row that exists now, and may name others.
 */
export interface ListKeysEffect {
  readonly kind: "listKeys";
  readonly token: number;
  readonly prefix: string;
  readonly after: string;
}

/**
 * If a base has been committed, `based` is the first input of a start. Only a checkpoint whose `through` exceeds the
 * base's may follow. Without one, every part follows in order, and the replay begins at the base's `from`.
 */
export type SnapshotInput =
  | { readonly kind: "based"; readonly base: JournalBase; readonly manifest: Uint8Array | undefined }
  | { readonly kind: "basePart"; readonly index: number; readonly bytes: Uint8Array | undefined }
  | { readonly kind: "snapshotBuilt"; readonly result: BuildResult }
  /** Answers `writeView`; without a snapshot if that failed. */
  | { readonly kind: "viewWritten"; readonly slot: Slot; readonly snapshot: SnapshotName | undefined }
  /** Answers an effect with a token: the bytes read, no bytes after a write, or undefined after a failure. */
  | { readonly kind: "snapshotDone"; readonly token: number; readonly bytes: Uint8Array | undefined };

/** A replica has at most one snapshot file for each slot. An erasure writes another (`fileOfSnapshot`). */
export type SnapshotEffect =
  | { readonly kind: "buildSnapshot"; readonly plan: BuildPlan }
  /** Write the view of this slot to a snapshot file (`state-snapshot.ts`), which need not survive the process. */
  | { readonly kind: "writeView"; readonly plan: StateSnapshotPlan }
  /** The view or file of this slot, which is not the journal's base, is no longer needed. */
  | { readonly kind: "dropSnapshot"; readonly slot: Slot }
  | ({ readonly kind: "readSnapshot"; readonly slot: Slot; readonly token: number } & ByteRange)
  | {
      readonly kind: "writeSnapshot";
      readonly slot: Slot;
      readonly offset: number;
      readonly bytes: Uint8Array;
      readonly token: number;
    }
  /** Sync the journal and the base's snapshot, and then replace the stored base atomically. */
  | { readonly kind: "commitSnapshot"; readonly base: JournalBase; readonly token: number }
  /** Older snapshots, and the records before the base's `from`, are no longer needed. */
  | { readonly kind: "dropHistory"; readonly base: JournalBase }
  /** These versions enter the state without a journal record, for indexes that the driver keeps. */
  | { readonly kind: "snapshotLoaded"; readonly versions: readonly LoadedVersion[] };

/** A command for a scrub's reader (`sweep-reader.ts`). Commands with the same number belong to one sweep. */
export interface SweepEffect {
  readonly kind: "sweep";
  readonly sweep: number;
  readonly order: SweepOrder;
}

/** Starts once the journal is durable, and cancels a running plan. A rewrite first closes the segment, and removes undecided snapshots. */
export interface ErasureEffect {
  readonly kind: "erasureJob";
  readonly token: number;
  readonly job: ErasureJob;
}

export type StateReplicaEffect =
  | CommonEffect<StateReplicaDurable>
  | CheckpointedEffect<StateReplicaDurable>
  | AcceptanceTestEffect
  | DeriveEffect
  | SweepEffect
  | ListKeysEffect
  | ErasureEffect
  | SnapshotEffect;
