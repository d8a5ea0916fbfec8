/** The inputs and effects of the state master's core, and the rows that its driver writes to Postgres. */
import type {
  ChangeName,
  ClusterRange,
  Decision,
  Digest,
  Epoch,
  Horizon,
  ParentReference,
  RequestId,
  RequestOutcome,
  ServerName,
  Slot,
  SlotDecisions,
  ToStateMaster,
} from "@redoubt/shared";
import type {
  CheckpointedCore,
  CheckpointedInput,
  CommonEffect,
  CommonInput,
  Hasher,
  Instant,
  MastersInput,
  Random,
  RecordNumber,
  Sender,
} from "../core.ts";
import type { RowStore } from "../store/row-store.ts";
import type { MasterCommand } from "./commands.ts";
import type { DecisionStream } from "./decision-stream.ts";
import type { PaxosRecord, PaxosWindow, SnapshotParts } from "./paxos/paxos-types.ts";
import type { JoinLimits } from "./primary/join-driver.ts";

export type StateMasterRecord = PaxosRecord<MasterCommand>;

export type StateMasterInput =
  | CommonInput<ToStateMaster, StateMasterRecord>
  | Extract<CheckpointedInput<StateMasterRecord>, { readonly kind: "restore" | "replay" }>
  | (Instant & MastersInput)
  /** Rows through this slot are in this master's database; undefined if the database is down. */
  | (Instant & { readonly kind: "database"; readonly appliedThrough: Slot | undefined })
  /**
   * Answers `lookupSlots` with the rows after the requested slot, in order and complete through `through`; undefined if
   * the database is down. Rows up to `prunedThrough` have been pruned.
   */
  | (Instant & {
      readonly kind: "slotsFound";
      readonly to: Sender;
      readonly after: Slot;
      readonly found:
        | { readonly slots: readonly SlotDecisions[]; readonly through: Slot; readonly prunedThrough: Slot }
        | undefined;
    })
  /** The connection from another master has closed, as it does when its process is killed. */
  | (Instant & { readonly kind: "lostContact"; readonly server: ServerName })
  /** This process is about to stop, so a primary transfers leadership. */
  | (Instant & { readonly kind: "handOver" });

/** One verified version. */
export interface VersionRow {
  readonly object: string;
  readonly number: number;
  readonly epoch: Epoch;
  readonly parent: ParentReference;
  readonly c1: Digest;
  readonly c2: Digest;
  readonly requestId: RequestId;
  readonly attempt: number;
  readonly changeDigest: Digest;
  readonly executionServer: ServerName;
  /** Servers whose passing verdicts were counted. */
  readonly testers: readonly ServerName[];
  /** Slot of the object's version before this one; 0 for the first. Chains an object's history. */
  readonly previousSlot: Slot;
}

/** A change that will never be verified: it failed acceptance tests, or a settlement aborted it. */
export interface DeadChangeRow {
  readonly status: "invalid" | "voided";
  readonly change: ChangeName;
  readonly epoch: Epoch;
}

export interface ApplyRows {
  readonly versions: readonly VersionRow[];
  readonly dead: readonly DeadChangeRow[];
}

/** The results of one applied slot, for the driver. Emitted in slot order, only for slots that decided something. */
export type ApplyEffect = {
  readonly kind: "apply";
  readonly slot: Slot;
  /** Slot of the row before this one: a database that does not have it lacks rows. */
  readonly previous: Slot;
  /** Milliseconds since 1970 by the proposing master's clock. */
  readonly at: number;
  readonly decisions: readonly Decision[];
  readonly rows: ApplyRows;
};

export type StateMasterEffect =
  | CommonEffect<StateMasterRecord>
  | ApplyEffect
  /** Records below `before` are not needed by this master's votes any more; a checkpoint must cover them too. */
  | { readonly kind: "cutJournal"; readonly before: RecordNumber }
  /** The first record is durable, so this journal now identifies the master. */
  | { readonly kind: "identified"; readonly identity: string }
  /** A follower needs decisions that are no longer in memory. */
  | {
      readonly kind: "lookupSlots";
      readonly to: Sender;
      readonly after: Slot;
      readonly limit: number;
      /** The database to read: this master's, or that of any peer which has the rows. */
      readonly source: "own" | "peers";
    };

/** Holds the heads and outcomes. */
export interface MasterStorage {
  readonly rows: RowStore;
  /** For recently used heads and the filter of names. */
  readonly cacheBytes: number;
  /**
   * A recent checkpoint with its rows (`state-export.ts`), for a peer. Undefined while one is being prepared; the peer
   * keeps asking. `checkpoint` gives the present one, and is valid only during this call.
   */
  snapshot(checkpoint: () => Uint8Array[]): SnapshotParts | undefined;
}

