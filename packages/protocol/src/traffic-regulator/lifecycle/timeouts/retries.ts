/**
 * Retries unanswered messages when a request's timer fires, and runs the regulator's periodic maintenance. Receivers
 * handle every retry idempotently.
 */

import type { ServerName } from "@redoubt/shared";
import { nextBeat } from "../../../beat.ts";
import { put } from "../../../core.ts";
import {
  expireRuns,
  judgeDivergenceNow,
  maintainLateness,
  noteWithheldVerdicts,
  probeCpu,
  reportVersions,
  reviewBreaker,
  startRuns,
} from "../../attribution/index.ts";
import { isPrimary, respond } from "../../context.ts";
import {
  type Ask,
  askMember,
  isHeardWithin,
  moveLeases,
  ping,
  reviewPlacement,
  sendClaim,
  sendTicketKey,
} from "../../leases/index.ts";
import { type Attempt, note, type PendingRequest } from "../../logs/index.ts";
import { problemResponse } from "../../problems.ts";
import { advance } from "../advance.ts";
import { follow } from "../decisions.ts";
import { dispatchAgain, dispatchWaiting } from "../dispatch.ts";
import { startGenesis } from "../genesis.ts";
import { maintainHeld } from "../holding.ts";
import { askOutcome, askToClose } from "../master-queries.ts";
import { DIVERGENCE_MS, judge, SILENT_MS } from "../release/answers.ts";
import { designate } from "../release/designations.ts";
import type { ReleaseJudgement } from "../release/release.ts";
import { askForReply } from "../release/reply-texts.ts";
import { noteDispute, reviewShortcut } from "../release/shortcut.ts";
import { askAboutSurvivors } from "../release/survivors.ts";
import type { LifecycleContext } from "../state.ts";
import { onDeadline } from "./missed-deadlines.ts";
import { watchQuorum } from "./quorum.ts";
import { FIRST_RETRY_MS, retryAdaptively, retryAfter, schedule } from "./timers.ts";

const RETRY_MAX_MS = 500;
/** Share of its timeout after which an attempt triggers a CPU probe of its server. */
const SUSPICIOUS_SHARE = 0.25;
/** How long a read waits for its last confirmations, and for verdicts, before it is repeated. */
const STUCK_READ_MS = 600;
const UNJUDGED_READ_MS = 2_000;
const REPLY_REPEAT_MS = 300;
/** Members do not store the reply to a read-only request, so after this long nobody has it. */
const LOST_REPLY_MS = 1_200;
const KEY_REPEAT_MS = 500;
const TRAFFIC_MS = 1_000;
/** Maximum number of expired replies evicted per round of maintenance. */
const FORGOTTEN_PER_ROUND_MAX = 4_096;
/** Minimum number of windows for which an ID is remembered as having had an outcome (docs/internals/protocol.md §7). */
const SEEN_WINDOWS = 7;
export const MAINTENANCE_MS = 100;
export const IDLE_MS = 300;
const REST_AFTER_MS = 10_000;
const RESTING_MS = 1_000;

export function runDueTimers(regulator: LifecycleContext): void {
  for (const { request } of regulator.lifecycle.deadlines.take(regulator.step.now)) {
    if (!request) continue;
    const { scheduledAt } = request;
    if (request.state === "ended" || scheduledAt === undefined || scheduledAt > regulator.step.now) continue;
    request.scheduledAt = undefined;
    onDue(regulator, request);
    if ((request.state as string) !== "ended") schedule(regulator, request);
  }
}

function onDue(regulator: LifecycleContext, request: PendingRequest): void {
  giveUpWaiting(regulator, request);
  const { current, retryAt } = request;
  if (current?.divergence && regulator.step.now >= current.divergence.since + DIVERGENCE_MS)
    judgeDivergenceNow(regulator, request, current);
  if (retryAt !== undefined && regulator.step.now >= retryAt) {
    request.retryAt = undefined;
    retry(regulator, request);
  }
  if (request.state === "running" && request.current && regulator.step.now >= request.current.deadlineAt)
    onDeadline(regulator, request, request.current);
}

