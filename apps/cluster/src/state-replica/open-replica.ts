/**
 * Connects a replica's core to its journal, its store and, in the optimized profile, the acceptance test worker. `scrub/`
 * rereads the journal in the background to find corruption.
 */
import { randomBytes } from "node:crypto";
import type { PartedLeak } from "@redoubt/application/internal";
import {
  type AcceptanceTestEffect,
  type AcceptanceTestedInput,
  createStateReplica,
  DEFAULT_MEMORY,
  type DerivedInput,
  type DeriveEffect,
  type SendEffect,
  type StateReplica,
  type StateReplicaEffect,
  type StateReplicaInput,
} from "@redoubt/protocol";
import type { RefusalReportMessage } from "@redoubt/shared";
import {
  type AcceptanceTesting,
  confidentialDigests,
  createAcceptanceTesting,
} from "../acceptance-test-server/acceptance-testing.ts";
import type { Journal } from "../adapters/journal/index.ts";
import type { DiskStore } from "../adapters/store/disk-store.ts";
import { storeBytes } from "../adapters/store/store-folder.ts";
import { applicationPorts } from "../applications/application-port.ts";
import { memoryBudgetOf, replicaShares } from "../runtime/configuration/memory-budgets.ts";
import { Driver } from "../runtime/driver.ts";
import { recordCodec } from "../runtime/record-codec.ts";
import type { HealthPart } from "../runtime/server-process.ts";
import { type ComponentBasis, firstRegulator, journalCounters, openServerJournal } from "../server-base/component.ts";
import { reportReplay } from "../server-base/replay-progress.ts";
import { LimitWarnings } from "../server-base/limit-warnings.ts";
import { openServerStore } from "../server-base/server-store.ts";
import { ErasureRunner } from "./erasure/erasure-runner.ts";
import { ReplicaHistory } from "./horizon/replica-history.ts";
import { SuppliedSnapshots } from "./horizon/supplied-snapshots.ts";
import { IndexUpkeep } from "./index-upkeep.ts";
import { replicaCheckpoints } from "./replica-checkpoints.ts";
import { readRetention, readScrubSettings } from "./replica-settings.ts";
import { ScrubReader } from "./scrub/scrub-reader.ts";
import { StoreUpkeep } from "./store-upkeep.ts";
import { watchTransfer } from "./transfer-log.ts";

/** The scrub and state transfer counters for health reports. */
function scrubCounters({ scrub, transfer }: StateReplica): Record<string, number> {
  return {
    scrubPasses: scrub.passes,
    scrubLastPassMs: Math.round(scrub.lastPassMs),
    scrubLastPassBytes: scrub.lastPassBytes,
    scrubDoneBytes: scrub.doneBytes,
    scrubFound: scrub.found,
    scrubRepaired: scrub.repaired,
    transferChanges: transfer.changes,
    transferBytes: transfer.bytes,
    ...(transfer.join && {
      joinBytes: transfer.join.bytes,
      joinFetchedBytes: transfer.join.fetchedBytes,
      joinLoadedBytes: transfer.join.loadedBytes,
    }),
    ...(transfer.gatheredInMs === undefined ? {} : { transferMs: Math.round(transfer.gatheredInMs) }),
  };
}

/** Reports the object and field, never the value. */
const leakReport = (
  { executionServer, requestId, attempt }: AcceptanceTestEffect,
  { object, field, replies }: PartedLeak,
): RefusalReportMessage => ({
  kind: "refusalReport",
  executionServer,
  requestId,
  attempt,
  reason: "leak-in-parts",
  detail: `field ${field} of ${object}, with the last of up to ${replies} replies`,
  act: "leak-in-parts",
});

const deriving =
  (testing: AcceptanceTesting, limits: LimitWarnings, done: (input: DerivedInput) => void) =>
  (effect: DeriveEffect): void =>
    testing.derive(effect, (input) => {
      const { outcome } = input;
      if (outcome.kind === "reply")
        limits.check(effect.read.operation, { input: "", reply: outcome.text, writes: [] }, effect.objectsRead);
      done(input);
    });

