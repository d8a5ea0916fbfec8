/**
 * Records the votes of replicas and acceptance test servers on an attempt, and acts on the release rule after each one.
 * Replicas may lie or repeat themselves, so only the latest vote of each counts.
 */
import type {
  AcceptanceMessage,
  Answer,
  AnswerMessage,
  Digest,
  Draft,
  RequestEventSeen,
  RequestOutcome,
  ServerName,
} from "@redoubt/shared";
import type { Sender } from "../../../core.ts";
import { faultsToleratedBy, weakQuorum } from "../../../quorum.ts";
import {
  compareVotes,
  failAttempt,
  failUntestable,
  noteContradicted,
  noteMisbehaviour,
  noteVerdict,
  onAuditVerdict,
} from "../../attribution/index.ts";
import { append } from "../../context.ts";
import { askMember, isHeardWithin, verdictsNeeded } from "../../leases/index.ts";
import { type AcceptanceVote, type Attempt, note, type PendingRequest, type Vote } from "../../logs/index.ts";
import { advance, finishFetching } from "../advance.ts";
import type { LifecycleContext } from "../state.ts";
import { retryAfter } from "../timeouts/timers.ts";
import { designate } from "./designations.ts";
import { isDiverged, judgeRelease, type ReleaseJudgement } from "./release.ts";
import { askForReply, findReply, keepReply } from "./reply-texts.ts";
import { mayUseShortcut, noteSilent } from "./shortcut.ts";
import { onSurvivorVerdict } from "./survivors.ts";

/** How long answers may diverge before the server is judged. Evidence arrives within 20 ms of a change. */
export const DIVERGENCE_MS = 150;
/** A member's hint makes the regulator ask the masters at most this often. */
const HINT_REPEAT_MS = 300;
const READS_MAX = 2_048;
/** A member counts as silent after this long without a message while others respond. */
export const SILENT_MS = 200;
/** After one request to expedite, members report every change immediately for a second. */
const EXPEDITE_REPEAT_MS = 500;

/** Digits of a change digest shown in traces, enough for a reader to distinguish changes. */
const CHANGE_DIGITS = 16;

const NO_ACCEPTANCE: ReadonlyMap<ServerName, AcceptanceVote> = new Map();

const isVotedOn = (request: PendingRequest): boolean =>
  request.state === "running" || request.state === "doomed" || request.state === "surviving";

export function onAnswer(regulator: LifecycleContext, from: Sender, { answers }: AnswerMessage): void {
  for (const answer of answers) takeAnswer(regulator, from, answer);
}

function takeAnswer(regulator: LifecycleContext, from: Sender, message: Answer): void {
  if (regulator.lifecycle.survivors.byDigest.size > 0) onSurvivorVerdict(regulator, from.server, message);
  if (message.verdict) noteVerdict(regulator, from.server, message.requestId);
  const request = regulator.logs.pending(message.requestId);
  if (!request) {
    if (!message.known)
      regulator.logs.traces
        .of(message.requestId)
        ?.addLate(regulator.step.now, acknowledged(from.server, message.attempt, message));
    return;
  }
  const attempt = request.current;
  keepReply(regulator, request, from.server, message);
  if (request.state === "fetching") {
    finishFetching(regulator, request);
    return;
  }
  if (message.known || attempt?.number !== message.attempt) {
    hintOfOutcome(regulator, request);
    return;
  }
  if (!isVotedOn(request) || !attempt.members.includes(from.server)) return;
  const before = attempt.votes.get(from.server);
  const vote = voteOf(message, before);
  attempt.votes.set(from.server, vote);
  noteVote(regulator, request, from.server, vote, before);
  if (!attempt.divergence && isDiverged(attempt.votes)) noteDivergence(regulator, request, attempt);
  compareVotes(regulator, request, attempt);
  regulator.lifecycle.toJudge.add(request);
}

function voteOf(message: Answer, before: Vote | undefined): Vote {
  const { changeDigest, replyDigest, index, follows, durable, reads, work = before?.work } = message;
  const earlier = before?.changeDigest === changeDigest ? before : undefined;
  const verdict = message.verdict ?? earlier?.verdict;
  const notPassed = message.notPassed ?? earlier?.notPassed;
  const vote: Draft<Vote> = { changeDigest, replyDigest, index, notPassed, follows, durable, work };
  if (message.isEarlier || earlier?.isEarlier) vote.isEarlier = true;
  if (message.isDoubted) vote.isDoubted = true;
  if (verdict) vote.verdict = verdict;
  const kept = reads && reads.length <= READS_MAX ? reads : before?.reads;
  if (kept) vote.reads = kept;
  return vote;
}

/** Traces a vote only if it adds information, because members resend their answers. */
function noteVote(
  regulator: LifecycleContext,
  request: PendingRequest,
  server: ServerName,
  vote: Vote,
  before: Vote | undefined,
): void {
  const { changeDigest, durable, verdict } = vote;
  const isNews =
    before?.changeDigest !== changeDigest || before.durable !== durable || (before.verdict === undefined && verdict);
  if (isNews && request.current) note(regulator, request, acknowledged(server, request.current.number, vote));
}

