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

/** Does this with the change journalled for a request id, or the read-only change confirmed for it, if there is one. */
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

/** What the regulator asks about, or has given the ticket for that came. */
export interface AskedAttempt {
  readonly attempt: number;
  readonly admittedAt?: number | undefined;
}

/** How the change that is held stands to it: of another attempt, or of the same number and an earlier admission. */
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
      // Only what is still to be decided is worth telling the masters; that is in memory, so it is known at once.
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