async function openCore(
  { server, settings, applications, hasher }: ComponentBasis,
  journal: Journal,
  onTested: (input: AcceptanceTestedInput) => void,
) {
  const shares = replicaShares(memoryBudgetOf(server.environment.settings, "replicaMemoryMiB"));
  const store = await openServerStore(server, journal, shares.store);
  const testing = createAcceptanceTesting(
    applications,
    onTested,
    (tested, leak) => server.send(core.regulator, leakReport(tested, leak)),
    { rows: store, memoryBytes: memoryBudgetOf(server.environment.settings, "leakCheckMemoryMiB") },
  );
  const supplied = new SuppliedSnapshots(store, hasher);
  const core: StateReplica = createStateReplica(
    {
      hasher,
      rows: store,
      findSecrets: testing.findSecrets,
      openView: (slot, prefix) => supplied.open(slot, prefix),
      ...applicationPorts(applications, hasher),
    },
    {
      self: server.environment.server,
      masters: settings.masters,
      trafficRegulator: firstRegulator(settings),
      hostsAcceptanceTests: settings.profile === "optimized",
      journalIdentity: randomBytes(16).toString("hex"),
      memory: { ...DEFAULT_MEMORY, ...shares.caches },
      keepsEverything: true,
      ...readScrubSettings(server.environment.settings),
    },
  );
  return { core, store, supplied, testing };
}

export interface OpenReplica {
  readonly core: StateReplica;
  readonly journal: Journal;
  readonly driver: Driver<StateReplicaInput, StateReplicaEffect>;
  readonly store: DiskStore;
  readonly indexes: Pick<IndexUpkeep, "received">;
  /** Its test threads are still loading the application. */
  readonly isStarting: () => boolean;
  readonly health: () => HealthPart;
  /** Also called when the process stops. */
  readonly close: () => Promise<void>;
}

interface Reporting {
  readonly testing: AcceptanceTesting;
  readonly supplied: SuppliedSnapshots;
  readonly upkeep: StoreUpkeep;
  readonly indexes: IndexUpkeep;
  readonly history: ReplicaHistory;
  readonly erasure: ErasureRunner;
  readonly limits: LimitWarnings;
}

function healthOf(
  { core, journal, store, driver }: Pick<OpenReplica, "core" | "journal" | "store" | "driver">,
  { testing, supplied, upkeep, indexes, history, erasure, limits }: Reporting,
): () => HealthPart {
  // A replica that has restarted does its share once it has a new epoch and its test threads, and has caught up.
  let hasRejoined = false;
  const isRejoining = (): boolean => {
    hasRejoined ||= !core.awaitsEpoch && !testing.isStarting() && core.transfer.queuedSlots === 0;
    return !hasRejoined;
  };
  return (): HealthPart => ({
    ready: true,
    role: core.transfer.state === "member" ? "member" : "learner",
    applications: indexes.reported(testing.versions()),
    counters: {
      steps: driver.steps,
      appliedThrough: core.appliedThrough,
      lastDeletionSlot: core.lastDeletionSlot,
      isRejoining: Number(isRejoining()),
      tests: testing.started(),
      objects: core.memory.objects,
      storeBytes: storeBytes(store.directory),
      suppliedObjects: supplied.writtenObjects,
      erasedThrough: upkeep.erasedThrough,
      ...indexes.counters(core),
      ...erasure.counters(core),
      ...journalCounters(journal),
      ...scrubCounters(core),
      ...history.counters(core),
    },
    processes: [],
    limitWarnings: limits.take(),
    policyReports: testing.takePolicyReports(),
  });
}