/** Answers clients whose timeout has expired. The request itself continues. */
function giveUpWaiting(regulator: LifecycleContext, request: PendingRequest): void {
  const { exchanges, requestId } = request;
  for (let index = exchanges.length - 1; index >= 0; index--) {
    const waiting = exchanges[index];
    if (!waiting || waiting.expiresAt > regulator.step.now) continue;
    exchanges.splice(index, 1);
    regulator.logs.exchanges.delete(waiting.exchange);
    regulator.traffic.count("outcome-unknown");
    const detail = "Retry with the same Idempotency-Key.";
    const answer = problemResponse("outcome-unknown", { requestId, detail, retryAfterSeconds: 1 });
    respond(regulator, waiting.exchange, answer);
    const { status } = answer;
    const repeated = waiting.repeated ? 1 : 0;
    note(regulator, request, { kind: "answered", status, exchanges: 1, repeated, because: "patience" });
  }
}

function retry(regulator: LifecycleContext, request: PendingRequest): void {
  switch (request.state) {
    case "checking":
      askOutcome(regulator, request);
      return;
    case "running":
    case "surviving":
      askAgain(regulator, request);
      return;
    case "fetching":
      fetchAgain(regulator, request);
      return;
    case "closing":
      askToClose(regulator, request);
      return;
    default:
  }
}

function fetchAgain(regulator: LifecycleContext, request: PendingRequest): void {
  request.retryDelayMs += REPLY_REPEAT_MS;
  if (request.readOnly && request.retryDelayMs >= LOST_REPLY_MS) {
    request.verified = undefined;
    advance(regulator, request, "superseded");
    return;
  }
  askForReply(regulator, request);
  retryAfter(regulator, request, REPLY_REPEAT_MS);
}

/** Asks for whatever the release still needs, escalating with each retry. */
function askAgain(regulator: LifecycleContext, request: PendingRequest): void {
  const { current } = request;
  const judgement = judge(regulator, request);
  if (!current || !judgement) return;
  if (judgement.kind === "needMembers" || judgement.kind === "needVerdicts") noteSilence(regulator, current);
  if (isStuckRead(regulator, request, current, judgement)) {
    request.isForReadBatch = false;
    advance(regulator, request, "superseded");
    return;
  }
  if (request.state === "running") {
    dispatchAgain(regulator, current);
    if (regulator.step.now - current.startedAt >= SUSPICIOUS_SHARE * current.limitMs) probeCpu(regulator, current);
  }
  const isUrgent = request.retryDelayMs > 100 || request.state === "surviving";
  for (const member of current.members) {
    const vote = current.votes.get(member);
    if (!vote) {
      if (regulator.step.now - (regulator.leases.keySentAt.get(member) ?? Number.NEGATIVE_INFINITY) >= KEY_REPEAT_MS)
        sendTicketKey(regulator, member);
      ping(regulator, member);
    }
    const ask = questionTo(request, current, member, judgement, isUrgent);
    if (ask) askMember(regulator, member, ask);
  }
  if (isUrgent && judgement.kind === "needVerdicts") {
    noteDispute(regulator, current);
    noteWithheldVerdicts(regulator, request, current);
    designateNext(regulator, request, current);
  }
  request.retryDelayMs = Math.min(RETRY_MAX_MS, request.retryDelayMs * 2);
  retryAdaptively(regulator, request, request.retryDelayMs);
}

/** A member is silent if another has answered this attempt, and nothing has come from it for a while. */
function noteSilence(regulator: LifecycleContext, { members, votes, startedAt }: Attempt): void {
  if (votes.size === 0 || regulator.step.now - startedAt < FIRST_RETRY_MS) return;
  for (const member of members)
    if (!votes.has(member) && !isHeardWithin(regulator, member, SILENT_MS)) regulator.leases.silent.add(member);
}

/**
 * True for a read that some members confirmed, but that a read batch cannot release: one member is silent, has restarted or
 * refused it. A read has no effects, so it is repeated in a write batch, which the masters can verify.
 */
function isStuckRead(
  { step: { now }, leases: { silent } }: LifecycleContext,
  { isForReadBatch, state }: PendingRequest,
  { startedAt, votes, members }: Attempt,
  { kind }: ReleaseJudgement,
): boolean {
  if (!isForReadBatch || state !== "running" || votes.size === 0) return false;
  if (members.some((member) => silent.has(member) && !votes.has(member))) return true;
  if (kind === "needVerdicts") return now - startedAt >= UNJUDGED_READ_MS;
  return kind === "needMembers" && now - startedAt >= STUCK_READ_MS;
}

