/**
 * Removes a request from L3. It moves to L2 with its reply, to L1 (`quarantining.ts`), or to no log if it had no attempt.
 * The record is journalled before the response is sent.
 */
import { type Digest, failureIn, isEndUser, ZERO_DIGEST } from "@redoubt/shared";
import { faultsToleratedBy } from "../../quorum.ts";
import { clearSuspicion, considerAudit, judgeDivergenceNow, noteInTime } from "../attribution/index.ts";
import { append, isPrimary, publish, respond } from "../context.ts";
import { laneFullResponse, noteVerified } from "../learning/index.ts";
import { type Completion, noteAnswered, type PendingRequest, type VerifiedEntry } from "../logs/index.ts";
import { expiredResponse, problemResponse } from "../problems.ts";
import type { RespondEffect, VerifiedRecord } from "../types.ts";
import { endFailedRead, noteVerifiedFailure } from "./confirmed-failures.ts";
import { dispatchOldest, dispatchWaiting, isReleasedByReviewer } from "./dispatch.ts";
import { advanceGenesis } from "./genesis.ts";
import { endQuarantined } from "./quarantining.ts";
import { attestedFollows } from "./release/release.ts";
import { contentTypeOf, splitReply } from "./release/reply-content.ts";
import { measure } from "./release/work.ts";
import type { LifecycleContext } from "./state.ts";
import { noteRelease } from "./timeouts/quorum.ts";

const UNREADABLE = { status: 500, bodyText: "" };

export function enterEnded(regulator: LifecycleContext, request: PendingRequest): void {
  const { ending, current } = request;
  for (const digest of request.awaited) regulator.lifecycle.ancestors.forget(digest, request);
  request.awaited = [];
  regulator.lifecycle.scheduler.end(request, regulator.step.now, measure(request));
  regulator.attribution.shadows.drop(request);
  regulator.logs.traces.keep(request.requestId, request.trace);
  clearSuspicion(regulator, request);
  if (ending?.kind === "reply") endVerified(regulator, request, ending);
  else if (ending?.kind === "readFailed") endFailedRead(regulator, request, ending.failure);
  else if (ending?.kind === "expired" || ending?.kind === "shed" || ending?.kind === "unpinned")
    endWithdrawn(regulator, request, ending.kind);
  else endQuarantined(regulator, request, ending?.kind === "held" ? ending.hold : undefined);
  for (const { exchange } of request.exchanges) regulator.logs.exchanges.delete(exchange);
  request.exchanges.length = 0;
  if (current) judgeDivergenceNow(regulator, request, current);
  if (isReleasedByReviewer(request)) dispatchWaiting(regulator);
  else dispatchOldest(regulator);
  if (request.internal === "genesis") advanceGenesis(regulator, request.requestId);
}

function endVerified(
  regulator: LifecycleContext,
  request: PendingRequest,
  ending: Extract<Completion, { kind: "reply" }>,
): void {
  const { requestId, record } = request;
  const failure = failureIn(ending.reply);
  const { status, bodyText } = failure
    ? noteVerifiedFailure(regulator, request, failure)
    : (splitReply(ending.reply) ?? UNREADABLE);
  // A bug may have moved it to L1.
  if (regulator.logs.pending(requestId)) logReply(regulator, request, status, bodyText);
  if (failure?.kind !== "bug") {
    if (!request.internal && !isEndUser(record.clientId)) regulator.attribution.establishedClients.add(record.clientId);
    regulator.attribution.versions.done.add(record, status);
    noteVerified(regulator, record, status);
  }
  regulator.traffic.count("released");
  considerAudit(regulator, request, ending.changeDigest);
  // Derived reads go on while writes are stuck, and must not hide that.
  if (ending.by !== "replicas") noteRelease(regulator);
  if (!request.internal) regulator.traffic.answered(regulator.step.now - request.arrivedAt + request.queuedMs);
  if (request.current) regulator.lifecycle.adaptiveTimeout.took(regulator.step.now - request.current.startedAt);
  noteInTime(regulator, request);
  publish(regulator, {
    kind: "released",
    requestId,
    operation: record.operation,
    attempt: request.verified?.change.attempt ?? request.current?.number ?? request.attempt,
    changeDigest: ending.changeDigest,
    by: ending.by,
  });
  if (isJournalled(request)) {
    moveReadPoint(regulator, request, ending.changeDigest);
    regulator.leases.lastReleased = { requestId, attempt: request.current?.number ?? request.attempt };
    regulator.leases.lastReleasedAt = regulator.step.now;
    regulator.attribution.fates.released(ending.changeDigest, requestId);
    settleChange(regulator, request, ending.changeDigest);
  }
  noteAnswered(regulator, request, replyResponse({ requestId, status, bodyText }, false).status, ending.by);
  for (const { exchange, repeated } of request.exchanges)
    respond(
      regulator,
      exchange,
      replyResponse({ requestId, status, bodyText }, repeated || request.firstAdmittedAt !== undefined),
    );
}

