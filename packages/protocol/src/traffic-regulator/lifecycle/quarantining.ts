/** Moves a request to L1, with the sanction, the signature and the events that follow, and composes its response. */
import { CLOSED_BEFORE, findingOf, isCancellationCause, type RequestTraceSeen } from "@redoubt/shared";
import {
  applicationOf,
  applySanction,
  decideSanction,
  earnsSignature,
  failureResponse,
  faultResponse,
  isByTimeAlone,
  learn,
  noteAttribution,
  rejectionNotice,
  signatureFor,
} from "../attribution/index.ts";
import { append, respond } from "../context.ts";
import { laneOfFailure, noteAttack } from "../learning/index.ts";
import { countFailure, noteAnswered, type PendingRequest, RERUN_KEY_PREFIX, reportEvent } from "../logs/index.ts";
import { cancellationResponse, problemResponse } from "../problems.ts";
import type { AdmittedRecord, Hold, QuarantinedRecord, RespondEffect } from "../types.ts";
import { heldResponse } from "./holding.ts";
import type { LifecycleContext } from "./state.ts";

/** For a request that the masters have closed, or that is held for review. */
export function endQuarantined(regulator: LifecycleContext, request: PendingRequest, hold: Hold | undefined): void {
  const entry = withSanction(regulator, request, entryOf(regulator, request, hold));
  const { blamed, spared, check, detail } = entry;
  if (entry.failure === "oversize") {
    const conflict = applicationOf(regulator, entry).reportedConflict?.(detail);
    if (conflict) countFailure(regulator, request.record, { kind: "conflict", conflict, detail });
  }
  if (request.blame && !request.cancellation)
    noteAttribution(regulator, request, { guilty: blamed ? "request" : "acceptance-test", servers: [], check, detail });
  noteAnswered(regulator, request, quarantineResponse(regulator, entry).status, hold ? "held" : "closed");
  quarantineRequest(regulator, request.isCopyOfAttack ? asCopy(regulator, entry) : entry, request.trace.seen);
  regulator.attribution.harmlessCopies.remove(request.record);
  // The same input may throw for everybody, and a signature would block them all.
  if (blamed && !spared && !entry.failure) learnExactSignature(regulator, entry);
  if (blamed && !request.isCopyOfAttack && !entry.isBug) noteAttack(regulator, request, entry);
  // Only now does it name the sanction.
  const answer = quarantineResponse(regulator, entry);
  for (const { exchange } of request.exchanges) respond(regulator, exchange, answer);
}

function entryOf(regulator: LifecycleContext, request: PendingRequest, hold: Hold | undefined): QuarantinedRecord {
  const { record, blame, requestId, attempt, diagnosis } = request;
  const { clientId, key, address, operation, applicationVersion, inputText, inputDigest } = record;
  const lane = laneOfFailure(regulator, request);
  const withheld = blame ? undefined : request.withheldAs;
  const found = blame ?? withheld?.blame;
  return {
    kind: "quarantined",
    requestId,
    attempt: found?.attempt ?? attempt,
    clientId,
    key,
    address,
    operation,
    applicationVersion,
    inputText,
    inputDigest,
    reason: found?.reason ?? "acceptance-test",
    check: found?.check ?? CLOSED_BEFORE,
    detail: found?.detail ?? "the masters had closed this request id before",
    executionServer: found?.server ?? "",
    blamed: request.blamed && blame !== undefined && request.internal === undefined,
    ...(typeof diagnosis === "object" ? { diagnosis } : {}),
    ...(lane === undefined ? {} : { lane }),
    ...(blame?.failure ? { failure: blame.failure } : {}),
    ...(found?.isBug ? { isBug: true } : {}),
    ...(withheld ? { withheldStatus: withheld.status } : {}),
    admittedAt: record.admittedAt,
    at: Math.trunc(regulator.step.wall),
    ...(hold ? { hold } : {}),
  };
}

function withSanction(
  regulator: LifecycleContext,
  request: PendingRequest,
  entry: QuarantinedRecord,
): QuarantinedRecord {
  if (!entry.blamed) return entry;
  if (entry.lane === undefined && isSpared(regulator, request)) return { ...entry, spared: true };
  const decided = decideSanction(regulator, entry);
  // Without a sanction, a repeated error of the handler is answered like the first.
  return entry.failure && !entry.hold && decided.spared && !decided.sanction
    ? { ...entry, blamed: false }
    : { ...entry, ...decided };
}

