/**
 * The masters' replicated state: the placement of object clusters, the verified changes and versions, the outcome of
 * every request ID, and the current primaries. Only `applyCommand` (`metadata.ts`) changes it, identically on every
 * master.
 *
 * Its memory is bounded by the number of objects and the idempotency window. An outcome becomes old seven windows after
 * its request was admitted. The time comes from the newest verified ticket, never from a master's clock.
 */
import {
  type ChangeName,
  type ClusterRange,
  type DecidedErasure,
  type Decision,
  type Digest,
  type Epoch,
  type Horizon,
  type Mark,
  OBJECT_CLUSTERS,
  type ObjectClusterNumber,
  type PauseRecord,
  type RequestId,
  type ServerName,
  type Slot,
  ZERO_DIGEST,
} from "@redoubt/shared";
import type { Hasher } from "../../core.ts";
import type { LoggedChange, MasterChange } from "../commands.ts";
import type { DeadChangeRow, PrimaryLease, VersionRow } from "../types.ts";
import { HeadTable } from "./head-table.ts";
import type { MemberStatus, WantedMembers } from "./membership.ts";
import { OutcomeTable } from "./outcome-table.ts";
import { memorySpace, type TableSpace } from "./table-space.ts";

/** Holder and members fixed with one epoch. Epoch 0 is "never opened": no holder, no members. */
export interface EpochTerms {
  readonly epoch: Epoch;
  readonly holder: ServerName;
  readonly members: readonly ServerName[];
  readonly faultsTolerated: number;
  /** Member slots left empty by lost journals. They count among the t faulty members. */
  readonly vacant: number;
  readonly wanted: WantedMembers;
}

const NOBODY = { members: [], faultsTolerated: 0 } as const;
const NEVER_OPENED: EpochTerms = { epoch: 0, holder: "", ...NOBODY, vacant: 0, wanted: NOBODY };

export interface ClusterRecord {
  /** The newest epoch. */
  opened: EpochTerms;
  /** The newest epoch whose settlement is decided; changes of this one may be verified. */
  settled: EpochTerms;
  /** Digest of the last verified change that was not read-only: the end of the verified chain. */
  head: Digest;
}

/** An epoch that is opened and not yet settled. */
export interface OpenEpoch {
  readonly terms: EpochTerms;
  readonly clusters: readonly ClusterRange[];
  /** Changes found wrong by acceptance tests; never verified from here on. */
  readonly invalid: ReadonlyMap<Digest, ChangeName>;
  /** Slot that last verified something in these clusters. */
  verifiedAt: Slot;
}

export type PrimaryComponent = "traffic-regulator" | "configuration-manager";

export interface MetadataState {
  readonly hasher: Hasher;
  readonly clusters: readonly ClusterRecord[];
  readonly openEpochs: Map<Epoch, OpenEpoch>;
  /**
   * Pending changes listed by the last settlement of their clusters. A change touches only one domain, and a domain is
   * settled atomically, so one settlement decides for all of a change's clusters.
   */
  readonly survivors: Map<Digest, LoggedChange>;
  readonly heads: HeadTable;
  readonly outcomes: OutcomeTable;
  /** The newest admission time among verified requests. It is the clock by which outcomes expire. */
  newestAdmission: number;
  readonly leases: Map<PrimaryComponent, PrimaryLease>;
  /** The journal identity and state of each state replica. */
  readonly standings: Map<ServerName, MemberStatus>;
  /** Nonces granted before, the newest {@link NONCES_MAX}: a claim that arrives late must not take the lease back. */
  readonly nonces: Set<string>;
  pause?: PauseRecord;
  /** Absent until the first suspension. */
  shortcut?: ShortcutState;
  /** Absent until the first mark. */
  retention?: RetentionState;
  /** Absent until the first erasure. */
  erasures?: ErasureState;
}

export interface ErasureState {
  /** The Merkle root of each erasure, in order. */
  readonly roots: Digest[];
  readonly slots: Slot[];
  last: DecidedErasure;
}

export interface ShortcutState {
  /** The regulator's lease and the number of the last claim that was recorded. */
  readonly lease: Epoch;
  readonly number: number;
  /** The slot that ended the last suspension. */
  readonly resumedAt: Slot;
  /** Of the pending batches of the epochs after this one, only these have been released. */
  readonly suspension?: { readonly after: Epoch; readonly released: readonly Digest[] };
}

export interface RetentionState {
  /** The number of outcomes recorded since the first mark. */
  outcomes: number;
  /** Oldest first, each with the value of `outcomes` at the end of its slot. */
  marks: (Mark & { readonly outcomes: number })[];
  horizon?: Horizon;
}

export const NONCES_MAX = 1024;

/** What the commands of one slot decided. */
export interface Applied {
  readonly decisions: Decision[];
  readonly versions: VersionRow[];
  readonly dead: DeadChangeRow[];
}

export function createMetadataState(hasher: Hasher, space: TableSpace = memorySpace()): MetadataState {
  return {
    hasher,
    clusters: Array.from({ length: OBJECT_CLUSTERS }, () => ({
      opened: NEVER_OPENED,
      settled: NEVER_OPENED,
      head: ZERO_DIGEST,
    })),
    openEpochs: new Map(),
    survivors: new Map(),
    heads: new HeadTable(space),
    outcomes: new OutcomeTable(space),
    newestAdmission: 0,
    leases: new Map(),
    standings: new Map(),
    nonces: new Set(),
  };
}

/** Undefined for a number that is no object cluster. */
export const clusterRecord = (state: MetadataState, cluster: ObjectClusterNumber): ClusterRecord | undefined =>
  state.clusters[cluster];

export function isInvalid(state: MetadataState, digest: Digest): boolean {
  for (const open of state.openEpochs.values()) if (open.invalid.has(digest)) return true;
  return false;
}

/**
 * True when every epoch the change names still counts: it is the cluster's last settled one, or every later settlement
 * listed the change (I7).
 */
export function isInSettledEpochs(state: MetadataState, change: MasterChange): boolean {
  if (state.survivors.has(change.digest)) return true;
  return change.links.every(
    ({ cluster, epoch }) => epoch > 0 && clusterRecord(state, cluster)?.settled.epoch === epoch,
  );
}

/**
 * True if the batch is verified already, or can never be because one of its requests has another outcome. A read that was
 * decided before batches left no trace at the members, so they may accept it again; that must not stop the other entries.
 */
export function isDecided({ outcomes }: MetadataState, { digest, manifest, logged }: MasterChange): boolean {
  return manifest.some(({ requestId, writes }) => {
    if (!outcomes.has(requestId)) return false;
    if (writes.length > 0 || !("summary" in logged)) return true;
    const outcome = outcomes.get(requestId);
    return outcome?.kind !== "verified" || outcome.change.digest === digest;
  });
}

/**
 * For the primary: the batch's requests that had their outcome long ago. A member that joined from a snapshot does not know
 * their IDs, so together with t faulty ones it could make a quorum for a second change.
 */
export const repeatedIn = ({ outcomes }: MetadataState, { manifest }: MasterChange): RequestId[] =>
  manifest.flatMap(({ requestId, writes }) => {
    const outcome = outcomes.getOld(requestId);
    return outcome && (writes.length > 0 || outcome.kind === "closed") ? [requestId] : [];
  });