function logReply(regulator: LifecycleContext, request: PendingRequest, status: number, bodyText: string): void {
  const verified: VerifiedRecord = {
    kind: "verified",
    requestId: request.requestId,
    status,
    bodyText,
    at: Math.trunc(regulator.step.wall),
    ...(request.firstAdmittedAt === undefined ? {} : { admittedAt: request.firstAdmittedAt }),
  };
  append(regulator, verified);
  regulator.logs.verify(verified);
}

/** Batches of earlier epochs need no record: no read begins before the stream has verified them. */
function moveReadPoint({ leases, lifecycle }: LifecycleContext, request: PendingRequest, batch: Digest): void {
  const domain = leases.placement.domainOf(request.home);
  const isOfThisEpoch = request.abortedAfter === domain.epoch && request.firstAdmittedAt === undefined;
  if (!isOfThisEpoch || lifecycle.ancestors.has(batch)) return;
  const faultsTolerated = faultsToleratedBy(domain.members.length);
  const [follows = ZERO_DIGEST] = attestedFollows(request.current?.votes ?? new Map(), batch, faultsTolerated);
  lifecycle.reads.points.released(domain, batch, follows);
}

const isJournalled = ({ isForReadBatch, survivor }: PendingRequest): boolean =>
  !isForReadBatch || survivor !== undefined;

const WITHDRAWN_COUNTERS = {
  expired: "rejected.key-expired",
  shed: "rejected.lane-full",
  unpinned: "rejected.overload",
} as const;
const UNPINNED = "Too few replicas can answer this query at the moment, for example while they build its index.";

function endWithdrawn(
  regulator: LifecycleContext,
  request: PendingRequest,
  why: "expired" | "shed" | "unpinned",
): void {
  const { requestId, exchanges } = request;
  append(regulator, { kind: "withdrawn", requestId });
  regulator.logs.withdraw(requestId);
  regulator.traffic.count(WITHDRAWN_COUNTERS[why]);
  const answer =
    why === "shed"
      ? laneFullResponse(regulator, request.record)
      : why === "expired"
        ? expiredResponse(requestId, request.ending?.kind === "expired" && request.ending.isErased === true)
        : problemResponse("overloaded", { requestId, detail: UNPINNED, retryAfterSeconds: 1 });
  noteAnswered(regulator, request, answer.status, why === "expired" ? why : "overloaded");
  for (const { exchange } of exchanges) respond(regulator, exchange, answer);
}

/** The logged reply as an HTTP response, with the same body for every retry. */
export function replyResponse(
  { requestId, status, bodyText }: Pick<VerifiedEntry, "requestId" | "status" | "bodyText">,
  repeated: boolean,
): Omit<RespondEffect, "kind" | "exchange"> {
  if (status === UNREADABLE.status && bodyText === UNREADABLE.bodyText)
    return problemResponse("unreadable-reply", { requestId });
  const headers = { "content-type": contentTypeOf(status), "redoubt-request-id": requestId };
  return { status, headers: repeated ? { ...headers, "idempotent-replayed": "true" } : headers, bodyText };
}

export const isAdmitting = (regulator: LifecycleContext): boolean =>
  isPrimary(regulator) &&
  regulator.lifecycle.genesis.done &&
  (regulator.wanted?.version ?? 0) >= regulator.settings.configurationVersionMin;

/** Marks the batch and its predecessors as final: nothing is released or verified before its ancestors. */
export function settleChange(regulator: LifecycleContext, request: PendingRequest | undefined, digest: Digest): void {
  const { ancestors, toJudge } = regulator.lifecycle;
  for (const waiter of ancestors.settle(digest)) toJudge.add(waiter);
  const attempt = request?.current;
  if (!attempt) return;
  const faultsTolerated = Math.floor((attempt.homeMembers.length - 1) / 2);
  for (const follows of attestedFollows(attempt.votes, digest, faultsTolerated))
    for (const waiter of ancestors.settle(follows)) toJudge.add(waiter);
}
