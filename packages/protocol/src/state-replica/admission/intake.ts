/**
 * Receives a change from an execution server: examines it, then accepts, holds or refuses it, and retries the changes
 * that were waiting for it. Held changes are also retried when a key, an epoch or a decision arrives.
 */
import { type ChangeRecord, LIMITS, type ObjectClusterNumber, type RequestId, type ServerName } from "@redoubt/shared";
import type { RecordNumber } from "../../core.ts";
import { digestChange, digestTicket, summarize } from "../../digests.ts";
import { findRecordFlaw } from "../../well-formed.ts";
import { sendAnswer } from "../answers/answer-messages.ts";
import { type AskedAttempt, answerAccepted, relationTo, withEntry } from "../answers/answers.ts";
import { journal, type Replica, type Step } from "../context.ts";
import { newEntry } from "../storage/change-entry.ts";
import type { Needs } from "../storage/object-store.ts";
import { type Admission, type AdmissionView, admit, type HoldReason } from "./admission.ts";
import { type ExaminedChange, examineChange } from "./examination.ts";
import { type HeldChange, HOLD_MS, holdKeyOf } from "./held-changes.ts";
import { type RefusedDigests, refuseRepeat, sendRefusal } from "./refusals.ts";

export const viewOf = (replica: Replica): AdmissionView => {
  const { store, confirmations } = replica;
  return {
    self: replica.configuration.self,
    lease: replica.regulator.decided.epoch,
    cluster: (cluster) => store.clusters.get(cluster),
    keepsObject: (object) => store.keepsObject(object),
    missingRecords: ({ record }) => {
      const needs: Needs = new Set();
      const { requestId } = record.ticket.body;
      if (!store.byRequest(requestId, needs)) store.isFenced(requestId, needs);
      return [...needs];
    },
    newestReference: (object) => store.objects.newestReference(object),
    knownChange: (requestId, attempt) => {
      const confirmed = confirmations.byRequest(requestId);
      const known = store.byRequest(requestId, new Set());
      return known ?? (confirmed?.record.ticket.body.attempt === attempt ? confirmed : undefined);
    },
    isFenced: (requestId) => store.isFenced(requestId, new Set()),
    isInChain: (digest) => store.isInChain(digest),
    wasRefused: (digest) => replica.refused.has(digest),
    hasRoom: () => store.hasRoom(LIMITS.unlabelledChangesMax),
  };
};

type Waiting = Pick<HeldChange, "from" | "record" | "examined" | "records">;

/** A `change` from an execution server. */
export const receiveChange = (replica: Replica, step: Step, from: ServerName, record: ChangeRecord): void =>
  judgeAll(replica, step, [{ from, record, examined: undefined }]);

/** Retries the changes that were waiting for these keys. */
export const wake = (replica: Replica, step: Step, keys: readonly string[]): void =>
  judgeAll(replica, step, takeAll(replica, keys));

const takeAll = (replica: Replica, keys: readonly string[]): Waiting[] => keys.flatMap((key) => replica.held.take(key));

function judgeAll(replica: Replica, step: Step, changes: readonly Waiting[]): void {
  const view = viewOf(replica);
  const work = [...changes].reverse();
  for (let next = work.pop(); next; next = work.pop()) {
    const { from, record } = next;
    const examined = next.examined ?? examineChange(replica.examiner, from, record);
    if (examined.kind === "refuse") {
      sendRefusal(replica, step, from, record.ticket.body, examined, () => digestsOf(replica, record));
    } else if (examined.kind !== "examined") {
      const key = holdKeyOf(
        examined.kind === "keyMissing"
          ? { kind: "key", regulatorEpoch: examined.regulatorEpoch }
          : { kind: "version", version: examined.version },
      );
      replica.budgets.giveBack(from, step);
      replica.held.add({ from, record, examined: undefined, key, until: step.now + HOLD_MS });
    } else {
      replica.budgets.grant(from, record.ticket.body, step);
      work.push(...judge(replica, step, view, examined, next.records).reverse());
    }
  }
}

/** Returns the changes that are to be judged now because of this one. */
function judge(
  replica: Replica,
  step: Step,
  view: AdmissionView,
  change: ExaminedChange,
  records: readonly RecordNumber[] = [],
): Waiting[] {
  const admission = admit(view, change);
  switch (admission.kind) {
    case "accept":
      accept(replica, step, change);
      return passBy(replica, change.record);
    case "repeated":
      repeat(replica, step, change);
      return [];
    case "hold":
      if (admission.until.kind === "records") holdForRecords(replica, step, change, admission.until, records);
      else hold(replica, step, change, admission.until);
      return [];
    case "refuse": {
      const { reason } = admission;
      const { requestId, attempt, now: admittedAt } = change.record.ticket.body;
      refuseExamined(replica, step, view, change, admission);
      if (reason === "obsolete-request") hintAtKnown(replica, step, requestId, { attempt, admittedAt });
      if (!admission.inTurn) return [];
      replica.refused.add(change.digest);
      return passBy(replica, change.record);
    }
  }
}

/** Digests of a record that failed the examination, where its shape lets it be hashed. */
function digestsOf({ hasher }: Replica, record: ChangeRecord): RefusedDigests {
  if (findRecordFlaw(record)) return {};
  const ticketDigest = digestTicket(hasher, record.ticket.body);
  return { ticketDigest, changeDigest: digestChange(hasher, summarize(hasher, record), ticketDigest) };
}

