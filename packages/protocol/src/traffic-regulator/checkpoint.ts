/**
 * Serialises and restores the regulator's durable state (`CheckpointedCore` in `core.ts`). A restart reads the newest
 * checkpoint and the few records after it, so the journal before it can be truncated.
 *
 * A checkpoint holds L1, L2 and L3, blocks, signatures, executed commands, unacknowledged events, quotas, discarded
 * processes, the configuration and the position in the decision stream. It omits what a restart loses anyway: votes,
 * running attempts and timers.
 *
 * Nothing is truncated here, because every structure is already bounded in memory. The bytes come from this regulator's
 * own checksummed file, so a mismatch means a bug or another program version, and restoring throws.
 */
import { assert, ByteReader, ByteWriter, type LoggedInput, type RequestId } from "@redoubt/shared";
import type { Checkpoint, RecordNumber } from "../core.ts";
import { restoreConfiguration } from "./commands.ts";
import { jsonWith } from "./json-with.ts";
import {
  restoreLearning,
  type SavedLessons,
  type SavedObservations,
  saveLessons,
  saveObservations,
} from "./learning/index.ts";
import { exportAssignments, restoreAssignments } from "./leases/index.ts";
import type { HeldEntry, LaterRun } from "./logs/index.ts";
import { applyRecord, noteFailed, recoverRequest } from "./recovery.ts";
import type { RegulatorState } from "./state.ts";
import type { AdmittedRecord, RegulatorRecord, SeedGeneration } from "./types.ts";

const FORMAT = "redoubt traffic regulator checkpoint 1";
/** Log entries per serialised string. */
const ENTRIES_PER_TEXT = 500;
const LIST_MAX = 10_000_000;

export interface SmallState {
  readonly configuration: Extract<RegulatorRecord, { kind: "configuration" }>["configuration"] | null;
  readonly placement: Extract<RegulatorRecord, { kind: "placement" }> | null;
  readonly genesisVersions: readonly string[];
  readonly inGoodStanding: readonly string[];
  readonly quarantine: ReturnType<RegulatorState["attribution"]["quarantine"]["export"]>;
  readonly facts: ReturnType<RegulatorState["logs"]["facts"]["export"]>;
  readonly unqualified: ReturnType<RegulatorState["logs"]["exportInvalid"]>;
  readonly held: readonly HeldEntry[];
  readonly laterRuns: readonly LaterRun[];
  readonly resends: ReturnType<RegulatorState["logs"]["resends"]["export"]>;
  readonly learning: SavedLessons;
  readonly seeds: SeedGeneration;
  /** Absent until the first erasure. */
  readonly erased?: ReturnType<RegulatorState["logs"]["erased"]["export"]>;
}

/**
 * State that also grows without journal records, so a replay may recover less. It only makes the regulator stricter.
 */
export interface CautionState {
  readonly orders: readonly string[];
  readonly discarded: readonly string[];
  readonly quota: ReturnType<RegulatorState["lifecycle"]["quota"]["export"]>;
  readonly versions: ReturnType<RegulatorState["attribution"]["versions"]["export"]>;
  readonly circuits: ReturnType<RegulatorState["attribution"]["breaker"]["export"]>;
  readonly recognised: readonly string[];
  readonly assignments: ReturnType<typeof exportAssignments>;
  readonly learning: SavedObservations;
  readonly inputs: readonly LoggedInput[];
  /** Pending requests that must pass a shadow run before another attempt. */
  readonly failed: readonly RequestId[];
}

export interface Pending {
  readonly record: AdmittedRecord;
  readonly attempt: number;
}

/** The second part is {@link CautionState} with the ids seen, and any further ones are key tables; see {@link isSameState}. */
export function takeCheckpoint(regulator: RegulatorState): Checkpoint {
  const { logs, orders } = regulator;
  const { quarantine } = regulator.attribution;
  const { facts } = regulator.logs;
  const { genesis, quota } = regulator.lifecycle;
  const small: Omit<SmallState, "quarantine" | "learning"> = {
    configuration: regulator.wanted ?? null,
    placement: regulator.leases.savedPlacement ?? null,
    genesisVersions: [...genesis.versions],
    inGoodStanding: [...regulator.attribution.establishedClients],
    facts: facts.export(),
    unqualified: logs.exportInvalid(),
    held: logs.held.all(),
    laterRuns: logs.laterRuns.all(),
    resends: logs.resends.export(),
    seeds: logs.seeds,
    ...(logs.erased.number > 0 && { erased: logs.erased.export() }),
  };
  const smallJson = jsonWith(small, { quarantine: quarantine.json(), learning: saveLessons(regulator.learning) });
  const smallBytes = smallJson.reduce((sum, { length }) => sum + length, 0);
  const writer = new ByteWriter(64 * 1024 + smallBytes + Math.ceil(logs.verifiedBytes * 1.125))
    .text(FORMAT)
    .integer(regulator.records)
    .u32(smallBytes);
  for (const piece of smallJson) writer.raw(piece);
  // The first attempt has no journal record, so assume that it was dispatched.
  const pending = [...logs.allPending()].map(({ record, attempt }) => ({ record, attempt: Math.max(1, attempt) }));
  writeEntries<Pending>(writer, pending);
  logs.saveVerified(writer);
  writeEntries(writer, logs.allMalformed());
  const careful: CautionState = {
    orders: [...orders],
    discarded: regulator.leases.servers.discarded,
    quota: quota.export(),
    versions: regulator.attribution.versions.export(),
    circuits: regulator.attribution.breaker.export(),
    recognised: [...regulator.attribution.recognised],
    assignments: exportAssignments(regulator),
    learning: saveObservations(regulator),
    inputs: logs.inputs.export(),
    failed: [...logs.allPending()].filter(({ hasFailed }) => hasFailed).map(({ requestId }) => requestId),
  };
  const memory = new ByteWriter(64 * 1024).text(JSON.stringify(careful));
  logs.seen.save(memory);
  return { through: regulator.records, parts: [writer.finish(), memory.finish(), ...logs.evictedKeys.save()] };
}

