/**
 * Receives a batch from an execution server: examines it, then accepts, holds or refuses it, and retries the batches
 * that were waiting for it. Held batches are also retried when a key, an epoch or a decision arrives.
 */
import {
  type Batch,
  type BatchSummary,
  type ChainLink,
  type ChangeMessage,
  LIMITS,
  type ObjectClusterNumber,
  type RequestId,
  type ServerName,
  type TicketBody,
} from "@redoubt/shared";
import type { RecordNumber } from "../../core.ts";
import { digestTicket, summarize } from "../../digests.ts";
import { findBatchFlaw } from "../../well-formed.ts";
import { answerBatch, composeAnswer, describeBatch, sendAnswers } from "../answers/answer-messages.ts";
import { type AskedAttempt, answerAccepted, relationTo, withEntry } from "../answers/answers.ts";
import { clears } from "../answers/screening.ts";
import { journal, type Replica, type Step } from "../context.ts";
import type { Needs } from "../storage/object-store.ts";
import { storedBatch } from "../storage/stored-batch.ts";
import { type Admission, type AdmissionView, admit, type HoldReason } from "./admission.ts";
import { type ExaminedBatch, examineBatch } from "./examination.ts";
import { type HeldChange, HOLD_MS, holdKeyOf } from "./held-changes.ts";
import { type RefusedDigests, refuseRepeat, sendRefusal } from "./refusals.ts";

export const viewOf = (replica: Replica): AdmissionView => {
  const { store, confirmations } = replica;
  /** Admission goes on only when no record is missing. */
  const ignored: Needs = new Set();
  return {
    self: replica.configuration.self,
    lease: replica.regulator.decided.epoch,
    cluster: (cluster) => store.clusters.get(cluster),
    keepsObject: (object) => store.keepsObject(object),
    missingRecords: (batch) => {
      const needs: Needs = new Set();
      for (const { ticket } of batch) {
        const { requestId, readOnly } = ticket.body;
        if (!readOnly && store.mayKnow(requestId) && !store.byRequest(requestId, needs))
          store.isFenced(requestId, needs);
      }
      return [...needs];
    },
    newestReference: (object) => store.objects.newestReference(object),
    knownEntry: ({ requestId, attempt, readOnly }) => {
      if (!readOnly) return store.byRequest(requestId, ignored);
      const confirmed = confirmations.byRequest(requestId);
      return confirmed?.manifest.attempt === attempt ? confirmed : undefined;
    },
    hasSurvivors: (cluster) => store.hasSurvivors(cluster),
    isFenced: (requestId) => store.isFenced(requestId, ignored),
    isInChain: (digest) => store.isInChain(digest),
    wasRefused: (digest) => replica.refused.has(digest),
    hasRoom: () => store.hasRoom(LIMITS.unlabelledChangesMax),
  };
};

type Waiting = Pick<HeldChange, "from" | "batch" | "examined" | "records">;

/** A `change` from an execution server. */
export function receiveChange(replica: Replica, step: Step, from: ServerName, { batch, seals }: ChangeMessage): void {
  if (seals) replica.evidence.seals.set(batch, seals);
  judgeAll(replica, step, [{ from, batch, examined: undefined }]);
}

/** Retries the changes that were waiting for these keys. */
export const wake = (replica: Replica, step: Step, keys: readonly string[]): void =>
  judgeAll(replica, step, takeAll(replica, keys));

const takeAll = (replica: Replica, keys: readonly string[]): Waiting[] => keys.flatMap((key) => replica.held.take(key));

