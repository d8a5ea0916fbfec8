/**
 * Removes a request from L3. It moves to L2 with its reply, or to L1 once the masters have closed it. If its sender is
 * at fault, that also creates blocks, a signature and events for the manager. The record is journalled before the
 * response is sent.
 */
import { type Digest, isEndUser, isSystemPrincipal, type RequestTraceSeen } from "@redoubt/shared";
import {
  block,
  blockFor,
  clearSuspicion,
  considerAudit,
  earnsSignature,
  failureResponse,
  faultResponse,
  isByTimeAlone,
  judgeDivergenceNow,
  learn,
  noteAttribution,
  noteInTime,
  signatureFor,
} from "../attribution/index.ts";
import { append, isPrimary, publish, respond } from "../context.ts";
import { laneOfFailure, noteAttack, noteVerified } from "../learning/index.ts";
import { type Ending, note, type PendingRequest, reportEvent, type VerifiedEntry } from "../logs/index.ts";
import { problemResponse } from "../problems.ts";
import type { Hold, QuarantinedRecord, RespondEffect, VerifiedRecord } from "../types.ts";
import { dispatchOldest } from "./dispatch.ts";
import { advanceGenesis } from "./genesis.ts";
import { heldResponse } from "./holding.ts";
import { vouchedFollows } from "./release/release.ts";
import { contentTypeOf, splitReply } from "./release/reply-content.ts";
import type { LifecycleContext } from "./state.ts";
import { noteRelease } from "./timeouts/quorum.ts";

const UNREADABLE = { status: 500, bodyText: "" };

export function enterEnded(regulator: LifecycleContext, request: PendingRequest): void {
  const { ending, current } = request;
  for (const digest of request.awaited) regulator.lifecycle.ancestors.forget(digest, request);
  request.awaited = [];
  regulator.attribution.shadows.drop(request);
  regulator.logs.traces.keep(request.requestId, request.trace);
  clearSuspicion(regulator, request);
  if (ending?.kind === "reply") endVerified(regulator, request, ending);
  else if (ending?.kind === "expired") endExpired(regulator, request);
  else endQuarantined(regulator, request, ending?.kind === "held" ? ending.hold : undefined);
  for (const { exchange } of request.exchanges) regulator.logs.exchanges.delete(exchange);
  request.exchanges.length = 0;
  if (current) judgeDivergenceNow(regulator, request, current);
  dispatchOldest(regulator);
  if (request.internal === "genesis") advanceGenesis(regulator, request.requestId);
}