/** Restores into a fresh regulator. Throws if the bytes are not a checkpoint of this version. */
export function restoreCheckpoint(
  regulator: RegulatorState,
  parts: readonly Uint8Array[],
  through: RecordNumber,
): void {
  const [main, memory, ...keyTables] = parts;
  assert(main && memory, "a checkpoint has two parts");
  const reader = new ByteReader(main);
  assert(reader.text() === FORMAT, "a checkpoint of this version");
  assert(reader.integer() === through, "a checkpoint says itself which records it stands for");
  const small = JSON.parse(reader.text()) as SmallState;
  if (small.configuration) restoreConfiguration(regulator, small.configuration);
  if (small.placement) applyRecord(regulator, small.placement);
  for (const version of small.genesisVersions)
    regulator.lifecycle.genesis.noteDone(version, regulator.applications.first.version);
  for (const client of small.inGoodStanding) regulator.attribution.establishedClients.add(client);
  const { logs } = regulator;
  regulator.attribution.quarantine.restore(small.quarantine);
  regulator.logs.facts.restoreAll(small.facts);
  logs.seeds = small.seeds;
  if (small.erased) logs.erased.restore(small.erased);
  logs.restoreInvalid(small.unqualified);
  for (const entry of small.held) logs.restoreHeld(entry);
  for (const { record, attempt } of readEntries<Pending>(reader)) {
    const request = recoverRequest(regulator, record);
    request.attempt = attempt;
    logs.admit(request);
  }
  logs.evictedKeys.restore(keyTables);
  logs.restoreVerified(reader);
  for (const entry of readEntries<Parameters<typeof logs.restoreMalformed>[0]>(reader)) logs.restoreMalformed(entry);
  reader.end();
  for (const run of small.laterRuns) logs.laterRuns.add(run);
  logs.resends.restore(small.resends);
  const carefulReader = new ByteReader(memory);
  const careful = JSON.parse(carefulReader.text()) as CautionState;
  for (const order of careful.orders) regulator.orders.add(order);
  regulator.leases.servers.restoreDiscarded(careful.discarded);
  regulator.lifecycle.quota.restore(careful.quota);
  regulator.attribution.versions.restore(careful.versions);
  for (const circuit of careful.circuits) regulator.attribution.breaker.restore(circuit);
  for (const client of careful.recognised) regulator.attribution.recognised.add(client);
  restoreAssignments(regulator, careful.assignments);
  logs.inputs.restore(careful.inputs);
  for (const requestId of careful.failed) noteFailed(regulator, requestId);
  restoreLearning(regulator, small.learning, careful.learning);
  logs.seen.restore(carefulReader);
  carefulReader.end();
  regulator.records = through;
}

/** Whether two checkpoints hold the same state, ignoring {@link CautionState} and the key tables. */
export function isSameState(one: Checkpoint, other: Checkpoint): boolean {
  const [left, right] = [one.parts[0], other.parts[0]];
  assert(left && right, "a checkpoint has two parts");
  return left.length === right.length && left.every((byte, index) => byte === right[index]);
}

export function writeEntries<Entry>(writer: ByteWriter, entries: Iterable<Entry>): void {
  const texts: string[] = [];
  let batch: Entry[] = [];
  const close = (): void => {
    if (batch.length > 0) texts.push(JSON.stringify(batch));
    batch = [];
  };
  for (const entry of entries) {
    batch.push(entry);
    if (batch.length === ENTRIES_PER_TEXT) close();
  }
  close();
  writer.list(texts, (text) => writer.text(text));
}

export const readEntries = <Entry>(reader: ByteReader): Entry[] =>
  reader.list(() => JSON.parse(reader.text()) as Entry[], LIST_MAX).flat();