function judgeAll(replica: Replica, step: Step, changes: readonly Waiting[]): void {
  const view = viewOf(replica);
  const work = [...changes].reverse();
  for (let next = work.pop(); next; next = work.pop()) {
    const { from, batch } = next;
    const examined = next.examined ?? examineBatch(replica.examiner, from, batch);
    if (examined.kind === "refuse") {
      const body = ticketAt(batch, examined.index);
      sendRefusal(replica, step, from, body, examined, () => digestsOf(replica, batch, body));
    } else if (examined.kind !== "examined") {
      const key = holdKeyOf(
        examined.kind === "keyMissing"
          ? { kind: "key", regulatorEpoch: examined.regulatorEpoch }
          : { kind: "version", version: examined.version },
      );
      replica.budgets.giveBack(from, step);
      replica.held.add({ from, batch, examined: undefined, key, until: step.now + HOLD_MS });
    } else {
      replica.budgets.grant(from, batch[0].ticket.body, step);
      work.push(...judge(replica, step, view, examined, next.records).reverse());
    }
  }
}

/** Returns the changes that are to be judged now because of this one. */
function judge(
  replica: Replica,
  step: Step,
  view: AdmissionView,
  change: ExaminedBatch,
  records: readonly RecordNumber[] = [],
): Waiting[] {
  const admission = admit(view, change);
  switch (admission.kind) {
    case "accept":
      accept(replica, step, change);
      return passBy(replica, change.summary);
    case "repeated":
      repeat(replica, step, view, change);
      return [];
    case "hold":
      if (admission.until.kind === "records") holdForRecords(replica, step, change, admission.until, records);
      else hold(replica, step, change, admission.until);
      return [];
    case "refuse": {
      const { requestId, attempt, now: admittedAt, regulatorEpoch } = ticketAt(change.batch, admission.index);
      refuseExamined(replica, step, view, change, admission);
      if (admission.reason === "obsolete-request")
        hintAtKnown(replica, step, requestId, { attempt, admittedAt, regulatorEpoch });
      if (!admission.inTurn) return [];
      replica.refused.add(change.summary.digest);
      return passBy(replica, change.summary);
    }
  }
}

const ticketAt = (batch: Batch, index = 0): TicketBody => (batch[index] ?? batch[0]).ticket.body;

/** Digests of a batch that failed the examination, where its shape lets it be hashed. */
function digestsOf({ hasher }: Replica, batch: Batch, ticket: TicketBody): RefusedDigests {
  if (findBatchFlaw(batch)) return {};
  return { ticketDigest: digestTicket(hasher, ticket), changeDigest: summarize(hasher, batch).digest };
}

/** A second batch for a ticket of which one is known here is equivocation, whatever else is wrong with it. */
function refuseExamined(
  replica: Replica,
  step: Step,
  view: AdmissionView,
  { from, batch, summary }: ExaminedBatch,
  refusal: Extract<Admission, { kind: "refuse" }>,
): void {
  const index = refusal.index ?? batch.findIndex(({ ticket }) => view.knownEntry(ticket.body));
  const body = ticketAt(batch, index);
  const entry = view.knownEntry(body);
  if (
    refusal.reason === "obsolete-request" &&
    entry?.batch.status === "verified" &&
    entry.manifest.admittedAt < body.now
  ) {
    refuseRepeat(replica, step, from, body, entry);
    return;
  }
  const ticketDigest = digestTicket(replica.hasher, body);
  const isRival = entry !== undefined && digestTicket(replica.hasher, entry.record.ticket.body) === ticketDigest;
  const act = isRival
    ? "equivocation"
    : (refusal.act ?? (refusal.reason === "obsolete-request" ? "replayed-request" : undefined));
  const reported = { reason: refusal.reason, detail: refusal.detail, ...(act ? { act } : {}) };
  sendRefusal(replica, step, from, body, reported, () => ({ ticketDigest, changeDigest: summary.digest }));
  if (isRival) replica.rivals.note(replica, step, entry.batch, summary);
}

/** Consumes the serial of a batch judged in sequence. Returns the batches that this unblocks. */
function passBy(replica: Replica, { links, serial }: BatchSummary): Waiting[] {
  const { cluster } = links[0] as ChainLink;
  replica.store.clusters.get(cluster).lastSerial = serial;
  return replica.held.size > 0 ? takeAll(replica, keysOfCluster(replica, cluster)) : [];
}

