/**
 * Records the votes of replicas and acceptance test servers on an attempt, and acts on the release rule after each one.
 * Replicas may lie or repeat themselves, so only the latest vote of each counts.
 */
import type {
  AcceptanceMessage,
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

/** Evidence arrives within 20 ms of a change; this long answers may diverge before the server is judged. */
export const DIVERGENCE_MS = 150;
/** A member's hint makes the regulator ask the masters at most this often. */
const HINT_REPEAT_MS = 300;
const READS_MAX = 2_048;
/** A member that has said nothing for this long, while others have, is taken for silent. */
const SILENT_MS = 200;
/** Members that are told once that a client waits for the masters report all changes at once for a second. */
const EXPEDITE_REPEAT_MS = 500;

/** Digits of a change that tell it from others for eyes. */
const CHANGE_DIGITS = 16;

const NO_ACCEPTANCE: ReadonlyMap<ServerName, AcceptanceVote> = new Map();

const isVotedOn = (request: PendingRequest): boolean =>
  request.state === "running" || request.state === "doomed" || request.state === "surviving";

export function onAnswer(regulator: LifecycleContext, from: Sender, message: AnswerMessage): void {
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

function voteOf(message: AnswerMessage, before: Vote | undefined): Vote {
  const { changeDigest, replyDigest, follows, durable, reads } = message;
  const verdict = message.verdict ?? (before?.changeDigest === changeDigest ? before.verdict : undefined);
  const vote: Draft<Vote> = { changeDigest, replyDigest, follows, durable };
  if (message.isEarlier) vote.isEarlier = true;
  if (verdict) vote.verdict = verdict;
  const kept = reads && reads.length <= READS_MAX ? reads : before?.reads;
  if (kept) vote.reads = kept;
  return vote;
}

/** Members repeat themselves: only what says something new is remembered. */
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
  { changeDigest, durable, verdict }: Pick<AnswerMessage, "changeDigest" | "durable" | "verdict">,
): Extract<RequestEventSeen, { kind: "acknowledged" }> {
  const change = changeDigest.slice(0, CHANGE_DIGITS);
  return verdict
    ? { kind: "acknowledged", attempt, server, change, durable, verdict }
    : { kind: "acknowledged", attempt, server, change, durable };
}

/** A member knows the id from another attempt: perhaps it was verified. Only the masters can say. */
function hintOfOutcome(regulator: LifecycleContext, request: PendingRequest): void {
  if (request.state === "ended" || regulator.step.now - request.hintAt < HINT_REPEAT_MS) return;
  request.hintAt = regulator.step.now;
  regulator.lifecycle.outcomeQuestions.add(request.requestId);
}

export function onAcceptance(regulator: LifecycleContext, from: Sender, message: AcceptanceMessage): void {
  const request = regulator.logs.pending(message.requestId);
  const attempt = request?.current;
  if (!request && onAuditVerdict(regulator, from.server, message)) return;
  if (!request || attempt?.number !== message.attempt) return;
  if (!attempt.designated.includes(from.server)) {
    // Whom an earlier regulator designated for what a settlement kept is not known here.
    if (!attempt.dispatch) return;
    // The same reply from several acceptance test servers is an alarm. Members send their votes to the designated
    // ones only and an execution server sends them none: the one that answers is not right.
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

/** With a ≥ 1 those that test at once disagree, or one could not test: all of the 2a+1 test. */
function designateRest(regulator: LifecycleContext, request: PendingRequest, attempt: Attempt): void {
  if (!attempt.dispatch || regulator.wanted?.profile !== "basic") return;
  const rest = attempt.testers.filter((server) => !attempt.designated.includes(server));
  if (rest.length > 0) designate(regulator, request, attempt, rest);
}

/**
 * Of t+1 members one may lie about when a change was made: it takes as many to blame the server of this attempt for it. Where no member
 * has named the change, it may be that of a regulator before, whose first attempt had the same number.
 */
function spareServer(request: PendingRequest, changeDigest: Digest): void {
  const { current: attempt } = request;
  const votes = [...(attempt?.votes.values() ?? [])].filter((vote) => vote.changeDigest === changeDigest);
  const ofThisTime = votes.filter(({ isEarlier }) => !isEarlier).length;
  if (!attempt || (votes.length > 0 && ofThisTime === votes.length)) return;
  if (ofThisTime >= weakQuorum(faultsToleratedBy(attempt.homeMembers.length))) return;
  request.current = { ...attempt, server: "", incarnation: "" };
}

/** May the reply leave, did the attempt fail, or what is missing? */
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
    readOnly: request.readOnly,
    homeMembers: attempt.homeMembers,
    members: attempt.members,
    votes: attempt.votes,
    acceptance: attempt.acceptance ?? NO_ACCEPTANCE,
    verdictsNeeded:
      attempt.testers.length > 0
        ? verdictsNeeded(attempt.testers)
        : weakQuorum(regulator.wanted?.acceptanceFaultsTolerated ?? 0),
    verified: verified && { digest: verified.change.digest, replyDigest: verified.replyDigest },
    isSettled: (digest) =>
      regulator.lifecycle.ancestors.has(digest) || regulator.lifecycle.ancestors.isHead(digest, request.clusters),
  });
  // It may be void by now: what the masters were asked to make invalid is released by their decision alone.
  const isHeldBack = judgement.kind === "release" && judgement.by === "all-members";
  return isHeldBack && judgement.changeDigest === request.invalidated ? { kind: "needVerdicts" } : judgement;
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
      if (request.readOnly || regulator.step.now >= regulator.lifecycle.expeditedAt + EXPEDITE_REPEAT_MS)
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
  request.ending = { kind: "reply", reply, changeDigest, by };
  advance(regulator, request, "released");
}

/**
 * A reply that waits for the masters, because a member has been silent: the others report the change at once. Each read-only request
 * needs that, whose decision is only possible while nothing newer is verified (docs/PROTOCOL.md §3.4); others are in the next report
 * anyhow, and one of them has all that follow reported without delay.
 */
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

/** The masters decided for this request id: the reply is final, whatever was being found out about it. */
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
