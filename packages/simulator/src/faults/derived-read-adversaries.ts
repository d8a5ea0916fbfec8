/** Replicas that lie about derived reads. Colluding ones tell the same lies. */
import { type Adversary, chance, changeFirstNumber, type SeededAdversaryFactory } from "@redoubt/adversary";
import { digestReply } from "@redoubt/protocol";
import { type Digest, type ReadAnswerMessage, type ReadResult, type ReadRound, trimOldest } from "@redoubt/shared";

const REMEMBERED_MAX = 1_024;

const bendingRounds =
  (bend: (round: ReadRound) => ReadRound): Adversary["bendArrival"] =>
  (_from, message) => [message.kind === "readRound" ? { ...message, round: bend(message.round) } : message];

const bendingAnswers =
  (bend: (answer: ReadAnswerMessage) => ReadAnswerMessage[]): Adversary["bendMessage"] =>
  (_to, message) =>
    message.kind === "readAnswer" ? bend(message) : [message];

/** Sends a wrong reply, with its own digest or the right one, or claims that the read failed. */
export const forgedReads: SeededAdversaryFactory = (tools) => {
  const forge = (result: ReadResult): ReadResult => {
    const text = result.kind === "reply" ? changeFirstNumber(result.text ?? "", 1) : undefined;
    if (result.kind !== "reply" || text === undefined || chance(tools, 0.4)) return result;
    if (chance(tools, 0.2)) return { kind: "failed", check: "thrown", detail: "nothing was thrown", objects: [] };
    return { kind: "reply", text, digest: chance(tools, 0.2) ? result.digest : digestReply(tools.hasher, text) };
  };
  return {
    id: "R-forged-read",
    title: "a replica that forges the results of derived reads",
    bendArrival: bendingRounds((round) => ({ ...round, withTexts: true })),
    bendMessage: bendingAnswers((answer) => [
      { ...answer, results: answer.results.map(({ index, result }) => ({ index, result: forge(result) })) },
    ]),
  };
};

/** Reads as of the previous read point. */
export const earlierPoints: SeededAdversaryFactory = () => {
  let points: readonly Digest[] = [];
  return {
    id: "R-stale-read",
    title: "a replica that answers derived reads from an older state",
    bendArrival: bendingRounds((round) => {
      if (round.point !== points[0]) points = [round.point, ...points.slice(0, 1)];
      return { ...round, point: points[1] ?? round.point };
    }),
  };
};

/** Confirms every epoch, and answers a regulator whose epoch has ended with the replies that it gave before. */
export const loyalToFormer: SeededAdversaryFactory = () => {
  const rounds = new Map<string, ReadRound>();
  const replies = new Map<string, ReadResult>();
  return {
    id: "R-ended-epoch",
    title: "a replica that serves derived reads to a deposed regulator",
    bendArrival: bendingRounds((round) => {
      if (round.reads.length > 0) rounds.set(round.id, round);
      trimOldest(rounds, REMEMBERED_MAX);
      return { ...round, withTexts: true };
    }),
    bendMessage: bendingAnswers((answer) => {
      const results = (rounds.get(answer.round)?.reads ?? []).flatMap(({ index, operation, input }) => {
        const question = `${answer.round.split("/")[0]} ${operation} ${input}`;
        const own = answer.results.find((each) => each.index === index)?.result;
        if (own?.kind === "reply") replies.set(question, own);
        const result = replies.get(question);
        return result ? [{ index, result }] : [];
      });
      trimOldest(replies, REMEMBERED_MAX);
      return [answer.isCurrent ? answer : { ...answer, isCurrent: true, results }];
    }),
  };
};

/** Like a replica of a release without derived reads, or one that answers only now and then. */
export const ignoredReads: SeededAdversaryFactory = (tools) => {
  const share = chance(tools, 0.5) ? 1 : 0.7;
  return {
    id: "R-silent-read",
    title: "a replica that does not answer derived reads",
    bendMessage: bendingAnswers((answer) => (chance(tools, share) ? [] : [answer])),
  };
};

export const DERIVED_READ_ADVERSARIES: readonly SeededAdversaryFactory[] = [
  forgedReads,
  earlierPoints,
  loyalToFormer,
  ignoredReads,
];

/** Leaves a row out of the results that it pins, or pins them as of the previous read point. */
export const forgedPins: SeededAdversaryFactory = (tools) => {
  const isStale = chance(tools, 0.5);
  let points: readonly Digest[] = [];
  return {
    id: "R-forged-pin",
    title: "a replica that forges the results of queries for an execution server",
    bendArrival(_from, message) {
      if (message.kind !== "pinRead" || !isStale) return [message];
      if (message.point !== points[0]) points = [message.point, ...points.slice(0, 1)];
      return [{ ...message, point: points[1] ?? message.point }];
    },
    bendMessage(_to, message) {
      if (message.kind !== "pinned" || !message.pin || isStale) return [message];
      const results = message.pin.results.replace(/"objects":\["[^"]*",/, '"objects":[');
      return [{ ...message, pin: { ...message.pin, results } }];
    },
  };
};