export interface StateMasterDependencies {
  readonly hasher: Hasher;
  readonly random: Random;
  /** In memory by default. */
  readonly storage?: MasterStorage;
}

export interface StateMasterConfiguration {
  readonly self: ServerName;
  /** All masters, in the same order on each. */
  readonly masters: readonly ServerName[];
  /** The configuration managers, which are notified of disk corruption that replicas find. */
  readonly managers?: readonly ServerName[];
  /** Identity for an empty journal (docs/internals/protocol.md §8): random, but that of the first start of a cluster is fixed. */
  readonly journalIdentity?: string;
  /** A database reports what it has applied, and backpressure and truncation take that into account. */
  readonly hasDatabase?: boolean;
  /** Tests and simulations use smaller windows to reach the limits quickly. */
  readonly window?: PaxosWindow & {
    readonly streamSlotsMax: number;
    readonly applySlots?: number;
    readonly lagSlotsMax?: number;
  };
  readonly joinLimits?: JoinLimits;
}

export interface ObjectHead {
  readonly number: number;
  readonly epoch: Epoch;
  readonly c1: Digest;
  readonly c2: Digest;
  /** Slot that verified it. */
  readonly slot: Slot;
}

/** Clusters that share everything, for the explorer. */
export interface PlacementEntry {
  readonly clusters: readonly ClusterRange[];
  readonly epoch: Epoch;
  readonly settledEpoch: Epoch;
  readonly holder: ServerName;
  readonly members: readonly ServerName[];
  readonly faultsTolerated: number;
  /** Wanted as members, and still catching up. */
  readonly joining: readonly ServerName[];
  /** The joining replicas that were evicted because they lost their journals. */
  readonly struckOff: readonly ServerName[];
  /** Members that lost their journals and have not been evicted, for example because too few others are left. */
  readonly lostMembers?: readonly ServerName[];
  /** Empty member slots, which count among the t faulty members. */
  readonly vacant: number;
  /** The journal identity of each member that is in sync. */
  readonly journals?: Readonly<Record<ServerName, string>>;
}

export interface PrimaryLease {
  readonly server: ServerName;
  readonly epoch: Epoch;
  readonly nonce: string;
}

export interface StateMasterStatus {
  readonly identity: string;
  readonly isVoter: boolean;
  /** Servers with a vote. */
  readonly seats: readonly ServerName[];
  readonly truncatedThrough: Slot;
  /** Rows up to this slot must come from a peer's database if this master's own lacks them. */
  readonly rowsAfter: Slot;
  /** Its database lacks some of those rows. */
  readonly isCopying: boolean;
  /** Bytes of the snapshot this master got from a peer; 0 without one. */
  readonly snapshotBytes: number;
  /** Approximate progress of the current snapshot transfer. */
  readonly snapshotProgress: { readonly doneBytes: number; readonly totalBytes: number } | undefined;
  readonly outcomes: number;
  /** An earlier release has dropped some, so new replicas replay the history. */
  readonly lacksOutcomes: boolean;
  readonly objects: number;
  /** On the primary: decided slots that no majority of databases has. */
  readonly lag: number;
}

export interface StateMaster extends CheckpointedCore<StateMasterInput, StateMasterEffect> {
  status(): StateMasterStatus;
  /** True while this master is the primary: the Paxos leader with everything older applied. */
  readonly isPrimary: boolean;
  /** Why it last became the primary. */
  readonly primaryBecause: string;
  /** The primary this master believes in; empty during elections. */
  readonly primary: ServerName;
  readonly decidedThrough: Slot;
  /** Rows up to its slot may be deleted. */
  readonly horizon: Horizon | undefined;
  /** The Merkle roots of this erasure and the following ones. */
  erasureRoots(first: number): Digest[];
  /** The recent decisions, which the database may not have yet. */
  readonly stream: Pick<DecisionStream, "chunk">;
  placement(): PlacementEntry[];
  objectHead(object: string): ObjectHead | undefined;
  /** In the store, a head's key is this and its object's name. It changes when a snapshot is installed. */
  readonly headPrefix: string;
  /** The C1 of the newest version, if that has this number. It may be corrupt. */
  uncheckedC1(object: string, number: number): Digest | undefined;
  outcome(requestId: RequestId): RequestOutcome;
  primaryLease(component: "traffic-regulator" | "configuration-manager"): PrimaryLease | undefined;
  /**
   * Digest of heads, outcomes and clusters, equal on masters at the same slot. For tests: it needs rows in memory.
   */
  metadataDigest(): Digest;
}