/** A second change for a ticket of which one is known here is equivocation, whatever else is wrong with it. */
function refuseExamined(
  replica: Replica,
  step: Step,
  view: AdmissionView,
  change: ExaminedChange,
  refusal: Extract<Admission, { kind: "refuse" }>,
): void {
  const { from, record, digest, ticketDigest } = change;
  const { body } = record.ticket;
  const known = view.knownChange(body.requestId, body.attempt);
  const entry =
    known && (replica.store.byRequest(body.requestId, new Set()) ?? replica.confirmations.get(known.digest));
  if (
    refusal.reason === "obsolete-request" &&
    entry?.status === "verified" &&
    entry.record.ticket.body.now < body.now
  ) {
    refuseRepeat(replica, step, from, body, entry);
    return;
  }
  const isRival = entry !== undefined && digestTicket(replica.hasher, entry.record.ticket.body) === ticketDigest;
  const act = isRival
    ? "equivocation"
    : (refusal.act ?? (refusal.reason === "obsolete-request" ? "replayed-request" : undefined));
  const told = { reason: refusal.reason, detail: refusal.detail, ...(act ? { act } : {}) };
  sendRefusal(replica, step, from, body, told, () => ({ ticketDigest, changeDigest: digest }));
  if (isRival) replica.rivals.note(replica, step, entry, change);
}

/**
 * Consumes the serial of a change judged in sequence, in every cluster kept here. Returns the changes this unblocks.
 */
function passBy(replica: Replica, record: ChangeRecord): Waiting[] {
  const keys: string[] = [];
  for (const { cluster, epoch } of record.links) {
    const state = replica.store.clusters.get(cluster);
    if (!replica.store.clusters.isMine(cluster) || state.installed.epoch !== epoch) continue;
    state.lastSerial = record.serial;
    if (replica.held.size > 0) keys.push(...keysOfCluster(replica, cluster));
  }
  return keys.length === 0 ? [] : takeAll(replica, keys);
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

function accept(replica: Replica, step: Step, { from, record, digest, summary }: ExaminedChange): void {
  if (!record.ticket.body.readOnly) {
    replica.reports.owe(from, digest, step.now);
    const parents = replica.store.parentsOf(record);
    const log = replica.accesses.of(record.ticket.body);
    if (log) journal(replica, step, { kind: "accesses", change: digest, ...log }, "synced");
    const number = journal(replica, step, { kind: "accepted", record, parents }, "synced");
    const entry = replica.store.insert(newEntry(digest, record, summary, { number, parents }));
    replica.reports.watch(entry, step.now);
    answerAccepted(replica, step, entry);
    return;
  }
  replica.reports.acknowledge(from, digest, step.now);
  const isBarred = record.links.some(({ cluster, epoch }) => epoch <= replica.store.clusters.get(cluster).readBarrier);
  if (isBarred) return;
  const entry = newEntry(digest, record, summary);
  replica.confirmations.add(entry);
  answerAccepted(replica, step, entry);
}

/** Answers a duplicate, because the first answer or acknowledgement may have been lost. */
function repeat(replica: Replica, step: Step, { from, record, digest }: ExaminedChange): void {
  const { requestId } = record.ticket.body;
  const entry = replica.store.byRequest(requestId, new Set()) ?? replica.confirmations.get(digest);
  const isReported = record.ticket.body.readOnly || entry?.status !== "undecided";
  if (isReported) replica.reports.acknowledge(from, digest, step.now);
  else replica.reports.owe(from, digest, step.now);
  if (!entry || entry.testing) return;
  const isFirst = record.ticket.body.testers[0] === replica.configuration.self;
  sendAnswer(replica, step, entry, { withReply: isFirst, known: false });
}

function hintAtKnown(replica: Replica, step: Step, requestId: RequestId, came: AskedAttempt): void {
  withEntry(replica, step, requestId, (later, entry) => {
    sendAnswer(replica, later, entry, { withReply: true, ...relationTo(entry.record.ticket.body, came) });
  });
}

type RecordsReason = Extract<HoldReason, { readonly kind: "records" }>;

/** `earlier`: records read for it before, which must be in memory again when the rest arrive. */
function holdForRecords(
  replica: Replica,
  step: Step,
  examined: ExaminedChange,
  reason: RecordsReason,
  earlier: readonly RecordNumber[],
): void {
  const { from, record } = examined;
  const key = holdKeyOf(reason);
  const records = [...new Set([...earlier, ...reason.numbers])];
  if (!replica.held.add({ from, record, examined, key, records, until: step.now + HOLD_MS })) return;
  replica.reads.wait(replica, step, records, (later) => wake(replica, later, [key]), { sender: from });
}

function hold(
  replica: Replica,
  step: Step,
  examined: ExaminedChange,
  reason: Exclude<HoldReason, RecordsReason>,
): void {
  const { from, record } = examined;
  const key = holdKeyOf(reason);
  replica.held.add({ from, record, examined, key, until: step.now + HOLD_MS });
  if (reason.kind === "epoch" || !replica.held.has(key)) return;
  replica.gaps.notice(replica, step, { cluster: reason.cluster, epoch: reason.epoch, from, key });
}