function acknowledged(
  server: ServerName,
  attempt: number,
  { changeDigest, durable, verdict }: Pick<Answer, "changeDigest" | "durable" | "verdict">,
): Extract<RequestEventSeen, { kind: "acknowledged" }> {
  const change = changeDigest.slice(0, CHANGE_DIGITS);
  return verdict
    ? { kind: "acknowledged", attempt, server, change, durable, verdict }
    : { kind: "acknowledged", attempt, server, change, durable };
}

/** A member knows the ID from another attempt, which may have been verified. Only the masters know, so ask them. */
function hintOfOutcome(regulator: LifecycleContext, request: PendingRequest): void {
  if (request.state === "ended" || regulator.step.now - request.hintAt < HINT_REPEAT_MS) return;
  request.hintAt = regulator.step.now;
  regulator.lifecycle.outcomeQuestions.add(request.requestId);
}

export function onAcceptance(regulator: LifecycleContext, from: Sender, message: AcceptanceMessage): void {
  onSurvivorVerdict(regulator, from.server, message);
  const request = regulator.logs.pending(message.requestId);
  const attempt = request?.current;
  if (!request && onAuditVerdict(regulator, from.server, message)) return;
  if (!request || attempt?.number !== message.attempt) return;
  if (!attempt.designated.includes(from.server)) {
    // For a surviving change, this regulator does not know which servers its predecessor designated.
    if (!attempt.dispatch) return;
    // A reply from an undesignated acceptance test server raises an alarm. Members send votes only to designated
    // servers and execution servers send none, so the server that answers is faulty.
    noteMisbehaviour(regulator, {
      server: from.server,
      component: "acceptance-test-server",
      act: "duplicate-reply",
      reporter: regulator.settings.self,
      requestId: request.requestId,
      attempt: attempt.number,
      changeDigests: [message.changeDigest],
      detail: "verdict of an acceptance test server that was not designated",
    });
    return;
  }
  keepReply(regulator, request, from.server, message);
  if (!isVotedOn(request)) return;
  const { changeDigest, replyDigest, verdict, reads } = message;
  if (!attempt.acceptance?.has(from.server))
    note(regulator, request, { kind: "tested", attempt: attempt.number, server: from.server, verdict });
  attempt.acceptance ??= new Map();
  attempt.acceptance.set(from.server, { changeDigest, replyDigest, verdict, ...(reads ? { reads } : {}) });
  if (verdict.kind !== "pass") designateRest(regulator, request, attempt);
  regulator.lifecycle.toJudge.add(request);
}

/** With a ≥ 1, asks all 2a+1 servers when the first testers disagree or one could not test. */
function designateRest(regulator: LifecycleContext, request: PendingRequest, attempt: Attempt): void {
  if (!attempt.dispatch || regulator.wanted?.profile !== "basic") return;
  const rest = attempt.testers.filter((server) => !attempt.designated.includes(server));
  if (rest.length > 0) designate(regulator, request, attempt, rest);
}

/**
 * A member may lie about when a change was made, so t+1 must agree before this attempt's server is blamed for it. If no
 * member has named the change, it may stem from a previous regulator's attempt with the same number.
 */
function spareServer(request: PendingRequest, changeDigest: Digest): void {
  const { current: attempt } = request;
  const votes = [...(attempt?.votes.values() ?? [])].filter((vote) => vote.changeDigest === changeDigest);
  const ofThisTime = votes.filter(({ isEarlier }) => !isEarlier).length;
  if (!attempt || (votes.length > 0 && ofThisTime === votes.length)) return;
  if (ofThisTime >= weakQuorum(faultsToleratedBy(attempt.homeMembers.length))) return;
  request.current = { ...attempt, server: "", incarnation: "" };
}

/** Decides whether the reply may be released or the attempt failed, or else what is missing. */
export function judge(regulator: LifecycleContext, request: PendingRequest): ReleaseJudgement | undefined {
  const attempt = request.current;
  if (!attempt || !isVotedOn(request)) return undefined;
  const { verified } = request;
  // Most answers are not the last: nothing can be decided by fewer than t+1.
  if (!verified && !attempt.acceptance && 2 * attempt.votes.size <= attempt.homeMembers.length - 1)
    return { kind: "needVerdicts" };
  const judgement = judgeRelease({
    profile: regulator.wanted?.profile ?? "optimized",
    faultsTolerated: Math.floor((attempt.homeMembers.length - 1) / 2),
    readOnly: isInReadBatch(request),
    homeMembers: attempt.homeMembers,
    members: attempt.members,
    votes: attempt.votes,
    acceptance: attempt.acceptance ?? NO_ACCEPTANCE,
    verdictsNeeded:
      attempt.testers.length > 0
        ? verdictsNeeded(attempt.testers)
        : weakQuorum(regulator.wanted?.acceptanceFaultsTolerated ?? 0),
    verified: verified && { digest: verified.change.digest, replyDigest: verified.replyDigest },
    isSettled: (digest) => regulator.lifecycle.ancestors.has(digest),
  });
  if (isHeldBack(regulator, judgement)) return { kind: "needVerdicts" };
  const isShortcut = judgement.kind === "release" && judgement.by === "all-members" && !isInReadBatch(request);
  return isShortcut && !mayUseShortcut(regulator)
    ? { kind: "needMembers", changeDigest: judgement.changeDigest, missing: [] }
    : judgement;
}