function endVerified(
  regulator: LifecycleContext,
  request: PendingRequest,
  ending: Extract<Ending, { kind: "reply" }>,
): void {
  const { requestId, record } = request;
  const { status, bodyText } = splitReply(ending.reply) ?? UNREADABLE;
  const verified: VerifiedRecord = {
    kind: "verified",
    requestId,
    status,
    bodyText,
    at: Math.trunc(regulator.step.wall),
    ...(request.firstAdmittedAt === undefined ? {} : { admittedAt: request.firstAdmittedAt }),
  };
  append(regulator, verified);
  regulator.logs.verify(verified);
  if (!request.internal && !isEndUser(record.clientId)) regulator.attribution.inGoodStanding.add(record.clientId);
  regulator.attribution.versions.done.add(record, status);
  noteVerified(regulator, record, status);
  regulator.traffic.count("released");
  considerAudit(regulator, request, ending.changeDigest);
  noteRelease(regulator);
  if (!request.internal) regulator.traffic.answered(regulator.step.now - request.arrivedAt);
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
    regulator.leases.lastReleased = { requestId, attempt: request.current?.number ?? request.attempt };
    regulator.attribution.fates.released(ending.changeDigest);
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

const isJournalled = ({ isForReadBatch, survivor }: PendingRequest): boolean =>
  !isForReadBatch || survivor !== undefined;

function noteAnswered(
  regulator: LifecycleContext,
  request: PendingRequest,
  status: number,
  because: "all-members" | "masters" | "closed" | "expired" | "held",
): void {
  const exchanges = request.exchanges.length;
  const repeated = request.exchanges.filter((each) => each.repeated).length;
  note(regulator, request, { kind: "answered", status, exchanges, repeated, because });
}

function endExpired(regulator: LifecycleContext, request: PendingRequest): void {
  const { requestId, exchanges } = request;
  append(regulator, { kind: "withdrawn", requestId });
  regulator.logs.withdraw(requestId);
  regulator.traffic.count("rejected.key-expired");
  const expired = problemResponse("key-expired", { requestId });
  noteAnswered(regulator, request, expired.status, "expired");
  for (const { exchange } of exchanges) respond(regulator, exchange, expired);
}

/** The logged reply as an HTTP response, with the same body for every retry. */
export function replyResponse(
  { requestId, status, bodyText }: Pick<VerifiedEntry, "requestId" | "status" | "bodyText">,
  repeated: boolean,
): Omit<RespondEffect, "kind" | "exchange"> {
  if (status === UNREADABLE.status) return problemResponse("unreadable-reply", { requestId });
  const headers = { "content-type": contentTypeOf(status), "redoubt-request-id": requestId };
  return { status, headers: repeated ? { ...headers, "idempotent-replayed": "true" } : headers, bodyText };
}

/** Moves a request to L1, either closed by the masters or held for review. */
function endQuarantined(regulator: LifecycleContext, request: PendingRequest, hold: Hold | undefined): void {
  const { record, blame, requestId, attempt } = request;
  const blamed = request.blamed && blame !== undefined && request.internal === undefined;
  const { clientId, key, address, operation, applicationVersion, inputText, inputDigest } = record;
  const lane = laneOfFailure(regulator, request);
  const spared = blamed && (lane !== undefined || isSpared(regulator, request));
  const entry: QuarantinedRecord = {
    kind: "quarantined",
    requestId,
    attempt: blame?.attempt ?? attempt,
    clientId,
    key,
    address,
    operation,
    applicationVersion,
    inputText,
    inputDigest,
    reason: blame?.reason ?? "acceptance-test",
    check: blame?.check ?? "closed-before",
    detail: blame?.detail ?? "the masters had closed this request id before",
    executionServer: blame?.server ?? "",
    blamed,
    ...(spared ? { spared } : {}),
    ...(lane === undefined ? {} : { lane }),
    ...(blame?.failure ? { failure: blame.failure } : {}),
    at: Math.trunc(regulator.step.wall),
    ...(hold ? { hold } : {}),
  };
  if (blame) {
    const { check, detail } = entry;
    noteAttribution(regulator, request, { guilty: blamed ? "request" : "acceptance-test", servers: [], check, detail });
  }
  const answer = quarantineResponse(regulator, entry);
  noteAnswered(regulator, request, answer.status, hold ? "held" : "closed");
  quarantineRequest(regulator, request.isCopyOfAttack ? asCopy(regulator, entry) : entry, request.trace.seen);
  regulator.attribution.harmlessCopies.remove(record);
  // The same input may throw for everybody, and a signature would block them all.
  if (blamed && !spared && !entry.failure) learnExactSignature(regulator, entry);
  if (blamed && !request.isCopyOfAttack) noteAttack(regulator, request, entry);
  for (const { exchange } of request.exchanges) respond(regulator, exchange, answer);
}

/** Ties a failed copy of an attack to its signature, so that a release of the attack lifts this block too. */
function asCopy({ attribution }: LifecycleContext, entry: QuarantinedRecord): QuarantinedRecord {
  const match = attribution.quarantine.match(entry);
  if (!match || !entry.blamed || entry.failure) return entry;
  const { signature, requestId } = match;
  const detail = `learned from ${requestId}; it failed ${entry.check} for this client too`;
  return { ...entry, reason: "signature", check: signature, detail, signature };
}

/**
 * 202 while held; otherwise final, as the masters have closed the ID. A request that was withheld without blame gets a
 * 503 that reveals nothing about the check.
 */
export function quarantineResponse(
  regulator: LifecycleContext,
  entry: Pick<QuarantinedRecord, "requestId" | "operation" | "blamed" | "check" | "detail" | "hold" | "failure">,
): Omit<RespondEffect, "kind" | "exchange"> {
  const { requestId, operation, blamed, check, hold } = entry;
  if (hold) return heldResponse({ requestId, operation, hold });
  if (blamed || check === "closed-before") return problemResponse("rejected", { requestId });
  if (entry.failure) return failureResponse(regulator, entry);
  return faultResponse(regulator, entry, NEVER_UNDER_THIS_KEY, { requestId, retryAfterSeconds: 60 });
}

const NEVER_UNDER_THIS_KEY =
  "The request was not executed, and this Idempotency-Key cannot be used again. Retry with a new key.";

/** Adds the request to L1 and reports the event. If the sender is blamed, also blocks its principal and address. */
export function quarantineRequest(
  regulator: LifecycleContext,
  entry: QuarantinedRecord,
  trace?: RequestTraceSeen,
): void {
  append(regulator, entry);
  if (entry.signature !== undefined) regulator.attribution.recognised.add(entry.clientId);
  regulator.logs.quarantine(entry);
  regulator.traffic.count(`quarantined.${entry.reason}`);
  const { requestId, attempt, operation, clientId, address, reason, check, detail, executionServer, blamed } = entry;
  reportEvent(regulator, {
    kind: "quarantined",
    requestId,
    attempt,
    operation,
    clientId,
    host: address,
    reason,
    check,
    detail,
    executionServer,
    payload: entry.inputText,
    state: entry.hold ? "held" : "rejected",
    ...(entry.hold ? { heldUntil: entry.hold.until } : {}),
    evidence: {
      blamed,
      ...(entry.spared ? { spared: true } : {}),
      ...(entry.lane === undefined ? {} : { lane: entry.lane }),
      ...(entry.failure ? { failure: entry.failure } : {}),
      ...(entry.signature === undefined ? {} : { signature: entry.signature }),
      // The event carries the trace, so that it outlives this process.
      ...(trace ? { trace } : {}),
    },
  });
  if (blamed && !entry.spared) blockSender(regulator, entry);
}

/**
 * Timeouts alone never cause a block or a signature (docs/PROTOCOL.md §6). A principal that keeps sending such requests
 * is moved to dedicated workers.
 */
function isSpared(
  regulator: LifecycleContext,
  { blame, strikes, computedAlone, record, requestId }: PendingRequest,
): boolean {
  if (blame?.detector !== "deadline" || !isByTimeAlone({ strikes, computedAlone })) return false;
  regulator.attribution.suspects.convicted(record.clientId, `nobody's ${requestId}`, regulator.step.now);
  return true;
}

function blockSender(regulator: LifecycleContext, entry: QuarantinedRecord): void {
  const { clientId: principal, address, requestId, reason } = entry;
  if (isSystemPrincipal(principal)) return;
  if (regulator.wanted?.switches?.isBlockingPaused) {
    reportEvent(regulator, { kind: "blockWithheld", address, principal, requestId, reason, isPaused: true });
    return;
  }
  const what = blockFor(regulator, entry);
  if (what.principal !== undefined || what.address !== undefined) block(regulator, what);
  if (what.address === undefined && !isEndUser(principal))
    reportEvent(regulator, { kind: "blockWithheld", address, requestId, reason });
  if (what.principal === undefined)
    reportEvent(regulator, { kind: "blockWithheld", address, principal, requestId, reason });
}

function learnExactSignature(regulator: LifecycleContext, entry: QuarantinedRecord): void {
  if (regulator.wanted?.switches?.isLearningPaused) return;
  if (earnsSignature(entry) && !regulator.attribution.quarantine.match(entry))
    learn(regulator, signatureFor(regulator, entry));
}

export const isAdmitting = (regulator: LifecycleContext): boolean =>
  isPrimary(regulator) && regulator.lifecycle.genesis.done;

/** Marks the batch and its predecessors as final: nothing is released or verified before its ancestors. */
export function settleChange(regulator: LifecycleContext, request: PendingRequest | undefined, digest: Digest): void {
  const { ancestors, toJudge } = regulator.lifecycle;
  for (const waiter of ancestors.settle(digest)) toJudge.add(waiter);
  const attempt = request?.current;
  if (!attempt) return;
  const faultsTolerated = Math.floor((attempt.homeMembers.length - 1) / 2);
  for (const follows of vouchedFollows(attempt.votes, digest, faultsTolerated))
    for (const waiter of ancestors.settle(follows)) toJudge.add(waiter);
}
