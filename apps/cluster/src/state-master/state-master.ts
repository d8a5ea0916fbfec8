/**
 * The state master's process. The core and its journal hold the Paxos state and the metadata, and `database/` copies
 * the metadata to the master's own Postgres. The core never waits for Postgres. The journal is truncated behind
 * checkpoints. A master whose journal is corrupt or lost starts a new one, rejoins as a new member, and copies state
 * and rows from its peers (docs/internals/protocol.md §8).
 */

import { existsSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as pause } from "node:timers/promises";
import type { MasterStore } from "@redoubt/database";
import {
  createStateMaster,
  DamagedVotesError,
  LeaseWitness,
  type StateMaster,
  type StateMasterEffect,
  type StateMasterInput,
} from "@redoubt/protocol";
import { FIRST_IDENTITY, SETTING_DEFAULTS, type ToStateMaster } from "@redoubt/shared";
import { type Journal, JournalDamagedError } from "../adapters/journal/index.ts";
import type { ServerEnvironment } from "../env.ts";
import type { CheckpointOptions } from "../runtime/checkpoints/checkpoints.ts";
import { JournalCutter } from "../runtime/checkpoints/journal-cutter.ts";
import { masterShares, memoryBudgetOf } from "../runtime/configuration/memory-budgets.ts";
import { JOURNAL_MARKERS } from "../runtime/data-layout.ts";
import { Driver } from "../runtime/driver.ts";
import { recordCodec } from "../runtime/record-codec.ts";
import type { ServerProcessHandlers } from "../runtime/server-process.ts";
import { reportAdmission } from "../server-base/admission-report.ts";
import {
  type ComponentBasis,
  journalCounters,
  openComponent,
  openServerJournal,
  secureRandom,
} from "../server-base/component.ts";
import { reportReplay } from "../server-base/replay-progress.ts";
import { openServerStore } from "../server-base/server-store.ts";
import { keepMasterDatabase } from "./database/master-database.ts";
import { MasterMetadata } from "./database/master-metadata.ts";
import { answerMasterQuery } from "./database/master-queries.ts";
import { OpeningTimes } from "./database/metadata-explorer.ts";
import { MetadataRetention } from "./database/metadata-retention.ts";
import { RowFetcher, rowsAfter } from "./database/row-fetcher.ts";
import { SlotReads } from "./database/slot-reads.ts";
import { Rebuild } from "./rebuild.ts";
import { CHECKPOINT_OWNER, StateFile } from "./state-file.ts";

/** Records between commits of the store, unless many rows change. */
const CHECKPOINT_RECORDS = 2_000;
const HAND_OVER_MS = 300;

type MasterDriver = Driver<StateMasterInput, StateMasterEffect>;

export async function runStateMaster(environment: ServerEnvironment): Promise<void> {
  const basis = openComponent(environment);
  try {
    await run(basis);
  } catch (error) {
    if (!(error instanceof DamagedVotesError || error instanceof JournalDamagedError)) throw error;
    setAside(basis, error);
  }
}

/** An acceptor with gaps in its journal must not vote, so its agent restarts it with an empty journal, as a learner. */
function setAside({ server }: ComponentBasis, error: Error): void {
  const marker = markerOf(server, "damaged");
  server.log.fatal({ error: error.message }, "the journal is moved aside; this master rejoins as a new member");
  writeFileSync(marker, "");
  process.exit(75);
}

function markerOf({ layout, environment }: ComponentBasis["server"], marker: keyof typeof JOURNAL_MARKERS): string {
  return join(layout.journal(environment.node, environment.server), JOURNAL_MARKERS[marker]);
}

/** The journal's own identity, or the fixed first identity at the cluster's first start. */
function identityOf({ server }: ComponentBasis, journal: Journal): string {
  const isFirst = existsSync(markerOf(server, "firstStart"));
  return isFirst && journal.records === 0 ? FIRST_IDENTITY : journal.identity;
}