const isInReadBatch = ({ isForReadBatch, survivor }: PendingRequest): boolean =>
  isForReadBatch && survivor === undefined;

/** A batch whose abort was requested may already be aborted, and one with a released reply must never be. */
function isHeldBack({ attribution: { fates } }: LifecycleContext, judgement: ReleaseJudgement): boolean {
  if (judgement.kind === "release") return judgement.by === "all-members" && fates.isHeldBack(judgement.changeDigest);
  return (judgement.kind === "fail" || judgement.kind === "untestable") && fates.isReleased(judgement.changeDigest);
}

/** Acts on the judgement. */
export function judgeAndAct(regulator: LifecycleContext, request: PendingRequest): void {
  const judgement = judge(regulator, request);
  switch (judgement?.kind) {
    case "release":
      release(regulator, request, judgement);
      return;
    case "fail":
      noteContradicted(regulator, request, judgement.changeDigest);
      spareServer(request, judgement.changeDigest);
      failAttempt(regulator, request, {
        detector: "acceptance-test",
        check: judgement.check,
        detail: judgement.detail,
        reads: judgement.reads,
        change: judgement.changeDigest,
      });
      return;
    case "untestable":
      failUntestable(regulator, request, judgement.changeDigest, judgement.detail);
      return;
    case "needAncestors":
      awaitAncestors(regulator, request, judgement.ancestors);
      return;
    case "needMembers":
      for (const member of judgement.missing)
        if (!isHeardWithin(regulator, member, SILENT_MS)) noteSilent(regulator, member);
      if (!request.isForReadBatch && regulator.step.now >= regulator.lifecycle.expeditedAt + EXPEDITE_REPEAT_MS)
        escalateIfSilent(regulator, request, judgement.missing);
      return;
    default:
  }
}

function release(
  regulator: LifecycleContext,
  request: PendingRequest,
  judgement: Extract<ReleaseJudgement, { kind: "release" }>,
): void {
  const { changeDigest, replyDigest, by } = judgement;
  const reply = findReply(request, replyDigest);
  if (reply === undefined) {
    if (request.current?.replyAsked === false) {
      request.current.replyAsked = true;
      askForReply(regulator, request);
    }
    return;
  }
  if (by === "all-members" && !isInReadBatch(request))
    regulator.lifecycle.shortcut.released.set(changeDigest, request.home);
  request.ending = { kind: "reply", reply, changeDigest, by };
  advance(regulator, request, "released");
}

/** When a silent member makes a reply wait for the masters, asks the others to report this batch and the next ones at once. */
function escalateIfSilent(regulator: LifecycleContext, request: PendingRequest, missing: readonly ServerName[]): void {
  const { current, requestId } = request;
  if (!current || current.escalated || missing.some((member) => isHeardWithin(regulator, member, SILENT_MS))) return;
  current.escalated = true;
  regulator.lifecycle.expeditedAt = regulator.step.now;
  for (const member of current.votes.keys())
    askMember(regulator, member, { requestId, attempt: current.number, test: false, reply: false, escalate: true });
}

function awaitAncestors(regulator: LifecycleContext, request: PendingRequest, ancestors: readonly Digest[]): void {
  for (const digest of request.awaited) regulator.lifecycle.ancestors.forget(digest, request);
  for (const digest of ancestors) regulator.lifecycle.ancestors.waitFor(digest, request);
  request.awaited = ancestors;
}

/** The masters verified this request ID. The reply is final, regardless of any attribution in progress. */
export function applyVerified(
  regulator: LifecycleContext,
  request: PendingRequest,
  outcome: Extract<RequestOutcome, { kind: "verified" }>,
): void {
  request.verified = { change: outcome.change, replyDigest: outcome.replyDigest };
  if (request.attempt < outcome.change.attempt) {
    request.attempt = outcome.change.attempt;
    append(regulator, { kind: "attempt", requestId: request.requestId, attempt: request.attempt });
  }
  advance(regulator, request, "verified");
}

function noteDivergence(regulator: LifecycleContext, request: PendingRequest, attempt: Attempt): void {
  attempt.divergence = { since: regulator.step.now, judged: false, signed: new Set() };
  for (const member of attempt.members) {
    askMember(regulator, member, {
      requestId: request.requestId,
      attempt: attempt.number,
      test: false,
      reply: false,
      escalate: false,
    });
  }
  retryAfter(regulator, request, DIVERGENCE_MS);
}
