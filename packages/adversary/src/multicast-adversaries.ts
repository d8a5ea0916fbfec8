/**
 * Compromised execution servers that equivocate, or send replicas too little or too much (drills A4, A5, A6, A16, A17,
 * A22). The seed picks the behaviour for each batch. Colluding processes know what was sent.
 */

import { digestEvidence, summarize } from "@redoubt/protocol";
import type { AnyMessage, Batch, ChangeRecord, Digest, EvidenceMessage, ServerName } from "@redoubt/shared";
import { chance, type SeededAdversaryFactory, type SeededAdversaryTools } from "./adversary.ts";
import {
  altered,
  anyEntry,
  bendingEntries,
  changeOf,
  Decisions,
  isApplicationChange,
  membersOf,
  replacing,
} from "./batches.ts";
import { trySummarize } from "./conspiracy.ts";

const REMEMBERED_MAX = 4_096;

/** The members that receive the other variant; `undefined` if all receive the same one. */
type Split = { readonly others: ReadonlySet<ServerName>; readonly story: Batch } | "none";

const splitting =
  (
    id: string,
    title: string,
    share: number,
    chooseOthers: (tools: SeededAdversaryTools, record: ChangeRecord) => Iterable<ServerName>,
  ): SeededAdversaryFactory =>
  (tools) => {
    const splits = new Decisions<Split>();
    const other = new Map<Digest, { readonly digest: Digest; readonly members: ReadonlySet<ServerName> }>();
    const split = (batch: Batch): Split => {
      const truth = chance(tools, share) ? trySummarize(tools.hasher, batch) : undefined;
      if (!truth) return "none";
      const entry = anyEntry(tools, batch);
      const story = replacing(tools.hasher, batch, entry, altered(entry));
      const others = new Set(chooseOthers(tools, entry));
      tools.conspiracy.tell(tools.hasher, batch);
      tools.conspiracy.tell(tools.hasher, story);
      if (other.size < REMEMBERED_MAX)
        other.set(truth.digest, { digest: summarize(tools.hasher, story).digest, members: others });
      return { others, story };
    };
    return {
      id,
      title,
      bendMessage(to, message): readonly AnyMessage[] {
        if (isApplicationChange(message)) {
          const { batch } = message;
          const choice = splits.of(batch[0], () => split(batch));
          return choice !== "none" && choice.others.has(to) ? [changeOf(choice.story)] : [message];
        }
        return message.kind === "evidence" ? [resigned(tools, to, message, other)] : [message];
      },
    };
  };

/** Signs each recipient's variant, so that one signature alone proves nothing against it. */
function resigned(
  tools: SeededAdversaryTools,
  to: ServerName,
  message: EvidenceMessage,
  other: ReadonlyMap<Digest, { readonly digest: Digest; readonly members: ReadonlySet<ServerName> }>,
): EvidenceMessage {
  if (!message.digests.some((digest) => other.get(digest)?.members.has(to))) return message;
  const digests = message.digests.map((digest) => {
    const told = other.get(digest);
    return told?.members.has(to) ? told.digest : digest;
  });
  return { kind: "evidence", digests, signature: tools.sign(digestEvidence(tools.hasher, digests)) };
}

export const equivocateAtWill = splitting("A4", "another change set for some replicas", 0.4, (tools, record) => {
  const members = membersOf(record);
  const some = members.filter(() => chance(tools, 0.5));
  return some.length > 0 && some.length < members.length ? some : members.slice(0, 1);
});

/** Accomplices and just enough others to make t+1 receive X; all the rest receive Y. */
export const quorumAndOthers = splitting(
  "A6",
  "one change set for t+1 replicas, another for the rest",
  0.5,
  (tools, record) => {
    const members = membersOf(record);
    const { accomplices } = tools.conspiracy;
    const sorted = [...members].sort((one, other) => Number(accomplices.has(other)) - Number(accomplices.has(one)));
    return sorted.slice(record.ticket.body.faultsTolerated + 1);
  },
);

/** Accomplices always receive the other variant, and nobody else does. */
export const whisper = splitting("A4", "another change set for accomplices only", 1, (tools, record) =>
  membersOf(record).filter((member) => tools.conspiracy.accomplices.has(member)),
);

/** Sends a batch to only t members, accomplices first; sometimes only to the accomplices. */
export const partialAtWill: SeededAdversaryFactory = (tools) => {
  const heard = new Decisions<ReadonlySet<ServerName> | "all">();
  const choose = (batch: Batch): ReadonlySet<ServerName> | "all" => {
    if (!chance(tools, 0.4)) return "all";
    const { accomplices } = tools.conspiracy;
    tools.conspiracy.tell(tools.hasher, batch);
    const [record] = batch;
    const members = [...membersOf(record)].sort(
      (one, other) => Number(accomplices.has(other)) - Number(accomplices.has(one)) || tools.random() - 0.5,
    );
    return new Set(members.slice(0, Math.floor(tools.random() * (record.ticket.body.faultsTolerated + 1))));
  };
  return {
    id: "A5",
    title: "change set to at most t replicas",
    bendMessage(to, message): readonly AnyMessage[] {
      if (!isApplicationChange(message)) return [message];
      const hearing = heard.of(message.batch[0], () => choose(message.batch));
      return hearing === "all" || hearing.has(to) ? [message] : [];
    },
  };
};

/** Sends a batch to some of the members, then crashes. */
export const dieAfterChange: SeededAdversaryFactory = (tools) => {
  let countdown = 1 + Math.floor(tools.random() * 60);
  let isDead = false;
  return {
    id: "A16",
    title: "death between the change sets for two replicas",
    bendMessage(_to, message): readonly AnyMessage[] {
      if (isDead) return [];
      if (!isApplicationChange(message) || --countdown > 0) return [message];
      isDead = true;
      tools.die();
      return chance(tools, 0.5) ? [message] : [];
    },
  };
};

/** Sends some replies without their writes, or sends nothing. */
export const replyWithoutWrites: SeededAdversaryFactory = (tools) => {
  const withheld = new Decisions<boolean>();
  const stripped = new Decisions<boolean>();
  const strip = bendingEntries(tools, (record) =>
    record.writes.length > 0 && stripped.of(record, () => chance(tools, 0.15)) ? { ...record, writes: [] } : record,
  );
  return {
    id: "A17",
    title: "a reply without its change set",
    bendMessage: (to, message) =>
      isApplicationChange(message) && withheld.of(message.batch[0], () => chance(tools, 0.15))
        ? []
        : strip(to, message),
  };
};

/** Repeats the correct reply to every member, and sends it as a shadow result to unassigned acceptance test servers. */
export const duplicateReplies: SeededAdversaryFactory = (tools) => {
  const done = new Decisions<boolean>();
  return {
    id: "A22",
    title: "a right reply to several acceptance test servers and several times",
    bendMessage(_to, message): readonly AnyMessage[] {
      if (!isApplicationChange(message) || !chance(tools, 0.3)) return [message];
      done.of(message.batch[0], () => {
        const record = anyEntry(tools, message.batch);
        const run = `invented/${record.ticket.body.requestId}`;
        for (const server of ["acceptance-test-server-1", "acceptance-test-server-2", "acceptance-test-server-3"])
          tools.send(server, "acceptance-test-server", { kind: "shadowResult", run, record });
        for (const member of membersOf(record))
          tools.send(member, "state-replica", { kind: "shadowResult", run, record });
        return true;
      });
      return [message, message, message];
    },
  };
};
