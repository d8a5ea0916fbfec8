/**
 * The release rule decides whether the reply of an attempt may be sent (docs/internals/protocol.md §3.4; invariant I2). It is a
 * pure function of what the regulator knows about the attempt.
 *
 * Up to t replicas may lie, so an answer counts only when t+1 replicas of the home cluster give it. The change must
 * also be stored on every replica, not just a quorum: only then does each later settlement find a correct replica that
 * has it (I3). A batch is verified or aborted as a whole, so no reply leaves before every entry has passed.
 */
import type { Digest, NotPassed, Profile, ServerName, VersionReference } from "@redoubt/shared";
import { isPassedBefore, isPassedThroughout } from "../../../batch-verdicts.ts";
import { weakQuorum } from "../../../quorum.ts";
import { attestedFailure } from "../../attribution/index.ts";
import type { AcceptanceVote, Vote } from "../../logs/index.ts";

export interface ReleaseQuestion {
  readonly profile: Profile;
  readonly faultsTolerated: number;
  /** The attempt is in a read batch, which members confirm without storing it. */
  readonly readOnly: boolean;
  /** Members of the home object cluster in the ticket's epoch. */
  readonly homeMembers: readonly ServerName[];
  /** Members of all the ticket's object clusters. */
  readonly members: readonly ServerName[];
  readonly votes: ReadonlyMap<ServerName, Vote>;
  readonly acceptance: ReadonlyMap<ServerName, AcceptanceVote>;
  /** Basic: equal verdicts of designated acceptance test servers that decide, a+1. Default 1. */
  readonly verdictsNeeded?: number;
  /** The masters' decision on this request id, when there is one. */
  readonly verified?: { readonly digest: Digest; readonly replyDigest: Digest } | undefined;
  /** Released or verified already. */
  isSettled(digest: Digest): boolean;
}

export type ReleaseJudgement =
  | {
      readonly kind: "release";
      readonly changeDigest: Digest;
      readonly replyDigest: Digest;
      readonly by: "all-members" | "masters";
    }
  | {
      readonly kind: "fail";
      readonly changeDigest: Digest;
      readonly check: string;
      readonly detail: string;
      readonly reads: readonly VersionReference[];
    }
  /** The acceptance test crashed on enough servers. This implicates nobody (drill A36). */
  | { readonly kind: "untestable"; readonly changeDigest: Digest; readonly detail: string }
  /** (a) is missing. */
  | { readonly kind: "needVerdicts" }
  /** (a) holds, (b) does not. */
  | { readonly kind: "needMembers"; readonly changeDigest: Digest; readonly missing: readonly ServerName[] }
  /** (a) and (b) hold, (c) does not. */
  | { readonly kind: "needAncestors"; readonly changeDigest: Digest; readonly ancestors: readonly Digest[] };

type Failure = Extract<ReleaseJudgement, { kind: "fail" | "untestable" }>;

const MASTERS_SUFFICE = "masters";

export function judgeRelease(question: ReleaseQuestion): ReleaseJudgement {
  const { verified, faultsTolerated } = question;
  if (verified) {
    return { kind: "release", changeDigest: verified.digest, replyDigest: verified.replyDigest, by: MASTERS_SUFFICE };
  }
  const needed = weakQuorum(faultsTolerated);
  const groups = groupVotes(question);
  const failed = findFailure(question, groups, needed);
  if (failed) return whenFirstInChain(question, groups, failed, needed);
  const accepted = groups.find((group) => isAccepted(question, group, needed));
  if (!accepted) return { kind: "needVerdicts" };
  const { changeDigest, replyDigest, follows } = accepted;
  const missing = question.members.filter((member) => !holds(question, member, changeDigest));
  if (missing.length > 0) return { kind: "needMembers", changeDigest, missing };
  if (isDoubted(question)) return { kind: "needMembers", changeDigest, missing };
  const ancestors = follows.filter((digest) => !question.isSettled(digest));
  if (ancestors.length > 0) return { kind: "needAncestors", changeDigest, ancestors };
  return { kind: "release", changeDigest, replyDigest, by: "all-members" };
}

/**
 * Only the chain's earliest failed entry is blamed, because later ones may have read its output (I9). They are aborted with
 * it and dispatched again.
 */
function whenFirstInChain(
  question: ReleaseQuestion,
  groups: readonly VoteGroup[],
  failed: Failure,
  needed: number,
): ReleaseJudgement {
  const { changeDigest } = failed;
  const group = groups.find((each) => each.changeDigest === changeDigest && each.votes.length >= needed);
  // Acceptance test servers can answer before the members, who alone know what the change follows.
  if (!group) return { kind: "needVerdicts" };
  if (!question.readOnly && !isPassedBefore(verdictsOf(group), group.index, needed)) return { kind: "needVerdicts" };
  const ancestors = group.follows.filter((digest) => !question.isSettled(digest));
  return ancestors.length > 0 ? { kind: "needAncestors", changeDigest, ancestors } : failed;
}

const verdictsOf = ({ votes }: VoteGroup): NotPassed[] =>
  votes.map(({ notPassed }) => notPassed).filter((each) => each !== undefined);

/** Equal answers of home members: same batch, same position, same reply, same predecessors. */
interface VoteGroup {
  readonly changeDigest: Digest;
  readonly replyDigest: Digest;
  readonly index: number;
  readonly follows: readonly Digest[];
  readonly votes: Vote[];
}

