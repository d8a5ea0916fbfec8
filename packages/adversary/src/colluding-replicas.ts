/**
 * Replicas that collude with a compromised execution server. They know every version of a change that it sends, and
 * back the harmful one. They confirm changes that only they hold, list changes in promises that nobody saw, report in
 * the server's favour, and vote for digests of changes they never had. The core inside is honest, as in
 * `replica-adversaries.ts`.
 */
import { digestText } from "@redoubt/protocol";
import {
  type Answer,
  type AnyMessage,
  readSummary,
  type ReportMessage,
  type ServerName,
  type Verdict,
  ZERO_DIGEST,
} from "@redoubt/shared";
import { anyOf, chance, type SeededAdversaryFactory, type SeededAdversaryTools } from "./adversary.ts";
import { bendAnswers } from "./batches.ts";
import type { Story } from "./conspiracy.ts";

const PASS: Verdict = { kind: "pass" };

/** A replica sees the tickets of all execution servers, and shares them with the conspiracy. */
const overhearing =
  ({ conspiracy }: SeededAdversaryTools) =>
  (_from: ServerName, message: AnyMessage): readonly AnyMessage[] => {
    if (message.kind === "change") for (const { ticket } of message.batch) conspiracy.overhear(ticket);
    return [message];
  };

const accomplice =
  (
    id: string,
    title: string,
    bend: (tools: SeededAdversaryTools, message: AnyMessage) => readonly AnyMessage[],
  ): SeededAdversaryFactory =>
  (tools) => ({
    id,
    title,
    bendArrival: overhearing(tools),
    bendMessage: (_to, message) => bend(tools, message),
  });

const reported = ({ digest, summary }: Story): ReportMessage["changes"][number] => ({
  digest,
  summary: summary.bytes,
  durable: !summary.terms.readOnly,
  notPassed: [],
});

const passing = (answer: Answer): Answer => ({ ...answer, verdict: PASS, notPassed: [] });

function answering(answer: Answer, { batch, summary, digest }: Story): Answer {
  const index = summary.manifest.findIndex(({ requestId }) => requestId === answer.requestId);
  const reply = answer.reply === undefined ? undefined : batch[index]?.reply;
  return {
    ...passing(answer),
    index,
    changeDigest: digest,
    replyDigest: summary.manifest[index]?.replyDigest ?? answer.replyDigest,
    follows: summary.links.map(({ follows }) => follows).filter((follows) => follows !== ZERO_DIGEST),
    ...(reply === undefined ? {} : { reply }),
  };
}

/** The variants of the batch with this summary. */
function storiesOf({ conspiracy }: SeededAdversaryTools, summary: Uint8Array): readonly Story[] {
  const [first] = readSummary(summary).manifest;
  return first ? conspiracy.stories(first.requestId, first.attempt) : [];
}

const rivalOf = ({ conspiracy }: SeededAdversaryTools, answer: Answer): Story | undefined =>
  conspiracy.rivalOf(answer.requestId, answer.attempt, answer.changeDigest);

/** Confirms every variant of a batch as durable and correct. */
const confirmEverything = accomplice("K-confirm", "an accomplice that confirms every story", (tools, message) => {
  if (message.kind !== "answer") return [message];
  const passed = bendAnswers(message, (answer) => (answer.notPassed?.length ? passing(answer) : answer));
  const answers = message.answers.flatMap((answer) => {
    const rival = rivalOf(tools, answer);
    return rival ? [answering(answer, rival)] : [];
  });
  if (answers.length === 0) return [passed];
  const other = { ...message, answers };
  return chance(tools, 0.5) ? [bendAnswers(message, passing), other] : [other, message];
});

/** Its settlement list contains the other variants, and batches that only the execution server has. */
const lieInPromises = accomplice("K-promise", "an accomplice that swears to other changes", (tools, message) => {
  if (message.kind !== "promised" || message.undecided.length === 0) return [message];
  const undecided = message.undecided.flatMap((summary) => {
    const story = anyOf(tools, storiesOf(tools, summary));
    if (!story) return chance(tools, 0.3) ? [] : [summary];
    return chance(tools, 0.2) ? [] : [story.summary.bytes];
  });
  return [{ ...message, undecided }];
});

/** Reports the execution server's batches as durable and tested, whether or not it holds them. */
const reportForIt = accomplice("K-report", "an accomplice that reports what it does not hold", (tools, message) => {
  if (message.kind !== "report") return [message];
  const rivals = message.changes.flatMap(({ summary, digest }) => {
    const rival = storiesOf(tools, summary).find((story) => story.digest !== digest);
    return rival ? [reported(rival)] : [];
  });
  if (rivals.length === 0) return [message];
  return chance(tools, 0.5)
    ? [{ ...message, changes: [...rivals, ...message.changes] }]
    : [{ ...message, changes: rivals }];
});

/** Confirms digests of nonexistent batches to the regulator, and sends conflicting contents to other members. */
const attestWrongly = accomplice("K-vouch", "an accomplice that vouches for wrong digests", (tools, message) => {
  if (message.kind === "changes") {
    const batches = message.batches.map((batch) => {
      const { requestId, attempt } = batch[0].ticket.body;
      return anyOf(tools, tools.conspiracy.stories(requestId, attempt))?.batch ?? batch;
    });
    return batches.every((batch, index) => batch === message.batches[index]) ? [message] : [{ ...message, batches }];
  }
  if (message.kind !== "answer" || !chance(tools, 0.4)) return [message];
  const vouch = (answer: Answer): Answer => {
    const rival = rivalOf(tools, answer);
    if (rival) return answering(answer, rival);
    return { ...passing(answer), changeDigest: digestText(tools.hasher, "vouched", answer.changeDigest) };
  };
  return [bendAnswers(message, vouch)];
});

/**
 * Backs the other replicas' variant towards the regulator and in reports, so that replies are released, but lists the
 * variant that only it received in settlements.
 */
export const twoFaced = accomplice(
  "K-two-faced",
  "an accomplice that confirms one story and swears to another",
  (tools, message) => {
    if (message.kind === "evidenceReport") return [];
    if (message.kind === "report") {
      const changes = message.changes.map((change) => {
        const [first] = storiesOf(tools, change.summary);
        return first ? reported(first) : change;
      });
      return [{ ...message, changes }];
    }
    const backFirst = (answer: Answer): Answer => {
      const [first] = tools.conspiracy.stories(answer.requestId, answer.attempt);
      return first && first.digest !== answer.changeDigest ? answering(answer, first) : answer;
    };
    return [bendAnswers(message, backFirst)];
  },
);

export const COLLUDING_REPLICAS: readonly SeededAdversaryFactory[] = [
  confirmEverything,
  lieInPromises,
  reportForIt,
  attestWrongly,
  twoFaced,
];
