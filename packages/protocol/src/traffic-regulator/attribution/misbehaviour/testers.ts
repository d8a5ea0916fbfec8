/**
 * Detects replicas that contradict t+1 others with a verdict or a reply text, or that withhold verdicts (drills B1, B2,
 * B3, B5, B7). Among t+1 equal answers, one comes from a correct replica. The dissenter is reported but not confirmed
 * faulty, because a compromised execution server can show replicas different accesses and so make correct testers
 * disagree.
 */
import type { AnswerMessage, Digest, MisbehaviourAct, ServerName } from "@redoubt/shared";
import { digestReply } from "../../../digests.ts";
import { weakQuorum } from "../../../quorum.ts";
import type { Attempt, PendingRequest, Vote } from "../../logs/index.ts";
import type { AttributionContext } from "../state.ts";
import { noteMisbehaviour } from "./misbehaviour.ts";

/** Checks based on each member's own observations, on which correct testers may occasionally disagree. */
const ACCESS_LOG_CHECK = "access-log";
const LOCAL_CHECKS: ReadonlySet<string> = new Set([ACCESS_LOG_CHECK, "confidentiality", "missing-evidence"]);
const LOCAL_CHECKS_TOLERATED = 8;
/** Allows for verdicts that are late because a machine is busy. */
const WITHHELD_TOLERATED = 4;
/** Only the retry whose delay is in this range counts, so that each attempt counts once. */
const OVERDUE_AFTER_MS = { above: 100, through: 200 };

const thresholdOf = ({ homeMembers }: Attempt): number => weakQuorum(Math.floor((homeMembers.length - 1) / 2));

/** Compares the attempt's votes. Called on every vote of a home member. */
export function compareVotes(regulator: AttributionContext, request: PendingRequest, attempt: Attempt): void {
  const threshold = thresholdOf(attempt);
  if (attempt.votes.size <= threshold || isUnanimous(attempt.votes)) return;
  for (const [member, vote] of attempt.votes) {
    if (!attempt.homeMembers.includes(member)) continue;
    compareVerdict(regulator, request, attempt, threshold, member, vote);
    const others = equals(attempt, vote.changeDigest).filter(([, other]) => other.replyDigest !== vote.replyDigest);
    if (others.length >= threshold && isOfOneMind(others))
      tell(regulator, request, attempt, member, "forged-reply", vote.changeDigest, {
        detail: "its reply for the change differs from that of t+1 replicas",
      });
  }
}

/** The fast path: votes are nearly always unanimous. */
function isUnanimous(votes: ReadonlyMap<ServerName, Vote>): boolean {
  let first: Vote | undefined;
  let seen: string | undefined;
  for (const vote of votes.values()) {
    first ??= vote;
    if (vote.replyDigest !== first.replyDigest) return false;
    if (vote.verdict && seen !== undefined && vote.verdict.kind !== seen) return false;
    seen ??= vote.verdict?.kind;
  }
  return true;
}

function compareVerdict(
  regulator: AttributionContext,
  request: PendingRequest,
  attempt: Attempt,
  threshold: number,
  member: ServerName,
  { verdict, changeDigest }: Vote,
): void {
  if (verdict?.kind !== "pass" && verdict?.kind !== "fail") return;
  const opposite = verdict.kind === "pass" ? "fail" : "pass";
  const against = equals(attempt, changeDigest).filter(([, other]) => other.verdict?.kind === opposite);
  if (against.length < threshold) return;
  const failing = verdict.kind === "fail" ? verdict : against.map(([, other]) => other.verdict).find(isFailure);
  const isLocal = failing !== undefined && LOCAL_CHECKS.has(failing.check);
  const hasNoLog = verdict.kind === "pass" && failing?.check === ACCESS_LOG_CHECK;
  tell(regulator, request, attempt, member, hasNoLog ? "omitted-log" : "false-verdict", changeDigest, {
    detail: `its verdict is ${verdict.kind}, that of ${against.map(([name]) => name).join(", ")} is ${opposite}`,
    tolerated: isLocal && !hasNoLog ? LOCAL_CHECKS_TOLERATED : 0,
  });
}

const isFailure = (verdict: Vote["verdict"]): verdict is Extract<Vote["verdict"], { kind: "fail" }> =>
  verdict?.kind === "fail";

const equals = ({ votes, homeMembers }: Attempt, changeDigest: Digest): [ServerName, Vote][] =>
  [...votes].filter(([member, vote]) => homeMembers.includes(member) && vote.changeDigest === changeDigest);

const isOfOneMind = (votes: readonly [ServerName, Vote][]): boolean =>
  votes.every(([, { replyDigest }]) => replyDigest === votes[0]?.[1].replyDigest);

/** True if the reply text matches its digest. A member that sends a mismatch is reported. */
export function checkReplyText(
  regulator: AttributionContext,
  request: PendingRequest,
  from: ServerName,
  { reply, replyDigest, changeDigest }: Pick<AnswerMessage, "reply" | "replyDigest" | "changeDigest">,
): boolean {
  if (reply === undefined) return false;
  if (digestReply(regulator.dependencies.hasher, reply) === replyDigest) return true;
  const { current } = request;
  if (current && regulator.wanted?.members.includes(from))
    tell(regulator, request, current, from, "forged-reply", changeDigest, {
      detail: "its reply text does not match the digest it reported",
      proven: true,
    });
  return false;
}

/** Called when verdicts are overdue. Records testers that hold the change but gave no verdict while another did. */
export function noteWithheldVerdicts(regulator: AttributionContext, request: PendingRequest, attempt: Attempt): void {
  const { above, through } = OVERDUE_AFTER_MS;
  if (request.retryDelayMs <= above || request.retryDelayMs > through) return;
  const hasSpoken = [...attempt.votes.values()].some(({ verdict }) => verdict !== undefined);
  if (!hasSpoken || regulator.wanted?.profile === "basic") return;
  for (const member of attempt.testers) {
    const vote = attempt.votes.get(member);
    if (!vote || vote.verdict) continue;
    tell(regulator, request, attempt, member, "withheld-verdict", vote.changeDigest, {
      detail: "it stores the change and must test it, but sent no verdict",
      tolerated: WITHHELD_TOLERATED,
    });
  }
}

function tell(
  regulator: AttributionContext,
  { requestId }: PendingRequest,
  { number }: Attempt,
  server: ServerName,
  act: MisbehaviourAct,
  changeDigest: Digest,
  what: { readonly detail: string; readonly tolerated?: number; readonly proven?: boolean },
): void {
  const reporter = regulator.settings.self;
  const who = { server, component: "state-replica", act, reporter } as const;
  noteMisbehaviour(regulator, { ...who, requestId, attempt: number, changeDigests: [changeDigest], ...what });
}