/** Ties a failed copy of an attack to its signature, so that a release of the attack lifts this block too. */
function asCopy({ attribution }: LifecycleContext, entry: QuarantinedRecord): QuarantinedRecord {
  const match = attribution.quarantine.match(entry);
  if (!match || !entry.blamed || entry.spared || entry.failure) return entry;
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
  entry: QuarantinedRecord,
): Omit<RespondEffect, "kind" | "exchange"> {
  const { requestId, operation, blamed, check, hold } = entry;
  if (hold) return heldResponse({ requestId, operation, hold });
  if (!blamed && isCancellationCause(check)) return cancellationResponse(check, requestId);
  // The sender of a failed rerun keeps its rejection, and is not asked to send the request again.
  const isRerun = entry.key.startsWith(RERUN_KEY_PREFIX);
  if (blamed || isRerun || check === CLOSED_BEFORE || entry.withheldStatus !== undefined)
    return problemResponse("rejected", { requestId, ...rejectionNotice(regulator, entry) });
  if (entry.failure) return failureResponse(regulator, entry);
  return faultResponse(regulator, entry, NEVER_UNDER_THIS_KEY, { requestId, retryAfterSeconds: 60 });
}

/** The status that the request's client got. */
export const statusOf = (regulator: LifecycleContext, entry: QuarantinedRecord): number =>
  entry.withheldStatus ?? quarantineResponse(regulator, entry).status;

const NEVER_UNDER_THIS_KEY =
  "The request was not executed, and this Idempotency-Key cannot be used again. Retry with a new key.";

/** Adds the request to L1, reports the event, and applies its sanction. */
export function quarantineRequest(
  regulator: LifecycleContext,
  entry: QuarantinedRecord,
  trace?: RequestTraceSeen,
): void {
  append(regulator, entry);
  if (entry.signature !== undefined) regulator.attribution.recognised.add(entry.clientId);
  regulator.logs.quarantine(entry);
  regulator.traffic.count(`quarantined.${entry.reason}`);
  const status = statusOf(regulator, entry);
  regulator.traffic.noteQuarantined(findingOf(entry), status);
  const { requestId, attempt, operation, clientId, address, reason, check, detail, executionServer, blamed } = entry;
  const { diagnosis, sanction, applicationVersion } = entry;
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
      status,
      admittedAt: entry.admittedAt ?? entry.at,
      ...(entry.withheldStatus === undefined ? {} : { wasWithheld: true }),
      ...(entry.spared ? { spared: true } : {}),
      ...(diagnosis ? { diagnosis, applicationVersion } : {}),
      ...(sanction ? { sanction } : {}),
      ...(entry.lane === undefined ? {} : { lane: entry.lane }),
      ...(entry.failure ? { failure: entry.failure } : {}),
      ...(entry.signature === undefined ? {} : { signature: entry.signature }),
      // The event carries the trace, so that it outlives this process.
      ...(trace ? { trace } : {}),
    },
  });
  if (blamed) applySanction(regulator, entry);
}

/**
 * Timeouts alone never cause a block or a signature (docs/internals/protocol.md §6). A principal that keeps sending such requests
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

function learnExactSignature(regulator: LifecycleContext, entry: QuarantinedRecord): void {
  if (regulator.wanted?.switches?.isLearningPaused) return;
  if (earnsSignature(entry) && !regulator.attribution.quarantine.match(entry))
    learn(regulator, signatureFor(regulator, entry));
}

/** Puts a request that was never dispatched into L1, and answers it. */
export function quarantineAtAdmission(
  regulator: LifecycleContext,
  exchange: string,
  { requestId, clientId, key, address, operation, applicationVersion, inputText, inputDigest }: AdmittedRecord,
  verdict: Omit<QuarantinedRecord, keyof AdmittedRecord | "attempt">,
): void {
  const request = { clientId, key, address, operation, applicationVersion, inputText, inputDigest };
  const entry: QuarantinedRecord = { kind: "quarantined", requestId, attempt: 0, ...request, ...verdict };
  quarantineRequest(regulator, entry);
  respond(regulator, exchange, quarantineResponse(regulator, entry));
}