function questionTo(
  request: PendingRequest,
  attempt: Attempt,
  member: ServerName,
  judgement: ReleaseJudgement,
  isUrgent: boolean,
): Ask | undefined {
  const vote = attempt.votes.get(member);
  const ask: Ask = {
    requestId: request.requestId,
    attempt: attempt.number,
    test: false,
    reply: false,
    escalate: false,
  };
  switch (judgement.kind) {
    case "needVerdicts": {
      const isTester = attempt.testers.includes(member);
      if (vote?.verdict && vote.verdict.kind !== "unable") return undefined;
      return { ...ask, test: isUrgent || isTester, reply: request.replies.size === 0 && (isUrgent || isTester) };
    }
    case "needMembers":
      return vote ? undefined : ask;
    case "release":
      return { ...ask, reply: true };
    default:
      return undefined;
  }
}

/** Basic profile: the acceptance test server is silent, so the next one is designated too (docs/internals/protocol.md §3). */
function designateNext(regulator: LifecycleContext, request: PendingRequest, attempt: Attempt): void {
  const { wanted } = regulator;
  if (wanted?.profile !== "basic" || attempt.votes.size === 0) return;
  const candidates = [...attempt.testers, ...wanted.acceptanceTestServers];
  const next = candidates.find((server) => !attempt.designated.includes(server));
  // If all are already designated, resend to all in case messages were lost.
  designate(regulator, request, attempt, next === undefined ? attempt.designated : [next]);
}

/** Periodic work that does not belong to a single request. */
export function runMaintenance(regulator: LifecycleContext): void {
  const { now } = regulator.step;
  const { link } = regulator.leases;
  const { settings } = regulator;
  if (now < regulator.lifecycle.maintenanceAt) return;
  maintainLateness(regulator, regulator.lifecycle.maintenanceAt);
  sendClaim(regulator);
  if (link.followDue(now)) follow(regulator);
  reviewPlacement(regulator);
  if (isPrimary(regulator) && regulator.leases.placement.domains.every((domain) => domain.settled && domain.epoch > 0))
    startGenesis(regulator);
  watchQuorum(regulator);
  reviewShortcut(regulator);
  askAboutSurvivors(regulator);
  expireRuns(regulator);
  if (moveLeases(regulator)) dispatchWaiting(regulator);
  startRuns(regulator);
  regulator.logs.seen.age(regulator.step.wall, SEEN_WINDOWS * settings.windowMs);
  reviewBreaker(regulator);
  maintainHeld(regulator);
  reportVersions(regulator);
  regulator.logs.forgetBefore(regulator.step.wall - settings.windowMs, FORGOTTEN_PER_ROUND_MAX);
  dispatchWaiting(regulator);
  if (now >= regulator.lifecycle.trafficAt && regulator.traffic.changed) {
    regulator.lifecycle.trafficAt = now + TRAFFIC_MS;
    const counters = regulator.traffic.report(gauges(regulator));
    for (const manager of settings.managers)
      put(regulator.step, {
        kind: "send",
        component: "configuration-manager",
        to: manager,
        message: { kind: "traffic", counters },
      });
  }
  regulator.lifecycle.maintenanceAt = nextMaintenance(regulator);
}

function nextMaintenance(regulator: LifecycleContext): number {
  const { step, lifecycle, logs } = regulator;
  if (!isIdle(regulator)) return step.now + MAINTENANCE_MS;
  const isResting =
    step.now >= lifecycle.lastActivityAt + REST_AFTER_MS && logs.held.size === 0 && !lifecycle.quorum.isMissing;
  return isResting ? nextBeat(step, RESTING_MS) : step.now + IDLE_MS;
}

/** Records activity, which ends the idle mode. */
export function markActivity({ lifecycle, step: { now } }: LifecycleContext): void {
  lifecycle.lastActivityAt = now;
  lifecycle.maintenanceAt = Math.min(lifecycle.maintenanceAt, now + IDLE_MS);
}

const isIdle = (regulator: LifecycleContext): boolean =>
  regulator.logs.counts.L3 === 0 &&
  isPrimary(regulator) &&
  regulator.leases.epochChanges.pending.size === 0 &&
  regulator.lifecycle.shortcut.isConfirmed;

function gauges(regulator: LifecycleContext): Record<string, number> {
  const { L1, L2, L3 } = regulator.logs.counts;
  const oldest = regulator.logs.oldestPending;
  return {
    "log.L1": L1,
    "log.L2": L2,
    "log.L3": L3,
    ...(oldest ? { oldestPendingMs: Math.max(0, Math.round(regulator.step.now - oldest.arrivedAt)) } : {}),
  };
}
