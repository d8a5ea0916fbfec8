/**
 * Builds and sends the messages in which this replica votes on a change: to the regulator, and to acceptance test
 * servers.
 */
import {
  type Answer,
  type Draft,
  LIMITS,
  type NotPassed,
  type ServerName,
  workOfReads,
  workOfWrites,
  ZERO_DIGEST,
} from "@redoubt/shared";
import { put, send } from "../../core.ts";
import { faultsToleratedBy, weakQuorum } from "../../quorum.ts";
import { namesLength } from "../../well-formed.ts";
import type { Replica, Step } from "../context.ts";
import type { ChangeEntry, StoredBatch } from "../storage/stored-batch.ts";

export interface AnswerOptions {
  readonly withReply: boolean;
  /** The regulator asked about another attempt. */
  readonly known: boolean;
  /** The attempt number is the same, but the change stems from an earlier admission or regulator. */
  readonly isEarlier?: boolean;
  readonly withWork?: boolean;
}

/** The part of an answer that all entries of a batch share. */
export type BatchAnswer = Pick<Answer, "changeDigest" | "follows" | "durable" | "notPassed">;

export function describeBatch(batch: StoredBatch): BatchAnswer {
  const follows = new Set(batch.summary.links.map((link) => link.follows));
  follows.delete(ZERO_DIGEST);
  return {
    changeDigest: batch.digest,
    follows: [...follows],
    durable: !batch.summary.terms.readOnly,
    notPassed: notPassedIn(batch),
  };
}

/** Undefined until some entry has a verdict. */
export const notPassedIn = ({ entries }: StoredBatch): NotPassed | undefined =>
  entries.some(({ verdict }) => verdict)
    ? entries.filter(({ verdict }) => verdict?.kind !== "pass").map(({ index }) => index)
    : undefined;

export function composeAnswer(
  { record, manifest, index, verdict, readCharacters }: ChangeEntry,
  batch: BatchAnswer,
  options: AnswerOptions,
): Answer {
  const answer: Draft<Answer> = {
    requestId: manifest.requestId,
    attempt: manifest.attempt,
    changeDigest: batch.changeDigest,
    replyDigest: manifest.replyDigest,
    index,
    follows: batch.follows,
    durable: batch.durable,
    notPassed: batch.notPassed,
    known: options.known,
  };
  if (options.withWork) {
    const written = record.writes.reduce((sum, { bytes }) => sum + bytes.length, 0);
    answer.work = workOfReads(record.reads.length, readCharacters) + workOfWrites(record.writes.length, written);
  }
  if (options.isEarlier) answer.isEarlier = true;
  if (verdict) answer.verdict = verdict;
  if (options.withReply) answer.reply = record.reply;
  if (verdict?.kind === "fail") answer.reads = record.reads;
  return answer;
}

/** Characters of replies and reads in one message. A character takes up to three bytes of its frame. */
const MESSAGE_CHARACTERS_MAX = 256 * 1024;

export function sendAnswers(replica: Replica, step: Step, answers: readonly Answer[]): void {
  let from = 0;
  let characters = 0;
  for (const [index, { reply, reads, verdict }] of answers.entries()) {
    characters += (reply?.length ?? 0) + (reads ? 64 * reads.length + namesLength(reads) : 0);
    if (verdict && verdict.kind !== "pass") characters += verdict.detail.length;
    const next = index + 1;
    if (next < answers.length && next - from < LIMITS.batchEntriesMax && characters < MESSAGE_CHARACTERS_MAX) continue;
    put(
      step,
      send("traffic-regulator", replica.regulator.server, { kind: "answer", answers: answers.slice(from, next) }),
    );
    from = next;
    characters = 0;
  }
}

/** Only the first tester sends the replies without being asked. */
export function answerBatch(replica: Replica, step: Step, batch: StoredBatch): void {
  const about = describeBatch(batch);
  const options = {
    withReply: batch.summary.terms.testers[0] === replica.configuration.self,
    known: false,
    withWork: true,
  };
  sendAnswers(
    replica,
    step,
    batch.entries.map((entry) => composeAnswer(entry, about, options)),
  );
}

/** Basic profile: the C1 vote towards the designated acceptance test servers. */
export function sendMemberAnswers(replica: Replica, step: Step, batch: StoredBatch): void {
  const { profile, testers } = batch.summary.terms;
  if (profile !== "basic") return;
  // Of the 2a+1 designated servers, a+1 suffice while they agree. Otherwise the regulator asks for more.
  for (const tester of testers.slice(0, weakQuorum(faultsToleratedBy(testers.length))))
    sendMemberAnswer(replica, step, batch, tester, false);
}

export function sendMemberAnswer(
  replica: Replica,
  step: Step,
  { digest, records, summary }: StoredBatch,
  server: ServerName,
  isAudit: boolean,
): void {
  const log = replica.accesses.of(records[0].ticket.body);
  const more = { ...(log ? { accesses: log.accesses } : {}), ...(isAudit ? { audit: true } : {}) };
  put(
    step,
    send("acceptance-test-server", server, {
      kind: "memberAnswer",
      summary: summary.bytes,
      changeDigest: digest,
      ...more,
    }),
  );
}
