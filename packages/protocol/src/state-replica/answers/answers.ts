/**
 * Decides when this replica answers about a change: after accepting it, and when the regulator retries because an
 * answer was lost (`answerAgain`).
 */
import type { AnswerAgainMessage, RedesignateMessage, RequestId, TicketBody } from "@redoubt/shared";
import type { Replica, Step } from "../context.ts";
import type { ChangeEntry } from "../storage/change-entry.ts";
import { withRecords } from "../storage/record-reads.ts";
import { isHomeMember, startTest } from "./acceptance-tests.ts";
import {
  type AnswerOptions,
  isFirstTester,
  sendAnswer,
  sendMemberAnswer,
  sendMemberAnswers,
} from "./answer-messages.ts";
import { sendEvidence } from "./evidence.ts";
import { sendReports } from "./reports.ts";

const REQUESTS_PER_MESSAGE_MAX = 4_096;

/** First answer of a change that was accepted; a tester's waits for its verdict. */
export function answerAccepted(replica: Replica, step: Step, entry: ChangeEntry): void {
  const { body } = entry.record.ticket;
  if (body.profile === "optimized" && body.testers.includes(replica.configuration.self)) {
    if (startTest(replica, step, entry)) return;
  }
  sendAnswer(replica, step, entry, { withReply: isFirstTester(replica, entry), known: false });
  if (!body.readOnly) replica.reports.report(entry, step.now);
  sendMemberAnswers(replica, step, entry);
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
}

/** Whether the stored change is from another attempt, or has the same number from an earlier admission. */
export function relationTo(
  { attempt, now }: Pick<TicketBody, "attempt" | "now">,
  asked: AskedAttempt,
): Pick<AnswerOptions, "known" | "isEarlier"> {
  const known = attempt !== asked.attempt;
  return { known, isEarlier: !known && asked.admittedAt !== undefined && now !== asked.admittedAt };
}

export function answerAgain(replica: Replica, step: Step, message: AnswerAgainMessage): void {
  const escalated: ChangeEntry[] = [];
  for (const asked of message.requests.slice(0, REQUESTS_PER_MESSAGE_MAX)) {
    withEntry(replica, step, asked.requestId, (later, entry) => {
      const { body } = entry.record.ticket;
      // Only pending changes are worth reporting to the masters. They are in memory, so this runs synchronously.
      if (asked.escalate) {
        entry.escalated = true;
        escalated.push(entry);
      }
      const relation = relationTo(body, asked);
      // A test just begun, or running already, brings an answer of its own with the verdict.
      if (asked.test && !relation.known && isHomeMember(replica, entry)) startTest(replica, later, entry);
      sendAnswer(replica, later, entry, { withReply: asked.reply, ...relation });
      if (!asked.undisputed) sendEvidence(replica, later, entry.digest, replica.store.summaryOf(entry));
      sendMemberAnswers(replica, later, entry);
    });
  }
  if (escalated.length === 0) return;
  replica.reports.expedite(step.now);
  sendReports(replica, step, escalated, replica.masters);
}

export function redesignate(replica: Replica, step: Step, message: RedesignateMessage): void {
  withEntry(replica, step, message.requestId, (later, entry) => {
    if (entry.record.ticket.body.attempt === message.attempt)
      sendMemberAnswer(replica, later, entry, message.acceptanceTestServer, message.audit === true);
  });
}
