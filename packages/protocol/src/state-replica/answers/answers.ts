/**
 * Decides when this replica answers about a change: after accepting it, and when the regulator retries because an
 * answer was lost (`answerAgain`).
 */
import type { Answer, AnswerAgainMessage, RedesignateMessage, RequestId, TicketBody } from "@redoubt/shared";
import type { Replica, Step } from "../context.ts";
import { withRecords } from "../storage/record-reads.ts";
import type { ChangeEntry, StoredBatch } from "../storage/stored-batch.ts";
import { isHomeMember, startTests } from "./acceptance-tests.ts";
import {
  type AnswerOptions,
  answerBatch,
  type BatchAnswer,
  composeAnswer,
  describeBatch,
  sendAnswers,
} from "./answer-messages.ts";
import { sendEvidence } from "./evidence.ts";
import { sendMemberAnswer, sendMemberAnswers } from "./member-answers.ts";
import { sendReports } from "./reports.ts";

const REQUESTS_PER_MESSAGE_MAX = 4_096;

/** First answer of a batch that was accepted; a tester's waits for its verdicts. */
export function answerAccepted(replica: Replica, step: Step, batch: StoredBatch): void {
  const { profile, testers, readOnly } = batch.summary.terms;
  if (profile === "optimized" && testers.includes(replica.configuration.self) && startTests(replica, step, batch))
    return;
  answerBatch(replica, step, batch);
  if (!readOnly) replica.reports.report(batch, step.now);
  sendMemberAnswers(replica, step, batch);
}

/** Calls `use` with the request's journalled change or confirmed read-only change, if there is one. */
export function withEntry(
  replica: Replica,
  step: Step,
  requestId: RequestId,
  use: (step: Step, entry: ChangeEntry) => void,
): void {
  withRecords(replica, step, (later, needs) => {
    const entry = replica.store.byRequest(requestId, needs) ?? replica.confirmations.byRequest(requestId);
    if (needs.size === 0 && entry) use(later, entry);
  });
}

/** The attempt that the regulator asked about, or that an incoming ticket names. */
export interface AskedAttempt {
  readonly attempt: number;
  readonly admittedAt?: number | undefined;
  readonly regulatorEpoch?: number | undefined;
}

/** Whether the stored change is from another attempt, or has the same number from an earlier admission or regulator. */
export function relationTo(
  { attempt, now, regulatorEpoch }: Pick<TicketBody, "attempt" | "now" | "regulatorEpoch">,
  asked: AskedAttempt,
): Pick<AnswerOptions, "known" | "isEarlier"> {
  const known = attempt !== asked.attempt;
  const isSame = now === (asked.admittedAt ?? now) && regulatorEpoch === (asked.regulatorEpoch ?? regulatorEpoch);
  return { known, isEarlier: !known && !isSame };
}

/** Answers about requests that are in memory share a message, and work on a batch is done once for all its entries. */
export function answerAgain(replica: Replica, step: Step, message: AnswerAgainMessage): void {
  const answers: Answer[] = [];
  const described = new Map<StoredBatch, BatchAnswer>();
  const disputed = new Set<StoredBatch>();
  const escalated = new Set<StoredBatch>();
  for (const asked of message.requests.slice(0, REQUESTS_PER_MESSAGE_MAX)) {
    withEntry(replica, step, asked.requestId, (later, entry) => {
      const { batch } = entry;
      const relation = relationTo(entry.record.ticket.body, asked);
      // Only pending batches are worth reporting to the masters. They are in memory, so this runs synchronously.
      const isNewlyReleased = asked.released === batch.digest && !batch.isReleased;
      if (isNewlyReleased) batch.isReleased = true;
      if ((asked.escalate || isNewlyReleased) && batch.place) escalated.add(batch);
      // Tests that have just begun, or are running already, bring an answer of their own with the verdicts.
      if (asked.test && !relation.known && isHomeMember(replica, batch)) startTests(replica, later, batch);
      if (!described.has(batch)) sendMemberAnswers(replica, later, batch);
      const about = (later === step && described.get(batch)) || describeBatch(batch);
      described.set(batch, about);
      const answer = composeAnswer(entry, about, { withReply: asked.reply, ...relation });
      if (later === step) answers.push(answer);
      else sendAnswers(replica, later, [answer]);
      if (asked.undisputed || disputed.has(batch)) return;
      disputed.add(batch);
      sendEvidence(replica, later, batch.digest, batch.summary);
    });
  }
  sendAnswers(replica, step, answers);
  if (escalated.size === 0) return;
  replica.reports.expedite(step.now);
  sendReports(step, escalated, replica.masters);
}

export function redesignate(replica: Replica, step: Step, message: RedesignateMessage): void {
  withEntry(replica, step, message.requestId, (later, entry) => {
    if (entry.record.ticket.body.attempt === message.attempt)
      sendMemberAnswer(replica, later, entry.batch, message.acceptanceTestServer, message.audit === true);
  });
}
