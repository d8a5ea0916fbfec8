/** Builds and sends the messages in which this replica votes on a change to the regulator. */
import {
  type Answer,
  type Draft,
  LIMITS,
  type NotPassed,
  workOfReads,
  workOfWrites,
  ZERO_DIGEST,
} from "@redoubt/shared";
import { put, send } from "../../core.ts";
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
export type BatchAnswer = Pick<Answer, "changeDigest" | "follows" | "durable" | "isDoubted" | "notPassed">;

export function describeBatch(batch: StoredBatch): BatchAnswer {
  const follows = new Set(batch.summary.links.map((link) => link.follows));
  follows.delete(ZERO_DIGEST);
  return {
    changeDigest: batch.digest,
    follows: [...follows],
    durable: !batch.summary.terms.readOnly,
    isDoubted: batch.place !== undefined && !batch.place.isCleared,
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
  if (batch.isDoubted) answer.isDoubted = true;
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
