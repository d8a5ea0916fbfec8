/**
 * The state of each object cluster: its decided epochs, this replica's promise, and its chain of journalled batches. An
 * epoch's batches form the chain of its domain's lowest cluster. The chain is the verified head followed by the pending
 * batches in order of acceptance. Its last digest is the *tip*, which the next batch must name. The batches themselves are
 * in `store.ts`.
 */
import { type Digest, type Epoch, type ObjectClusterNumber, type ServerName, ZERO_DIGEST } from "@redoubt/shared";

/** An epoch as `epochOpened` described it. Epoch 0 without members is "never opened". */
export interface EpochDescription {
  readonly epoch: Epoch;
  readonly holder: ServerName;
  readonly members: readonly ServerName[];
  readonly faultsTolerated: number;
  /** The members wanted for the epoch, if they differ from the actual ones. */
  readonly wanted?: readonly ServerName[];
}

const NEVER_OPENED: EpochDescription = { epoch: 0, holder: "", members: [], faultsTolerated: 0 };

export interface ClusterState {
  readonly cluster: ObjectClusterNumber;
  /** The newest epoch decided; changes of older epochs are refused from then on. */
  opened: EpochDescription;
  /** The newest epoch whose settlement was applied. Changes are accepted only in this one. */
  installed: EpochDescription;
  /** Nothing of an epoch below this is accepted any more. */
  promised: Epoch;
  /** Read-only requests of this epoch or an older one are not confirmed (the process restarted within it). */
  readBarrier: Epoch;
  /** The newest epoch whose survivors are known to be verified. */
  clearOfSurvivors: Epoch;
  verifiedHead: Digest;
  undecided: Digest[];
  /** Serial of the last change accepted or skipped in the installed epoch. */
  lastSerial: number;
}

export const tipOf = (state: ClusterState): Digest => state.undecided.at(-1) ?? state.verifiedHead;

/** True when changes of the installed epoch may be accepted: no newer epoch is opened or promised. */
export const isOpenForChanges = (state: ClusterState): boolean =>
  state.installed.epoch > 0 && state.installed.epoch >= state.opened.epoch && state.installed.epoch >= state.promised;

/** What a replica keeps of one object cluster, for explorer and checkers. */
export interface ReplicaClusterView {
  readonly openedEpoch: Epoch;
  readonly installedEpoch: Epoch;
  readonly holder: ServerName;
  readonly verifiedHead: Digest;
  readonly tip: Digest;
  readonly lastSerial: number;
}

export const viewOfCluster = (state: ClusterState): ReplicaClusterView => ({
  openedEpoch: state.opened.epoch,
  installedEpoch: state.installed.epoch,
  holder: state.installed.holder,
  verifiedHead: state.verifiedHead,
  tip: tipOf(state),
  lastSerial: state.lastSerial,
});

export class ClusterTable {
  readonly #states = new Map<ObjectClusterNumber, ClusterState>();
  readonly #self: ServerName;
  readonly keepsEverything: boolean;

  /** `keepsEverything`: this replica keeps the state of all clusters, member or not, so that it can become one. */
  constructor(self: ServerName, keepsEverything = false) {
    this.#self = self;
    this.keepsEverything = keepsEverything;
  }

  get(cluster: ObjectClusterNumber): ClusterState {
    let state = this.#states.get(cluster);
    if (!state) {
      state = {
        cluster,
        opened: NEVER_OPENED,
        installed: NEVER_OPENED,
        promised: 0,
        readBarrier: 0,
        clearOfSurvivors: 0,
        verifiedHead: ZERO_DIGEST,
        undecided: [],
        lastSerial: 0,
      };
      this.#states.set(cluster, state);
    }
    return state;
  }

  all(): Iterable<ClusterState> {
    return this.#states.values();
  }

  /** The verified head of every chain that has one, in ascending order of the clusters. */
  heads(): [ObjectClusterNumber, Digest][] {
    return [...this.#states.values()]
      .filter(({ cluster, verifiedHead }) => verifiedHead !== ZERO_DIGEST && this.isMine(cluster))
      .sort((one, other) => one.cluster - other.cluster)
      .map(({ cluster, verifiedHead }) => [cluster, verifiedHead]);
  }

  /** True when this replica is a member of some cluster's installed epoch. */
  isMember(): boolean {
    let seen: EpochDescription | undefined;
    for (const { installed } of this.#states.values()) {
      if (installed !== seen && installed.members.includes(this.#self)) return true;
      seen = installed;
    }
    return false;
  }

  /** True if some cluster's newest epoch wants this replica as a member and does not have it yet. */
  isWanted(): boolean {
    let seen: EpochDescription | undefined;
    for (const { opened } of this.#states.values()) {
      if (opened === seen) continue;
      seen = opened;
      if (opened.wanted?.includes(this.#self) && !opened.members.includes(this.#self)) return true;
    }
    return false;
  }

  /** True if this replica keeps the cluster: it is a member of the newest or installed epoch, or keeps everything. */
  isMine(cluster: ObjectClusterNumber): boolean {
    if (this.keepsEverything) return true;
    const state = this.#states.get(cluster);
    return (
      state !== undefined && (state.opened.members.includes(this.#self) || state.installed.members.includes(this.#self))
    );
  }

  /** The clusters that it keeps; undefined means all. */
  kept(): ObjectClusterNumber[] | undefined {
    return this.keepsEverything ? undefined : [...this.#states.keys()].filter((cluster) => this.isMine(cluster));
  }

  /**
   * A restart forgets what was judged in the installed epochs. Read-only requests are therefore not confirmed in them,
   * and their holders' changes are held until the next epoch.
   */
  restarted(): void {
    for (const state of this.#states.values()) {
      state.readBarrier = state.installed.epoch;
      state.lastSerial = 0;
    }
  }

  /** True until every cluster has installed a newer epoch than it had at the restart. */
  awaitsEpoch(): boolean {
    return [...this.#states.values()].some(
      ({ readBarrier, installed }) => readBarrier > 0 && installed.epoch <= readBarrier,
    );
  }

  /** True while some cluster is still in the epoch it had at the restart. */
  hasReadBarrier(): boolean {
    for (const state of this.#states.values()) {
      if (state.readBarrier > 0 && state.opened.epoch <= state.readBarrier) return true;
    }
    return false;
  }
}
