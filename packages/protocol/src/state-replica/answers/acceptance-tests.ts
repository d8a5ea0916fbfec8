/**
 * Runs acceptance tests on changes stored here (optimized profile). The test's input comes from this replica's own
 * store. Only the new values come from the execution server, and C1 covers them.
 */
import type { ChangeRecord, Digest, Verdict } from "@redoubt/shared";
import {
  type AcceptanceTestEffect,
  GENESIS_OPERATION,
  judgeGenesis,
  type TestedRead,
  type TestedWrite,
} from "../../application-port.ts";
import { put } from "../../core.ts";
import type { Replica, Step } from "../context.ts";
import type { ChangeEntry } from "../storage/change-entry.ts";
import type { Needs } from "../storage/object-store.ts";
import { withRecords } from "../storage/record-reads.ts";
import { bytesOfVersion } from "../storage/versions.ts";
import { isFirstTester, sendAnswer } from "./answer-messages.ts";

/**
 * True for a home member at the time of the change or now. If a change outlives its members, their replacements test
 * it, and only their verdicts count.
 */
export const isHomeMember = (replica: Replica, entry: ChangeEntry): boolean => {
  const { self } = replica.configuration;
  const { body } = entry.record.ticket;
  const home = body.clusters.find((cluster) => cluster.cluster === body.home);
  if (home?.members.includes(self)) return true;
  return replica.store.clusters.get(body.home).installed.members.includes(self);
};

/** Builds the test's input. Undefined if a version that the record names is not stored here or not yet loaded. */
export function composeTest(
  { store, accesses: logs }: Replica,
  test: string,
  record: ChangeRecord,
  needs: Needs,
): AcceptanceTestEffect | undefined {
  const { body } = record.ticket;
  const reads: TestedRead[] = [];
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
  };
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
      if (!effect) unable(later, "a version that the change names is not stored here");
      else if (effect.operation === GENESIS_OPERATION)
        judged(later, judgeGenesis(replica.applications.of(effect.applicationVersion), effect));
      else put(later, effect);
    },
    { failed: (later) => unable(later, "a version that the change names cannot be read here") },
  );
}

/**
 * Tests the change unless that was done or is going on. True when an answer with a verdict has been or will be sent, so
 * that the caller need not answer.
 */
export function startTest(replica: Replica, step: Step, entry: ChangeEntry): boolean {
  if (!replica.configuration.hostsAcceptanceTests || entry.verdict) return false;
  if (entry.testing) return true;
  entry.testing = true;
  replica.testing.set(entry.digest, entry);
  runTest(replica, step, entry.digest, entry.record, (later, verdict) => {
    if (replica.testing.get(entry.digest) === entry) finishTest(replica, later, entry, verdict);
  });
  return true;
}

function finishTest(replica: Replica, step: Step, entry: ChangeEntry, verdict: Verdict): void {
  entry.testing = false;
  replica.testing.delete(entry.digest);
  if (entry.status === "dropped") return;
  entry.verdict = verdict;
  sendAnswer(replica, step, entry, { withReply: isFirstTester(replica, entry), known: false });
  if (!entry.record.ticket.body.readOnly || entry.escalated) replica.reports.report(entry, step.now);
  // A crashed test is inconclusive, so it runs again on the next request.
  if (verdict.kind === "unable") entry.verdict = undefined;
}

/** Handles the verdict on a change, which may have been dropped meanwhile. */
export function changeTested(replica: Replica, step: Step, test: string, verdict: Verdict): void {
  const entry = replica.testing.get(test as Digest);
  if (entry) finishTest(replica, step, entry, verdict);
}
