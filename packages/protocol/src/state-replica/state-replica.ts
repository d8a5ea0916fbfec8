/**
 * The state replica's core: routes each input to its handler. A replica validates and stores execution servers'
 * changes, reports them to the regulator and the masters, runs acceptance tests (optimized profile) and applies the
 * masters' decisions. It trusts the masters, the regulator and the manager. It never trusts an execution server, and
 * trusts another replica only for data that matches a digest. See docs/internals/protocol.md §3–§5.
 */
import type { ServerName, Slot } from "@redoubt/shared";
import type { ApplicationPort } from "../application-port.ts";
import { Applications } from "../applications.ts";
import { type CheckpointedCore, put, type RecordNumber } from "../core.ts";
import { RecentKeys } from "../recent.ts";
import { Budgets } from "./admission/budgets.ts";
import { Gaps } from "./admission/gaps.ts";
import { HeldChanges, holdKeyOf } from "./admission/held-changes.ts";
import { wake } from "./admission/intake.ts";
import { countUnknownKeys, RefusalReports } from "./admission/refusals.ts";
import { TicketKeys } from "./admission/ticket-keys.ts";
import { changeTested } from "./answers/acceptance-tests.ts";
import { Evidence, RivalChanges } from "./answers/evidence.ts";
import { Reports } from "./answers/reports.ts";
import { ShadowTests } from "./answers/shadow.ts";
import type { Replica, Step } from "./context.ts";
import { follow, retryFetch, StreamState } from "./decisions/stream.ts";
import { Erasures } from "./erasure/erasures.ts";
import { HorizonKeeper } from "./horizon/horizon.ts";
import { SnapshotFiles } from "./horizon/snapshot-files.ts";
import { hasIndexesOf, takeIndexInput, wantIndexes } from "./indexes/inputs.ts";
import type { LocalIndexesView } from "./indexes/local-indexes.ts";
import { type MissingHistory, missingHistory } from "./joining/history.ts";
import { Joiner } from "./joining/joiner.ts";
import { Supplier } from "./joining/supplier.ts";
import { receive } from "./messages.ts";
import { AccessLogs } from "./reads/accesses.ts";
import { DerivedReads } from "./reads/derived-reads.ts";
import { retryFetches, WaitingFetches } from "./reads/fetches.ts";
import { takeCheckpoint } from "./recovery/checkpoint.ts";
import { Replaying } from "./recovery/replay.ts";
import { nameJournal, Transfer, type TransferView } from "./recovery/state-transfer.ts";
import { DamageReports } from "./scrub/damage-reports.ts";
import { IndexAudits } from "./scrub/index-audits.ts";
import { Scrub, type ScrubView } from "./scrub/scrub.ts";
import type { AbortedChange } from "./storage/aborted-changes.ts";
import { ClusterTable, type ReplicaClusterView, viewOfCluster } from "./storage/clusters.ts";
import { ReadConfirmations } from "./storage/confirmations.ts";
import type { ObjectVersion } from "./storage/object-store.ts";
import { RecordReads } from "./storage/record-reads.ts";
import { ReplicaStore } from "./storage/store.ts";
import type { ObsoleteRows } from "./storage/verified-state.ts";
import { versionsInMemory } from "./storage/versions.ts";
import type {
  StateReplicaConfiguration,
  StateReplicaDependencies,
  StateReplicaEffect,
  StateReplicaInput,
} from "./types.ts";

const REFUSED_CHANGES_MAX = 8_192;

export interface ReplicaMemoryUse {
  /** Objects with a verified version. */
  readonly objects: number;
  /** Number of tasks waiting for records to be read. */
  readonly waitingReads: number;
}

export interface StateReplica extends CheckpointedCore<StateReplicaInput, StateReplicaEffect> {
  readonly appliedThrough: Slot;
  /** It has applied no deletion and no repair after this slot. */
  readonly lastDeletionSlot: Slot;
  readonly undecidedCount: number;
  /** Who holds the regulators' lease, as far as is known here. */
  readonly regulator: ServerName;
  readonly heldCount: number;
  /** Its journal's identity; empty before the start. */
  readonly identity: string;
  readonly transfer: TransferView;
  readonly scrub: ScrubView;
  readonly erasures: Readonly<Pick<Erasures, "done">>;
  /** Undefined if it holds all history. */
  readonly missingHistory: MissingHistory | undefined;
  /** History waits for the admission, unless a corrupt snapshot prevents that. */
  readonly mayGather: boolean;
  /** It has restarted, and takes part again from the next epoch on. */
  readonly awaitsEpoch: boolean;
  /** The newest mark after the snapshot, and the first record after it. */
  readonly newestMark: { readonly slot: Slot; readonly through: RecordNumber } | undefined;
  /** For tests: versions in the chain in ascending order as far back as they are in memory, then undecided ones. */
  versionsOf(object: string): readonly ObjectVersion[];
  /** For tests: changes that will never be verified, newest first. */
  readonly endedChanges: readonly AbortedChange[];
  readonly localIndexes: LocalIndexesView;
  /** Whether it can answer the queries of this application version. */
  hasIndexesOf(version: string): boolean;
  /** Sizes, for health reports. */
  readonly memory: ReplicaMemoryUse;
  obsoleteRows(): readonly ObsoleteRows[];
  cluster(cluster: number): ReplicaClusterView;
}

