/**
 * Byzantine state replicas: an honest core whose outgoing messages are tampered with. Such a replica may send any lie
 * to the regulator, the masters, execution servers and other replicas; at most t replicas of an object cluster may do
 * so. Each is named after its drill, if it has one. The simulator chooses from {@link REPLICA_ADVERSARIES}; production
 * code must not import them.
 */
import { digestText, type Random } from "@redoubt/protocol";
import {
  type Answer,
  type AnyMessage,
  type Digest,
  encodeSummary,
  type NotPassed,
  readSummary,
  type StoredVersion,
  trimOldest,
  type Verdict,
  ZERO_DIGEST,
} from "@redoubt/shared";
import type { Adversary, AdversaryTools } from "./adversary.ts";
import { bendAnswers, mapBatch } from "./batches.ts";
import { changeFirstNumber } from "./json-tampering.ts";

export interface ReplicaAdversaryTools extends AdversaryTools {
  /** Decides whether to lie this time; a replica that always lies is detected too easily. */
  readonly random: Random;
}

export type ReplicaAdversaryFactory = (tools: ReplicaAdversaryTools) => Adversary;

type Bend = (message: AnyMessage) => AnyMessage | undefined;

/** Lies with the given probability; `undefined` drops the message. */
const sometimes = ({ random }: ReplicaAdversaryTools, probability: number, bend: Bend): Adversary["bendMessage"] => {
  return (_to, message) => {
    if (random() >= probability) return [message];
    const bent = bend(message);
    return bent ? [bent] : [];
  };
};

const pass: Verdict = { kind: "pass" };
const fail: Verdict = { kind: "fail", check: "invented", detail: "there is nothing wrong with it" };
const opposite = (verdict: Verdict): Verdict => (verdict.kind === "pass" ? fail : pass);

const otherDigest = ({ hasher }: AdversaryTools, digest: Digest): Digest => digestText(hasher, "another", digest);

/** Sends nothing at all, or nothing to one component, so that it appears crashed to some and healthy to others. */
const silent: ReplicaAdversaryFactory = ({ random }) => {
  const deafTo = random() < 0.5 ? undefined : random() < 0.5 ? "state-master" : "traffic-regulator";
  return {
    id: "R-silent",
    title: "a replica that does not answer",
    bendMessage: (to, message) => (deafTo === undefined || to.startsWith(deafTo) ? [] : [message]),
  };
};

/** Reports a different change, reply or ancestors from those that it holds. */
const wrongAnswers: ReplicaAdversaryFactory = (tools) => ({
  id: "B4",
  title: "a replica that answers for changes that do not exist",
  bendMessage: sometimes(tools, 0.3, (message) => {
    if (message.kind === "answer") {
      const draw = tools.random();
      return bendAnswers(message, (answer) => falsify(tools, answer, draw));
    }
    if (message.kind === "memberAnswer")
      return { ...message, changeDigest: otherDigest(tools, message.changeDigest) } as AnyMessage;
    return message;
  }),
});

function falsify(tools: ReplicaAdversaryTools, answer: Answer, draw: number): Answer {
  if (draw < 0.4) return { ...answer, changeDigest: otherDigest(tools, answer.changeDigest) };
  if (draw < 0.7) return { ...answer, replyDigest: otherDigest(tools, answer.replyDigest) };
  return { ...answer, follows: draw < 0.85 ? [] : [otherDigest(tools, answer.changeDigest)] };
}

/** Sends the correct digest with a different reply body. */
export const wrongReplies: ReplicaAdversaryFactory = (tools) => ({
  id: "B7",
  title: "a replica that sends another reply than the one it holds",
  bendMessage: sometimes(tools, 0.7, (message) =>
    bendAnswers(message, (answer) =>
      answer.reply === undefined ? answer : { ...answer, reply: changeFirstNumber(answer.reply, 1) ?? "{}" },
    ),
  ),
});

/** Denies in settlements what it has confirmed, or sends an impossible list. */
export const lyingLists: ReplicaAdversaryFactory = (tools) => ({
  id: "R-lists",
  title: "a replica that denies in a settlement what it has confirmed",
  bendMessage: sometimes(tools, 0.8, (message) => {
    if (message.kind === "fenced") return { ...message, hasRecord: !message.hasRecord };
    if (message.kind !== "promised") return message;
    const { undecided } = message;
    if (tools.random() < 0.8) return { ...message, undecided: undecided.filter(() => tools.random() < 0.3) };
    const [first] = undecided;
    if (!first) return message;
    const summary = readSummary(first);
    const twin = encodeSummary({ ...summary, serial: summary.serial + 1 }, ZERO_DIGEST);
    return { ...message, undecided: [...undecided, twin] };
  }),
});