function groupVotes({ homeMembers, votes }: ReleaseQuestion): VoteGroup[] {
  const groups: VoteGroup[] = [];
  for (const member of homeMembers) {
    const vote = votes.get(member);
    if (!vote) continue;
    const group = groups.find((candidate) => sameAnswer(candidate, vote));
    if (group) group.votes.push(vote);
    else {
      const { changeDigest, replyDigest, index, follows } = vote;
      groups.push({ changeDigest, replyDigest, index, follows, votes: [vote] });
    }
  }
  return groups;
}

function sameAnswer(group: VoteGroup, vote: Vote): boolean {
  return (
    group.changeDigest === vote.changeDigest &&
    group.replyDigest === vote.replyDigest &&
    group.index === vote.index &&
    areSame(group.follows, vote.follows)
  );
}

const areSame = (some: readonly Digest[], others: readonly Digest[]): boolean =>
  some.length === others.length && some.every((digest, index) => digest === others[index]);

function isAccepted(question: ReleaseQuestion, group: VoteGroup, needed: number): boolean {
  if (group.votes.length < needed) return false;
  if (question.profile === "basic") {
    const passes = [...question.acceptance.values()].filter(
      (vote) =>
        vote.verdict.kind === "pass" &&
        vote.changeDigest === group.changeDigest &&
        vote.replyDigest === group.replyDigest,
    );
    return passes.length >= (question.verdictsNeeded ?? 1);
  }
  const passes = group.votes.filter((vote) => vote.verdict?.kind === "pass").length;
  return passes >= needed && isPassedThroughout(verdictsOf(group), needed);
}

function holds({ votes, readOnly }: ReleaseQuestion, member: ServerName, changeDigest: Digest): boolean {
  const vote = votes.get(member);
  return vote !== undefined && vote.changeDigest === changeDigest && (vote.durable || readOnly);
}

/** Such a member could later help to fail the batch, before a regulator that does not know of the release. */
const isDoubted = ({ members, votes }: ReleaseQuestion): boolean =>
  members.some((member) => votes.get(member)?.isDoubted);

function findFailure(question: ReleaseQuestion, groups: readonly VoteGroup[], needed: number): Failure | undefined {
  if (question.profile === "basic") return findBasicFailure(question, needed);
  for (const { changeDigest, votes } of groups) {
    const fails = votes.filter((vote) => vote.verdict?.kind === "fail");
    const [first] = fails;
    if (fails.length >= needed && first?.verdict?.kind === "fail") {
      const { check, detail } = attestedFailure(first.verdict, fails, needed);
      return { kind: "fail", changeDigest, check, detail, reads: attestedReads(fails, needed) };
    }
    const unable = votes.filter((vote) => vote.verdict?.kind === "unable");
    if (unable.length >= needed && unable[0]?.verdict?.kind === "unable")
      return { kind: "untestable", changeDigest, detail: unable[0].verdict.detail };
  }
  return undefined;
}

/**
 * A failure needs a+1 acceptance test servers (with a = 0 they only crash, so one is enough), but a test must crash on
 * two of them. At most a are compromised, whatever t is.
 */
function findBasicFailure({ acceptance, verdictsNeeded = 1 }: ReleaseQuestion, needed: number): Failure | undefined {
  let unable = 0;
  const fails = new Map<Digest, AcceptanceVote[]>();
  for (const vote of acceptance.values()) {
    const { verdict, changeDigest } = vote;
    if (verdict.kind === "unable" && ++unable >= Math.max(needed, verdictsNeeded))
      return { kind: "untestable", changeDigest, detail: verdict.detail };
    if (verdict.kind !== "fail") continue;
    const same = [...(fails.get(changeDigest) ?? []), vote];
    fails.set(changeDigest, same);
    const { check, detail } = attestedFailure(verdict, same, verdictsNeeded);
    if (same.length >= verdictsNeeded)
      return { kind: "fail", changeDigest, check, detail, reads: attestedReads(same, verdictsNeeded) };
  }
  return undefined;
}

/** The versions read, if t+1 of the failing answers name the same ones; else none (the shadow run reads the newest). */
function attestedReads(votes: readonly Pick<Vote, "reads">[], needed: number): readonly VersionReference[] {
  const counts = new Map<string, number>();
  for (const { reads } of votes) {
    if (!reads) continue;
    const text = reads.map(({ object, number, epoch, c1 }) => JSON.stringify([object, number, epoch, c1])).join();
    const count = (counts.get(text) ?? 0) + 1;
    if (count >= needed) return reads;
    counts.set(text, count);
  }
  return [];
}

/** What t+1 members say the change follows; empty when they do not agree. */
export function attestedFollows(
  votes: ReadonlyMap<ServerName, Vote>,
  changeDigest: Digest,
  faultsTolerated: number,
): readonly Digest[] {
  const claimed: (readonly Digest[])[] = [];
  for (const { changeDigest: digest, follows } of votes.values()) {
    if (digest !== changeDigest) continue;
    claimed.push(follows);
    if (claimed.filter((other) => areSame(other, follows)).length >= weakQuorum(faultsTolerated)) return follows;
  }
  return [];
}

/** True when members of any cluster name different changes for one attempt. */
export function isDiverged(votes: ReadonlyMap<ServerName, Vote>): boolean {
  let seen: Digest | undefined;
  for (const { changeDigest, isEarlier } of votes.values()) {
    // It was made for another ticket, which a member without history knows nothing about.
    if (isEarlier) continue;
    if (seen !== undefined && changeDigest !== seen) return true;
    seen = changeDigest;
  }
  return false;
}