export function createStateReplica(
  dependencies: StateReplicaDependencies,
  configuration: StateReplicaConfiguration,
): StateReplica {
  const replica = compose(dependencies, configuration);
  const replaying = new Replaying();
  let started = false;
  return {
    step(input) {
      const step: Step = { now: input.now, wall: input.wall, effects: [] };
      if (input.kind === "readyVersions" || input.kind === "keysListed") {
        if (!started) replaying.finishSnapshot(replica);
        takeIndexInput(replica, step, input);
        if (started) runTimers(replica, step);
      } else if (started) {
        takeInput(replica, step, input);
        runTimers(replica, step);
      } else if (input.kind === "start") {
        started = true;
        for (const record of input.durable) replaying.take(replica, record);
        replaying.ended(replica, step);
        start(replica, step);
      } else replaying.prepare(replica, step, input);
      replica.store.trim();
      return step.effects;
    },
    checkpoint: () => (started || replaying.isResumable ? takeCheckpoint(replica) : undefined),
    obsoleteRows: () => replica.store.objects.verified.obsoleteRows(replica.store.firstRecord),
    get wakeAt() {
      return started ? earliest(replica) : undefined;
    },
    get appliedThrough() {
      return replica.stream.appliedThrough;
    },
    get lastDeletionSlot() {
      return replica.stream.lastDeletionSlot;
    },
    get undecidedCount() {
      return replica.store.undecidedCount;
    },
    get regulator() {
      return replica.regulator.server;
    },
    get heldCount() {
      return replica.held.size;
    },
    get identity() {
      return replica.journal.identity;
    },
    get transfer() {
      return replica.transfer.view(replica.store.clusters, replica.stream.slots.size);
    },
    get scrub() {
      return replica.scrub.view(replica);
    },
    erasures: replica.erasures,
    get missingHistory() {
      return missingHistory(replica);
    },
    get mayGather() {
      return replica.store.clusters.isMember() || replica.horizon.isDamaged;
    },
    get awaitsEpoch() {
      return replica.store.clusters.awaitsEpoch();
    },
    get newestMark() {
      const [slot, mark] = [...replica.horizon.marks].at(-1) ?? [];
      return slot === undefined || !mark ? undefined : { slot, through: mark.through };
    },
    versionsOf: (object) => versionsInMemory(replica.store, object),
    get endedChanges() {
      return replica.store.ended.newestFirst();
    },
    get localIndexes() {
      return replica.store.indexes.view;
    },
    hasIndexesOf: (version) => hasIndexesOf(replica, version),
    get memory() {
      const { store, reads } = replica;
      return {
        objects: store.objects.verified.size,
        waitingReads: reads.waitingCount,
      };
    },
    cluster: (cluster) => viewOfCluster(replica.store.clusters.get(cluster)),
  };
}

function compose(dependencies: StateReplicaDependencies, configuration: StateReplicaConfiguration): Replica {
  const { hasher } = dependencies;
  const applications = new Applications(dependencies.application, dependencies.otherVersions);
  const keys = new TicketKeys();
  const { self } = configuration;
  const clusters = new ClusterTable(self, configuration.keepsEverything);
  return {
    hasher,
    applications,
    configuration,
    masters: configuration.masters,
    examiner: { hasher, applications, self, keyOf: (epoch) => keys.of(epoch) },
    store: new ReplicaStore(hasher, applications, clusters, dependencies.rows, configuration.memory),
    reads: new RecordReads(),
    journal: { next: 0, identity: "", abandoned: [] },
    transfer: new Transfer(configuration.transferBytesPerSecond),
    scrub: new Scrub(),
    audits: new IndexAudits(),
    horizon: new HorizonKeeper(),
    erasures: new Erasures(),
    files: new SnapshotFiles(),
    joiner: new Joiner(),
    supplier: new Supplier(),
    openView: dependencies.openView,
    findSecrets: dependencies.findSecrets,
    damage: new DamageReports(),
    held: new HeldChanges(),
    gaps: new Gaps(),
    accesses: new AccessLogs(),
    evidence: new Evidence(),
    rivals: new RivalChanges(),
    reports: new Reports(),
    refusals: new RefusalReports(),
    budgets: new Budgets(),
    fetches: new WaitingFetches(),
    derivedReads: new DerivedReads(),
    shadows: new ShadowTests(),
    stream: new StreamState(),
    promises: [],
    confirmations: new ReadConfirmations(),
    descriptions: { open: 0 },
    testing: new Map(),
    refused: new RecentKeys(REFUSED_CHANGES_MAX),
    keys,
    regulator: {
      server: configuration.trafficRegulator,
      epoch: 0,
      decided: { server: configuration.trafficRegulator, epoch: 0 },
    },
  };
}