/** The hold keys to retry when the cluster's serial or tip has advanced. */
export const keysOfCluster = (replica: Replica, cluster: ObjectClusterNumber): string[] => {
  const { lastSerial, installed } = replica.store.clusters.get(cluster);
  const { epoch } = installed;
  return [
    holdKeyOf({ kind: "serial", cluster, serial: lastSerial, epoch }),
    holdKeyOf({ kind: "chain", cluster, epoch }),
  ];
};

function accept(replica: Replica, step: Step, { from, batch, summary }: ExaminedBatch): void {
  const { digest } = summary;
  if (!summary.terms.readOnly) {
    replica.reports.owe(from, digest, step.now);
    const parents = replica.store.parentsOf(batch);
    for (const { ticket } of batch) {
      const log = replica.accesses.of(ticket.body);
      if (log) journal(replica, step, { kind: "accesses", change: digest, ...log }, "synced");
    }
    const place = { number: replica.journal.next, parents, isCleared: false };
    const stored = replica.store.insert(storedBatch(batch, summary, place));
    place.isCleared = clears(replica, batch);
    journal(replica, step, { kind: "accepted", batch, parents, ...(place.isCleared && { isCleared: true }) }, "synced");
    replica.reports.watch(stored, step.now);
    answerAccepted(replica, step, stored);
    return;
  }
  replica.reports.acknowledge(from, digest, step.now);
  if (summary.links.some(({ cluster, epoch }) => epoch <= replica.store.clusters.get(cluster).readBarrier)) return;
  const stored = storedBatch(batch, summary);
  replica.confirmations.add(stored);
  answerAccepted(replica, step, stored);
}

/** Answers a duplicate, because the first answer or acknowledgement may have been lost. */
function repeat(replica: Replica, step: Step, view: AdmissionView, { from, batch, summary }: ExaminedBatch): void {
  const stored = view.knownEntry(batch[0].ticket.body)?.batch;
  const isReported = summary.terms.readOnly || stored?.status !== "undecided";
  if (isReported) replica.reports.acknowledge(from, summary.digest, step.now);
  else replica.reports.owe(from, summary.digest, step.now);
  if (stored?.testing === 0) answerBatch(replica, step, stored);
}

function hintAtKnown(replica: Replica, step: Step, requestId: RequestId, came: AskedAttempt): void {
  withEntry(replica, step, requestId, (later, entry) => {
    const options = { withReply: true, ...relationTo(entry.record.ticket.body, came) };
    sendAnswers(replica, later, [composeAnswer(entry, describeBatch(entry.batch), options)]);
  });
}

type RecordsReason = Extract<HoldReason, { readonly kind: "records" }>;

/** `earlier`: records read for it before, which must be in memory again when the rest arrive. */
function holdForRecords(
  replica: Replica,
  step: Step,
  examined: ExaminedBatch,
  reason: RecordsReason,
  earlier: readonly RecordNumber[],
): void {
  const { from, batch } = examined;
  const key = holdKeyOf(reason);
  const records = [...new Set([...earlier, ...reason.numbers])];
  if (!replica.held.add({ from, batch, examined, key, records, until: step.now + HOLD_MS })) return;
  replica.reads.wait(replica, step, records, (later) => wake(replica, later, [key]), { sender: from });
}

function hold(replica: Replica, step: Step, examined: ExaminedBatch, reason: Exclude<HoldReason, RecordsReason>): void {
  const { from, batch } = examined;
  const key = holdKeyOf(reason);
  replica.held.add({ from, batch, examined, key, until: step.now + HOLD_MS });
  if (reason.kind === "epoch" || reason.kind === "survivors" || !replica.held.has(key)) return;
  replica.gaps.notice(replica, step, { cluster: reason.cluster, epoch: reason.epoch, from, key });
}