/** Runs the steps once and in order, and then lets go of what they refer to. */
function closing(steps: (() => unknown)[]): () => Promise<void> {
  let closed: Promise<void> | undefined;
  const close = async (): Promise<void> => {
    for (const step of steps.splice(0)) await step();
  };
  return () => {
    closed ??= close();
    return closed;
  };
}

/** Resolves once the journal in this folder is replayed. The caller starts the driver. */
export async function openReplica(
  basis: ComponentBasis,
  folder: string,
  send: (effect: SendEffect) => void,
): Promise<OpenReplica> {
  const { server, applications, hasher } = basis;
  const { log } = server;
  const journal = await openServerJournal(server, readRetention(server.environment.settings), folder);
  const { core, store, supplied, testing } = await openCore(basis, journal, (input) => driver.input(input));
  const upkeep = new StoreUpkeep(store, core, log);
  const indexes = new IndexUpkeep({ server, applications, core, store, driver: () => driver });
  const limits = new LimitWarnings(({ limit, detail }) => log.warn({ limit, detail }, "close to a limit"));
  const derive = deriving(testing, limits, (input) => driver.input(input));
  const history = new ReplicaHistory({
    journal,
    hasher,
    log,
    supplied,
    input: (input) => driver.input(input),
    storeBacklog: () => driver.storeBacklog,
  });
  const erasure = new ErasureRunner({
    journal,
    log,
    history,
    upkeep,
    ended: (token, result) => driver.input({ kind: "erasureEnded", token, result }),
  });
  const driver: Driver<StateReplicaInput, StateReplicaEffect> = new Driver<StateReplicaInput, StateReplicaEffect>({
    core,
    journal,
    codec: recordCodec,
    base: await history.open(),
    send,
    onPressure: (isHigh) => server.holdBack(isHigh),
    onReplayed: reportReplay(server),
    perform: (effect) => {
      if (effect.kind === "test") testing.test(effect);
      else if (effect.kind === "derive") derive(effect);
      else if (effect.kind === "listKeys") void indexes.list(effect);
      else if (effect.kind === "erasureJob") erasure.start(effect);
      else if (effect.kind === "sweep") scrubReader.order(effect);
      else if (effect.kind === "snapshotLoaded") testing.confidential.loaded(effect.versions);
      else history.perform(effect);
      if (effect.kind === "dropHistory" && !effect.base.horizon.isJoin) upkeep.horizonMoved(effect.base.horizon.slot);
      if (effect.kind === "sweep" && effect.order.kind === "begin") void upkeep.check(effect.order.plan);
    },
    onStepped() {
      history.stepped(core);
      erasure.stepped(core);
    },
    isInternal: ({ kind }) => kind === "test" || kind === "derive" || kind === "snapshotLoaded" || kind === "listKeys",
    checkpoints: {
      ...replicaCheckpoints(confidentialDigests(applications.all).current, testing.confidential, log),
      store,
      erasures: () => upkeep.erasures,
      onErased: (erasures) => upkeep.erase(erasures),
    },
  });
  const scrubReader = new ScrubReader(journal, (sweep, news) => {
    if (news.kind === "failed") log.warn({ reason: news.reason }, "the journal scrub did not finish");
    driver.input({ kind: "swept", sweep, news });
  });
  const close = closing([
    watchTransfer(core, log),
    () => indexes.close(),
    () => driver.stop(),
    // Effects that wait for the disk are performed now, and not on closed files.
    () => journal.shortage ?? journal.sync(),
    // These threads write no files, so nothing waits for their exit.
    () => void Promise.all([scrubReader.close(), testing.close()]),
    () => erasure.close(),
    () => history.close(),
    () => store.close(),
    () => journal.close(),
  ]);
  server.onStop(close);
  await driver.load();
  await indexes.build(reportReplay(server));
  const health = healthOf(
    { core, journal, store, driver },
    { testing, supplied, upkeep, indexes, history, erasure, limits },
  );
  return { core, journal, store, driver, indexes, isStarting: testing.isStarting, health, close };
}
