/**
 * The thread that gathers a joined replica's history. One run either replays the stream up to the snapshot's slot, or, once
 * that is done, appends the replica's later records and applies them. It may be terminated at any time.
 */
import { cpus } from "node:os";
import { join } from "node:path";
import { parentPort, workerData } from "node:worker_threads";
import type { ContractJson } from "@redoubt/application/internal";
import {
  createStateReplica,
  DEFAULT_MEMORY,
  gathererSettings,
  type MissingHistory,
  type SendEffect,
  type StateReplicaConfiguration,
  type StateReplicaEffect,
  type StateReplicaInput,
} from "@redoubt/protocol";
import type { Component, ServerName, ToStateReplica } from "@redoubt/shared";
import { pino } from "pino";
import { ConfidentialTexts } from "../../acceptance-test-server/confidential-texts.ts";
import { type JournalExtent, openJournal } from "../../adapters/journal/index.ts";
import { DiskStore, isShortage } from "../../adapters/store/disk-store.ts";
import { STORE_FOLDER } from "../../adapters/store/store-folder.ts";
import { createApplicationPort } from "../../applications/application-port.ts";
import { replicaShares } from "../../runtime/configuration/memory-budgets.ts";
import { Driver } from "../../runtime/driver.ts";
import { createHasher } from "../../runtime/hasher.ts";
import { recordCodec } from "../../runtime/record-codec.ts";
import { SpareCpu } from "../../runtime/spare-cpu.ts";
import { decodeMessage } from "../../runtime/wire.ts";
import type { JournalRetention } from "../../server-base/component.ts";
import { ReplicaHistory } from "../horizon/replica-history.ts";
import { replicaCheckpoints } from "../replica-checkpoints.ts";
import { appendLater, CorruptRecordError, readNote, writeNote } from "./gathered-journal.ts";

const PROGRESS_MS = 500;

export interface GatherOrder {
  readonly folder: string;
  readonly missing: MissingHistory;
  /** The replica's journal, as far as it is durable. */
  readonly extent: JournalExtent;
  readonly configuration: Pick<
    StateReplicaConfiguration,
    "self" | "masters" | "trafficRegulator" | "transferBytesPerSecond"
  >;
  readonly retention: JournalRetention;
  readonly memoryBytes: number;
  /** What the index of confidential values is built for, and its digest. */
  readonly confidential: { readonly contract: ContractJson; readonly digest: string; readonly memoryBytes: number };
}

export type ToGatherer =
  | { readonly kind: "frame"; readonly component: Component; readonly server: ServerName; readonly frame: Uint8Array }
  | { readonly kind: "masters"; readonly masters: readonly ServerName[] };

export type GatherResult =
  /** `appended`: the number of the replica's records that this run took over, if it got that far. */
  | { readonly kind: "ended"; readonly appended?: number }
  /** `isSound`: the cause lies outside of what has been gathered. */
  | { readonly kind: "failed"; readonly reason: string; readonly isSound: boolean };

export type FromGatherer = SendEffect | { readonly kind: "progress"; readonly bytes: number } | GatherResult;

const report = (message: FromGatherer): void => parentPort?.postMessage(message);

function fail(error: unknown): never {
  const isSound = isShortage(error) || error instanceof CorruptRecordError;
  report({ kind: "failed", reason: error instanceof Error ? error.message : String(error), isSound });
  // In a thread, this ends only the thread.
  process.exit(1);
}

async function open(order: GatherOrder, send: (effect: SendEffect) => void) {
  const { folder, missing } = order;
  const shares = replicaShares(order.memoryBytes);
  const { contract, digest } = order.confidential;
  const hasher = createHasher();
  const log = pino({ level: "silent" });
  const onShortage = (error: Error | undefined): void => error && fail(error);
  const journal = await openJournal({ directory: folder, ...order.retention, onShortage, onFailure: fail });
  const store = await DiskStore.open({
    directory: join(folder, STORE_FOLDER),
    memory: shares.store,
    onUnwritable: (reason) => fail(new Error(reason)),
  });
  const memory = { ...DEFAULT_MEMORY, ...shares.caches };
  const core = createStateReplica(
    { hasher, rows: store, application: createApplicationPort({ contract, hash: digest }, hasher) },
    { ...order.configuration, ...gathererSettings(missing), memory },
  );
  const confidential = new ConfidentialTexts(contract, { rows: store, memoryBytes: order.confidential.memoryBytes });
  const history = new ReplicaHistory({
    journal,
    hasher,
    log,
    input: (input) => driver.input(input),
    storeBacklog: () => driver.storeBacklog,
  });
  const state = { isBehind: false };
  const driver: Driver<StateReplicaInput, StateReplicaEffect> = new Driver<StateReplicaInput, StateReplicaEffect>({
    core,
    journal,
    codec: recordCodec,
    base: await history.open(),
    send,
    perform(effect) {
      if (effect.kind === "snapshotLoaded") confidential.loaded(effect.versions);
      else if (effect.kind === "listKeys" || effect.kind === "erasureJob")
        throw new Error("a gatherer only copies history");
      else if (effect.kind !== "test" && effect.kind !== "derive" && effect.kind !== "sweep") history.perform(effect);
    },
    isInternal: ({ kind }) => kind === "snapshotLoaded",
    onPressure(isHigh) {
      state.isBehind = isHigh;
    },
    onStepped: () => history.stepped(core),
    checkpoints: { ...replicaCheckpoints(digest, confidential, log), store },
  });
  await driver.start();
  const reportProgress = (): void => {
    const { historyBytes = 0, snapshotBytes = 0, snapshotFetchedBytes = 0 } = history.counters(core);
    report({ kind: "progress", bytes: historyBytes + Math.max(snapshotBytes, snapshotFetchedBytes) });
  };
  reportProgress();
  const close = async (): Promise<void> => {
    await driver.stop();
    await history.close();
    await store.close();
    await journal.close();
  };
  return { core, driver, journal, state, reportProgress, close };
}

/**
 * Only these rests make the fetch give way, because a low priority guarantees it no CPU time at all. A rest blocks the
 * thread, so that the core does not take it for a peer's silence. Waiting for a peer is no work, and earns no rest.
 */
const blockingRests = (): SpareCpu =>
  new SpareCpu(undefined, {
    cpus,
    now: () => performance.eventLoopUtilization().active,
    pause: async (ms) => Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, ms),
  });

async function gather(order: GatherOrder): Promise<void> {
  const { core, driver, journal, state, reportProgress, close } = await open(order, report);
  const spare = blockingRests();
  parentPort?.on("message", (input: ToGatherer) => {
    if (input.kind === "masters") driver.input(input);
    // The core asks again for what is dropped here.
    if (input.kind !== "frame" || state.isBehind) return;
    void spare.rest();
    const { component, server, frame } = input;
    const decoded = decodeMessage(frame, component, "state-replica");
    if (decoded.ok)
      driver.input({ kind: "message", from: { component, server }, message: decoded.message as ToStateReplica });
  });
  while (core.appliedThrough < order.missing.through) {
    await new Promise((resolve) => setTimeout(resolve, PROGRESS_MS));
    reportProgress();
  }
  await close();
  writeNote(order.folder, order.missing, journal.records);
}

async function run(order: GatherOrder): Promise<GatherResult> {
  if (readNote(order.folder)?.records === undefined) {
    await gather(order);
    return { kind: "ended" };
  }
  const appended = await appendLater(order.folder, order.missing, order.extent);
  await (await open(order, () => undefined)).close();
  return { kind: "ended", appended };
}

process.on("uncaughtException", fail);
run(workerData as GatherOrder).then(report, fail);