function start(replica: Replica, step: Step): void {
  replica.store.clusters.restarted();
  for (const batch of replica.store.undecided()) replica.reports.watch(batch, step.now);
  replica.stream.restarted = replica.journal.next > 0;
  if (replica.stream.restarted) replica.gaps.restartedAt = step.now;
  nameJournal(replica, step);
  wantIndexes(replica);
  replica.store.indexes.run(step);
  replica.scrub.start(replica, step);
  const base = replica.store.snapshot?.base;
  if (base) put(step, { kind: "dropHistory", base });
  follow(replica, step);
}

function takeInput(replica: Replica, step: Step, input: StateReplicaInput): void {
  switch (input.kind) {
    case "message":
      receive(replica, step, input.from.server, input.message);
      return;
    case "tested":
      tested(replica, step, input);
      return;
    case "derived":
      replica.derivedReads.derived(replica, step, input.name, input.outcome);
      return;
    case "loaded":
      loaded(replica, step, input.application);
      return;
    case "masters":
      replica.masters = input.masters;
      follow(replica, step);
      return;
    case "recordRead":
      replica.reads.arrived(replica, step, input);
      return;
    case "recordRepaired":
      replica.scrub.repaired(replica, step, input.number, input.ok);
      return;
    case "snapshotDone":
      replica.files.done(step, input.token, input.bytes);
      return;
    case "snapshotBuilt":
      replica.horizon.built(replica, step, input.result);
      return;
    case "viewWritten":
      replica.supplier.written(replica, step, input.slot, input.snapshot);
      return;
    case "erasureEnded":
      replica.erasures.ended(replica, step, input.token, input.result);
      return;
    case "swept":
      replica.scrub.heard(replica, step, input.sweep, input.news);
  }
}

/** Retries the changes and fetches that were waiting for this application version. */
function loaded(replica: Replica, step: Step, application: ApplicationPort): void {
  if (!replica.applications.add(application)) return;
  wantIndexes(replica);
  wake(replica, step, [holdKeyOf({ kind: "version", version: application.version })]);
  retryFetches(replica, step);
}

function tested(replica: Replica, step: Step, input: Extract<StateReplicaInput, { kind: "tested" }>): void {
  if (!replica.shadows.tested(replica, step, input.test, input.verdict))
    changeTested(replica, step, input.test, input.verdict);
}

function runTimers(replica: Replica, step: Step): void {
  if (step.now >= replica.stream.followDueAt) follow(replica, step);
  retryFetch(replica, step);
  countUnknownKeys(replica, step, replica.held.expire(step.now));
  replica.gaps.check(replica, step);
  replica.reports.flush(replica, step);
  replica.joiner.run(replica, step);
  replica.supplier.run(replica, step);
  replica.erasures.run(replica, step);
  replica.horizon.run(replica, step);
  replica.scrub.run(replica, step);
  replica.keys.run(replica, step);
  replica.derivedReads.run(replica, step);
  replica.audits.run(replica, step);
  replica.damage.run(replica, step);
  replica.store.indexes.run(step);
}

function earliest(replica: Replica): number {
  const { stream, held, gaps, reports, scrub, horizon, joiner, supplier, damage, keys, derivedReads } = replica;
  return Math.min(
    stream.wakeAt,
    scrub.wakeAt,
    replica.audits.wakeAt,
    horizon.wakeAt,
    replica.erasures.wakeAt,
    joiner.wakeAt,
    supplier.wakeAt,
    damage.wakeAt,
    keys.wakeAt,
    derivedReads.wakeAt,
    held.wakeAt ?? Number.POSITIVE_INFINITY,
    gaps.wakeAt ?? Number.POSITIVE_INFINITY,
    reports.wakeAt ?? Number.POSITIVE_INFINITY,
  );
}