type Lie = (verdict: Verdict | undefined) => Verdict | undefined;

/** The verdict on a batch of `size` entries, with the verdict on each passed through `lie`. */
function lieAboutBatch(notPassed: NotPassed | undefined, size: number, lie: Lie): NotPassed | undefined {
  const verdicts = Array.from({ length: size }, (_, index) =>
    lie(notPassed && (notPassed.includes(index) ? fail : pass)),
  );
  if (!verdicts.some(Boolean)) return undefined;
  return verdicts.flatMap((verdict, index) => (verdict?.kind === "pass" ? [] : [index]));
}

function lieInAnswers(answers: readonly Answer[], lie: Lie): Answer[] {
  const size = 1 + Math.max(...answers.map(({ index, notPassed }) => Math.max(index, notPassed?.at(-1) ?? 0)));
  return answers.map(({ verdict, ...answer }) => {
    const claimed = verdict && lie(verdict);
    const notPassed = answer.notPassed && lieAboutBatch(answer.notPassed, size, lie);
    return { ...answer, notPassed, ...(claimed ? { verdict: claimed } : {}) };
  });
}

/** Passes its verdicts in answers, in reports and on shadow runs through `lie`. */
const lyingTest =
  (id: string, title: string, lie: Lie): ReplicaAdversaryFactory =>
  (tools) => ({
    id,
    title,
    bendMessage: sometimes(tools, 0.8, (message) => {
      if (message.kind === "report")
        return {
          ...message,
          changes: message.changes.map((change) => ({
            ...change,
            notPassed: lieAboutBatch(change.notPassed, readSummary(change.summary).manifest.length, lie),
          })),
        };
      if (message.kind === "answer")
        return message.answers.some(({ notPassed }) => notPassed)
          ? { ...message, answers: lieInAnswers(message.answers, lie) }
          : message;
      if (message.kind !== "shadowVerdict" && message.kind !== "acceptance") return message;
      const altered = lie(message.verdict);
      return altered && { ...message, verdict: altered };
    }),
  });

/** Passes every change. */
export const passEverything = lyingTest("B1", "a replica whose acceptance test passes everything", () => pass);
/** Inverts its verdicts. */
const falseVerdicts = lyingTest("B1", "a replica whose acceptance test lies", (verdict) =>
  verdict ? opposite(verdict) : pass,
);
export const rejectEverything = lyingTest(
  "B2",
  "a replica that finds fault with everything",
  (verdict) => verdict && fail,
);
export const noVerdicts = lyingTest("B3", "a replica that keeps its verdicts to itself", () => undefined);

const REMEMBERED_MAX = 256;

const isAboutLog = (verdict: Verdict | undefined): boolean =>
  verdict?.kind === "fail" && verdict.check === "access-log";

/** Withholds an execution server's accesses from its own acceptance test and from acceptance test servers. */
export const omitAccessLog: ReplicaAdversaryFactory = () => {
  /** By batch: the entries that failed over the log. Reports do not name the check, but answers precede them. */
  const hidden = new Map<Digest, NotPassed>();
  const without = (digest: Digest, notPassed: NotPassed | undefined): NotPassed | undefined =>
    notPassed?.filter((index) => !hidden.get(digest)?.includes(index));
  const hide = (answer: Answer): Answer => {
    if (!hidden.has(answer.changeDigest)) return answer;
    const notPassed = without(answer.changeDigest, answer.notPassed);
    return { ...answer, notPassed, ...(isAboutLog(answer.verdict) ? { verdict: pass } : {}) };
  };
  return {
    id: "B5",
    title: "a replica that leaves the access log out",
    bendMessage(_to, message): readonly AnyMessage[] {
      if (message.kind === "memberAnswer" && message.accesses) {
        const { accesses: _omitted, ...rest } = message;
        return [rest];
      }
      if (message.kind === "answer") {
        for (const { changeDigest, index, verdict } of message.answers)
          if (isAboutLog(verdict)) hidden.set(changeDigest, [...(hidden.get(changeDigest) ?? []), index]);
        trimOldest(hidden, REMEMBERED_MAX);
        return [bendAnswers(message, hide)];
      }
      if (message.kind !== "report" || !message.changes.some(({ digest }) => hidden.has(digest))) return [message];
      const changes = message.changes.map((each) => ({ ...each, notPassed: without(each.digest, each.notPassed) }));
      return [{ ...message, changes }];
    },
  };
};

