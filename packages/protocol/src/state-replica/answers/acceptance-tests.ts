/**
 * Runs acceptance tests on changes stored here (optimized profile). The test's input comes from this replica's own
 * store. Only the new values come from the execution server, and C1 covers them.
 */
import { type ChangeRecord, membersOf, type Verdict } from "@redoubt/shared";
import type { AcceptanceTestEffect, TestedWrite } from "../../application-port.ts";
import { judgeBuiltIn } from "../../built-in-verdicts.ts";
import { isFormer, pinnedResults } from "../../compose-test.ts";
import { put } from "../../core.ts";
import type { Replica, Step } from "../context.ts";
import type { Needs } from "../storage/object-store.ts";
import { withRecords } from "../storage/record-reads.ts";
import type { ChangeEntry, StoredBatch } from "../storage/stored-batch.ts";
import { bytesOfVersion } from "../storage/versions.ts";
import { answerBatch } from "./answer-messages.ts";

/**
 * True for a home member at the time of the change or now. If a change outlives its members, their replacements test
 * it, and only their verdicts count.
 */
export const isHomeMember = (replica: Replica, { summary: { terms } }: StoredBatch): boolean => {
  const { self } = replica.configuration;
  return membersOf(terms).includes(self) || replica.store.clusters.get(terms.home).installed.members.includes(self);
};

/** Builds the test's input. Undefined if a version that the record names is not stored here or not yet loaded. */
export function composeTest(
  { store, accesses: logs }: Replica,
  test: string,
  record: ChangeRecord,
  needs: Needs,
): AcceptanceTestEffect | undefined {
  const { body } = record.ticket;
  const reads = pinnedResults(body);
  const writes: TestedWrite[] = [];
  let isComplete = true;
  for (const read of record.reads) {
    const bytes = bytesOfVersion(store, read, needs)?.bytes;
    if (bytes === undefined) isComplete = false;
    else reads.push({ object: read.object, bytes });
  }
  for (const { object, parent, bytes } of record.writes) {
    const before = bytesOfVersion(
      store,
      { object, number: parent.number, epoch: parent.epoch, c1: parent.c1 },
      needs,
    )?.bytes;
    if (before === undefined) isComplete = false;
    else writes.push({ object, before, after: bytes });
  }
  if (!isComplete) return undefined;
  const { executionServer, requestId, attempt, applicationVersion, operation, principal, now, seed } = body;
  const { input, reply } = record;
  const accesses = logs.allOf(record);
  return {
    kind: "test",
    test,
    executionServer,
    requestId,
    attempt,
    applicationVersion,
    operation,
    input,
    principal,
    now,
    seed,
    reads,
    writes,
    accesses,
    reply,
    isFormer: isFormer(record),
  };
}

/** A batch that this member has cleared is not checked for leaks and accesses again (`screening.ts`). */
function forEntry(test: AcceptanceTestEffect, { batch, isPatient }: ChangeEntry): AcceptanceTestEffect {
  const effect = isPatient ? { ...test, isPatient } : test;
  if (!batch.place?.isCleared) return effect;
  return { ...effect, accesses: test.accesses.filter(({ granted }) => granted), secrets: [] };
}

/** Emits the test once its versions are in memory, or gives the verdict directly if no application code is needed. */
export function runTest(
  replica: Replica,
  step: Step,
  test: string,
  record: ChangeRecord,
  judged: (step: Step, verdict: Verdict) => void,
): void {
  const unable = (later: Step, detail: string) => judged(later, { kind: "unable", detail });
  withRecords(
    replica,
    step,
    (later, needs) => {
      const effect = composeTest(replica, test, record, needs);
      if (needs.size > 0) return;
      const entry = replica.testing.get(test);
      if (entry && effect)
        entry.readCharacters = effect.reads.reduce((sum, { bytes }) => sum + (bytes?.length ?? 0), 0);
      const verdict = effect && judgeBuiltIn(replica.applications, effect);
      if (!effect) unable(later, "a version that the change names is not stored here");
      else if (verdict) judged(later, verdict);
      else put(later, entry ? forEntry(effect, entry) : effect);
    },
    { failed: (later) => unable(later, "a version that the change names cannot be read here") },
  );
}

/**
 * Tests the entries that have no verdict, unless tests of the batch are running. True when an answer with verdicts has
 * been or will be sent, so that the caller need not answer.
 */
export function startTests(replica: Replica, step: Step, batch: StoredBatch): boolean {
  if (!replica.configuration.hostsAcceptanceTests) return false;
  if (batch.testing > 0) return true;
  // The masters' decision releases it. A lagging member would read old versions from its journal, and lag further.
  if (batch.status === "verified" || batch.records[0].erasure) return false;
  const untested = batch.entries.filter(({ verdict }) => !verdict);
  batch.testing = untested.length;
  batch.hasSentFailure = false;
  for (const entry of untested) testEntry(replica, step, entry);
  return untested.length > 0;
}

function testEntry(replica: Replica, step: Step, entry: ChangeEntry): void {
  const test = `${entry.batch.digest}/${entry.index}`;
  replica.testing.set(test, entry);
  runTest(replica, step, test, entry.record, (later, verdict) => changeTested(replica, later, test, verdict));
}

/** The present regulator cannot know whether its predecessor has released the batch. */
const isInherited = ({ regulator }: Replica, { status, place, summary }: StoredBatch): boolean =>
  status === "undecided" && place !== undefined && summary.terms.regulatorEpoch < regulator.epoch;

/** The answer waits for the last verdict of the batch, except that the first failure is sent immediately. */
export function changeTested(replica: Replica, step: Step, test: string, verdict: Verdict): void {
  const entry = replica.testing.get(test);
  if (!entry) return;
  replica.testing.delete(test);
  const { batch } = entry;
  if (verdict.kind === "unable" && !entry.isPatient && isInherited(replica, batch)) {
    entry.isPatient = true;
    testEntry(replica, step, entry);
    return;
  }
  batch.testing--;
  if (batch.status === "dropped") return;
  entry.verdict = verdict;
  if (batch.testing > 0 && (verdict.kind === "pass" || batch.hasSentFailure)) return;
  batch.hasSentFailure = true;
  answerBatch(replica, step, batch);
  if (batch.testing > 0) return;
  if (batch.place) replica.reports.report(batch, step.now);
  // A crashed test is inconclusive, so it runs again on the next request.
  for (const each of batch.entries) if (each.verdict?.kind === "unable") each.verdict = undefined;
}