async function run(basis: ComponentBasis): Promise<void> {
  const { server, settings, hasher } = basis;
  const self = server.environment.server;
  const { journal, storage, cutter, checkpoints } = await openStorage(basis);
  const core = createStateMaster(
    { hasher, random: secureRandom, storage },
    {
      self,
      masters: settings.masters,
      managers: settings.managers,
      journalIdentity: identityOf(basis, journal),
      hasDatabase: true,
    },
  );
  let { masters } = settings;
  let rebuild: Rebuild | undefined;
  const fetcher = new RowFetcher(
    () => masters.filter((name) => name !== self),
    (peer, after) => server.send(peer, { kind: "fetchRows", after }),
  );
  const database = keepMasterDatabase(basis, () => metadata.databaseChanged());
  const metadata = new MasterMetadata({
    store: database.store,
    log: server.log,
    onFailure: () => database.reportFailure(),
    onApplied: (appliedThrough) => driver.input({ kind: "database", appliedThrough }),
    rowsAfter: () => core.status().rowsAfter,
    mayCopy: () => rebuild?.mayFillDatabase ?? false,
    fetcher,
  });
  const retention = keepRetention(basis, database.store, metadata, core);
  const driver: MasterDriver = new Driver<StateMasterInput, StateMasterEffect>({
    core,
    journal,
    codec: recordCodec,
    send: (effect) => server.deliver(effect),
    onPressure: (isHigh) => server.holdBack(isHigh),
    onReplayed: reportReplay(server),
    onStepped: roleReporter(core, basis),
    perform: (effect) => {
      if (effect.kind === "apply") metadata.apply(effect);
      else if (effect.kind === "cutJournal") cutter.allow(effect.before);
      else if (effect.kind === "identified") rmSync(markerOf(server, "firstStart"), { force: true });
      else if (effect.kind === "lookupSlots") void slotReads.lookUp(effect);
      if (effect.kind === "apply" && effect.decisions.some(({ kind }) => kind === "horizon")) retention.wake();
    },
    checkpoints,
  });
  const slotReads: SlotReads = new SlotReads({
    own: (after, form) => rowsAfter(database.store(), after, form),
    peers: (after) => fetcher.fetch(after),
    input: (found) => driver.input(found),
    send: (peer, rows) => server.send(peer, rows),
  });
  server.onStop(async () => metadata.close());
  server.onStop(() => database.stop());
  server.onStop(() => driver.stop());
  server.log.info({ ...(await driver.start()), ...core.status() }, "journal replayed");
  const queries = { core, rows: storage.rows, metadata, store: database.store, openingTimes: new OpeningTimes() };
  rebuild = new Rebuild(core, metadata, server);
  await server.open({
    onMessage: (from, message) => {
      if (message.kind === "rows") fetcher.received(from.server, message);
      else if (message.kind === "fetchRows") void slotReads.serve(from.server, message.after);
      else if (message.kind === "metadataQuery") {
        const { query } = message;
        void answerMasterQuery(queries, message).then((answer) =>
          server.send(from.server, { kind: "metadata", query, answer }),
        );
      } else driver.input({ kind: "message", from, message: message as ToStateMaster });
    },
    ...livenessHandlers(server, (peer) => driver.input({ kind: "lostContact", server: peer })),
  });
  server.onServersOf("state-master", (placed) => {
    masters = placed;
    driver.input({ kind: "masters", masters });
  });
  server.onStop(() => handOver(core, driver));
  database.start();
  reportAdmission(server, () => core.status().isVoter);
  server.reportHealth(() => ({
    ready: true,
    role: roleOf(core),
    counters: {
      steps: driver.steps,
      ...databaseCounters(metadata, database.store()),
      ...coreCounters(core),
      ...rebuild.counters(),
      ...retention.counters(),
      ...journalCounters(journal),
      firstRecord: journal.statistics.firstRecord,
    },
    processes: database.processes(),
  }));
}

