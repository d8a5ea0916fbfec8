/**
 * Builds and sends the messages in which this replica votes on a change: to the regulator, and to acceptance test
 * servers.
 */
import { type AnswerMessage, type Digest, type Draft, type ServerName, ZERO_DIGEST } from "@redoubt/shared";
import { put, send } from "../../core.ts";
import { faultsToleratedBy, weakQuorum } from "../../quorum.ts";
import type { Replica, Step } from "../context.ts";
import type { ChangeEntry } from "../storage/change-entry.ts";

export interface AnswerOptions {
  readonly withReply: boolean;
  /** The regulator asked about another attempt. */
  readonly known: boolean;
  /** The attempt number is the same, but the change stems from an earlier admission. */
  readonly isEarlier?: boolean;
}

export function sendAnswer(replica: Replica, step: Step, entry: ChangeEntry, options: AnswerOptions): void {
  const { record, verdict } = entry;
  const { body } = record.ticket;
  const follows = new Set<Digest>();
  for (const link of record.links) if (link.follows !== ZERO_DIGEST) follows.add(link.follows);
  const answer: Draft<AnswerMessage> = {
    kind: "answer",
    requestId: body.requestId,
    attempt: body.attempt,
    changeDigest: entry.digest,
    replyDigest: entry.replyDigest,
    follows: [...follows],
    durable: !body.readOnly,
    known: options.known,
  };
  if (options.isEarlier) answer.isEarlier = true;
  if (verdict) answer.verdict = verdict;
  if (options.withReply) answer.reply = record.reply;
  if (verdict?.kind === "fail") answer.reads = record.reads;
  put(step, send("traffic-regulator", replica.regulator.server, answer));
}

/** True for the member whose answer carries the reply without being asked. */
export const isFirstTester = (replica: Replica, entry: ChangeEntry): boolean =>
  entry.record.ticket.body.testers[0] === replica.configuration.self;

/** Basic profile: the C1 vote towards the designated acceptance test servers. */
export function sendMemberAnswers(replica: Replica, step: Step, entry: ChangeEntry): void {
  const { body } = entry.record.ticket;
  if (body.profile !== "basic") return;
  // Of the 2a+1 designated servers, a+1 suffice while they agree. Otherwise the regulator asks for more.
  for (const tester of body.testers.slice(0, weakQuorum(faultsToleratedBy(body.testers.length))))
    sendMemberAnswer(replica, step, entry, tester, false);
}

export function sendMemberAnswer(
  replica: Replica,
  step: Step,
  entry: ChangeEntry,
  server: ServerName,
  isAudit: boolean,
): void {
  const summary = replica.store.summaryOf(entry);
  const log = replica.accesses.of(summary.ticket);
  const more = { ...(log ? { accesses: log.accesses } : {}), ...(isAudit ? { audit: true } : {}) };
  put(
    step,
    send("acceptance-test-server", server, { kind: "memberAnswer", summary, changeDigest: entry.digest, ...more }),
  );
}