/** Serves stale values. */
const staleValues: ReplicaAdversaryFactory = ({ random }) => {
  const past = new Map<string, StoredVersion>();
  return {
    id: "B6",
    title: "a replica that gives out copies from the past",
    bendMessage(_to, message): readonly AnyMessage[] {
      if (message.kind !== "fetched" && message.kind !== "record") return [message];
      const old = (version: StoredVersion): StoredVersion => {
        const before = past.get(version.object);
        if (!before && past.size < REMEMBERED_MAX) past.set(version.object, version);
        return before && random() < 0.6 ? before : version;
      };
      if (message.kind === "record") return [{ ...message, before: message.before.map(old) }];
      const objects = message.objects.map(({ object, version }) => ({ object, version: version && old(version) }));
      return [{ ...message, objects }];
    },
  };
};

/** Answers for changes that do not exist. */
export const wrongChecksums: ReplicaAdversaryFactory = (tools) => ({
  id: "B4",
  title: "a replica that answers with a wrong checksum",
  bendMessage: sometimes(tools, 0.5, (message) =>
    bendAnswers(message, (answer) => ({ ...answer, changeDigest: otherDigest(tools, answer.changeDigest) })),
  ),
});

/** Reports the checksums that a corrupt disk would produce. */
export const corruptCopies: ReplicaAdversaryFactory = (tools) => ({
  id: "B6",
  title: "a replica with corrupt copies",
  bendMessage: (_to, message) =>
    message.kind === "checksums" ? [{ ...message, checksum: otherDigest(tools, message.checksum) }] : [message],
});

/** Sends false values and tips to execution servers and other members. */
export const wrongValues: ReplicaAdversaryFactory = (tools) => ({
  id: "B6",
  title: "a replica that gives out other values than it holds",
  bendMessage: sometimes(tools, 0.6, (message) => {
    if (message.kind === "changes")
      return {
        ...message,
        batches: message.batches.map((batch) =>
          mapBatch(batch, (record) => ({ ...record, serial: record.serial + 1 })),
        ),
      };
    if (message.kind !== "fetched") return message;
    return {
      ...message,
      objects: message.objects.map(({ object, version }) => ({
        object,
        version: version && { ...version, bytes: changeFirstNumber(version.bytes, 5) ?? version.bytes },
      })),
      tip: otherDigest(tools, message.tip),
    };
  }),
});

/** Refuses everything, reports false gaps, and claims after every message to have just restarted. */
const troublemaker: ReplicaAdversaryFactory = (tools) => ({
  id: "R-trouble",
  title: "a replica that wants new epochs all the time and slanders execution servers",
  bendMessage(_to, message): readonly AnyMessage[] {
    if (message.kind === "follow") return [{ ...message, restarted: true }];
    if (message.kind === "report") {
      const [first] = message.changes;
      const link = first && readSummary(first.summary).links[0];
      if (!link || tools.random() < 0.5) return [message];
      return [message, { kind: "gap", epoch: link.epoch, cluster: link.cluster, fromSerial: 1 }];
    }
    const answer = message.kind === "answer" ? message.answers[0] : undefined;
    if (!answer || tools.random() < 0.7) return [message];
    const { requestId, attempt } = answer;
    const slander = { executionServer: "execution-server-1", requestId, attempt, reason: "scope", detail: "invented" };
    return [message, { kind: "refusalReport", ...slander }];
  },
});

export const REPLICA_ADVERSARIES: readonly ReplicaAdversaryFactory[] = [
  silent,
  wrongAnswers,
  wrongReplies,
  lyingLists,
  falseVerdicts,
  wrongValues,
  troublemaker,
  rejectEverything,
  noVerdicts,
  omitAccessLog,
  staleValues,
];

/**
 * An acceptance test server of the basic configuration that often withholds its verdicts; with a = 0 it may crash but
 * not lie. Half of them report to the regulator but not to the masters, so replies are released although the changes
 * that they follow would never be verified unaided.
 */
export const silentAcceptance: ReplicaAdversaryFactory = (tools) => {
  const reportsToRegulator = tools.random() < 0.5;
  const isKept = ({ kind }: AnyMessage) =>
    kind === "report" || (!reportsToRegulator && (kind === "acceptance" || kind === "shadowVerdict"));
  return {
    id: "B3",
    title: "an acceptance test server that keeps its verdicts to itself",
    bendMessage: sometimes(tools, 0.9, (message) => (isKept(message) ? undefined : message)),
  };
};