/** Watches the other masters' connections, and the primary regulator's heartbeats on behalf of its standbys. */
function livenessHandlers(
  server: ComponentBasis["server"],
  onMasterGone: (peer: string) => void,
): Pick<ServerProcessHandlers, "onControl" | "onPeerGone"> {
  const witness = new LeaseWitness();
  return {
    onControl: ({ server: from }, message) => {
      if (message.kind === "regulatorProbe") server.send(from, witness.answer(from, message, performance.now()));
    },
    onPeerGone: (peer, component) => {
      if (component === "state-master") onMasterGone(peer);
      else witness.connectionClosed(peer);
    },
  };
}

async function openStorage({ server }: ComponentBasis) {
  const { log } = server;
  const shares = masterShares(memoryBudgetOf(server.environment.settings, "masterMemoryMiB"));
  const journal = await openServerJournal(server, { mayBeCut: true });
  const store = await openServerStore(server, journal, shares.store);
  const cutter = new JournalCutter(journal, log);
  const file = new StateFile(journal, store, log, (through) => cutter.replaced(through));
  server.onStop(() => file.close());
  const checkpoints: CheckpointOptions = {
    owner: CHECKPOINT_OWNER,
    everyRecords: CHECKPOINT_RECORDS,
    fewestRecords: CHECKPOINT_RECORDS,
    store,
    storeBase: file,
    onSaved: (saved) => log.debug(saved, "checkpoint"),
    onFailure: (error) => log.warn({ error: error.message }, "a checkpoint could not be written"),
  };
  const storage = { rows: store, cacheBytes: shares.cacheBytes, snapshot: () => file.snapshot() };
  return { journal, storage, cutter, checkpoints };
}

/** Compacts and deletes old rows in the background. */
function keepRetention(
  { server }: ComponentBasis,
  store: () => MasterStore | undefined,
  metadata: MasterMetadata,
  core: StateMaster,
) {
  const horizon = () => core.horizon?.slot ?? 0;
  const isBusy = () => metadata.isBehind;
  const windowMs = Number(server.environment.settings.metadataRetentionMs ?? SETTING_DEFAULTS.metadataRetentionMs);
  const retention = new MetadataRetention({ store, windowMs, horizon, isBusy, log: server.log });
  server.onStop(async () => retention.close());
  retention.start();
  return retention;
}

/** Reports a change of leader immediately. */
function roleReporter(core: StateMaster, { server }: ComponentBasis): () => void {
  let wasPrimary = false;
  return () => {
    if (core.isPrimary === wasPrimary) return;
    wasPrimary = !wasPrimary;
    const message = wasPrimary ? "this master is now the primary" : "this master is no longer the primary";
    server.log.info(
      { decidedThrough: core.decidedThrough, ...(wasPrimary && { reason: core.primaryBecause }) },
      message,
    );
    server.healthChanged();
  };
}

/** A learner has no vote: its journal is new, or it has lost its state. */
function roleOf(core: StateMaster): string {
  if (core.isPrimary) return "primary";
  return core.status().isVoter ? "backup" : "learner";
}

function databaseCounters(metadata: MasterMetadata, store: MasterStore | undefined): Record<string, number> {
  const { appliedSlot, backlog, isConnected } = metadata;
  return { appliedSlot, backlog, databaseUp: store ? 1 : 0, databaseAnswers: Number(isConnected) };
}

function coreCounters(core: StateMaster): Record<string, number> {
  const { truncatedThrough, outcomes, lacksOutcomes, objects, isVoter, seats, snapshotProgress } = core.status();
  return {
    decidedThrough: core.decidedThrough,
    truncatedThrough,
    outcomes,
    lacksOutcomes: Number(lacksOutcomes),
    objects,
    votes: isVoter ? 1 : 0,
    seats: seats.length,
    snapshotDoneBytes: snapshotProgress?.doneBytes ?? 0,
    snapshotTotalBytes: snapshotProgress?.totalBytes ?? 0,
  };
}

/** On graceful shutdown a primary hands over leadership immediately, which avoids waiting for a timeout. */
async function handOver(core: StateMaster, driver: MasterDriver): Promise<void> {
  const until = performance.now() + HAND_OVER_MS;
  while (core.isPrimary && core.status().seats.length > 1 && performance.now() < until) {
    driver.input({ kind: "handOver" });
    await pause(20);
  }
}
