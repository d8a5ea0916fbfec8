/** Answers the retry of a request that the regulator knows. */
import { isErased, type RequestId } from "@redoubt/shared";
import { digestInput } from "../../digests.ts";
import { normaliseAddress } from "../addresses.ts";
import { answerWithheld } from "../attribution/index.ts";
import { respond } from "../context.ts";
import {
  answerBelowQuorum,
  isPastWindow,
  quarantineResponse,
  replyResponse,
  schedule,
  startRerun,
} from "../lifecycle/index.ts";
import {
  type LaterRun,
  note,
  noteById,
  type PendingRequest,
  plainIdOf,
  type RequestIdentity,
  requestIdOf,
} from "../logs/index.ts";
import { expiredResponse, problemResponse, type Refusal } from "../problems.ts";
import type { AdmitRequest } from "../request-types.ts";
import type { AdmissionContext } from "./state.ts";

/** Concurrent retries that may wait for the same request; more get 429 `too-many-requests`. @limit Rate limits */
const EXCHANGES_MAX = 16;

/** Returns true if the request was answered or attached. If a reviewer has run it, the answer is that of the latest run. */
export function answerRetry(regulator: AdmissionContext, request: AdmitRequest, sent: RequestIdentity): boolean {
  const { logs } = regulator;
  const { exchange, inputText } = request;
  const latest = logs.laterRuns.latest(sent.requestId);
  if (latest === sent.requestId) return answerKnown(regulator, exchange, latest);
  if (logs.which(latest) === undefined) {
    let run = sent;
    while (run.requestId !== latest)
      run = logs.laterRuns.identityOfRun(run, (logs.laterRuns.of(run.requestId) as LaterRun).runsAs);
    // Within its window, the masters and replicas have the outcome of a write that has left the logs.
    if (logs.evictedKeys.useOf(run) === "same-request")
      startRerun(regulator, run, { address: normaliseAddress(request.address), inputText });
  }
  if (!answerKnown(regulator, exchange, latest)) refuseExpired(regulator, exchange, sent.requestId);
  return true;
}

function refuseExpired(regulator: AdmissionContext, exchange: string, requestId: RequestId, wasErased = false): void {
  regulator.traffic.count("rejected.key-expired");
  respond(regulator, exchange, expiredResponse(requestId, wasErased));
}

/**
 * Answers a blocked client's retry of a request that is held or that a reviewer has run, and returns true if it did. The
 * client could otherwise never learn of either, and would take the block for a rejection.
 */
export function answerReviewed(regulator: AdmissionContext, request: AdmitRequest): boolean {
  const { held, laterRuns } = regulator.logs;
  const client = regulator.admission.clients.find(request);
  if (!client || !(held.isOwner(client.id) || laterRuns.isOwner(client.id))) return false;
  const sent = identifyRetry(regulator, request, client.id);
  if (!sent || !(held.get(sent.requestId) || laterRuns.of(sent.requestId))) return false;
  return answerRetry(regulator, request, sent);
}

/** Refusals that another version of the application might not give. */
const BY_CONTRACT: ReadonlySet<string> = new Set(["input", "operation", "role"]);

/**
 * Answers a retry of a request that an earlier version admitted, even if the current version would refuse it. A
 * deployment must not undo an admission.
 */
export function isAnsweredBefore(
  regulator: AdmissionContext,
  request: AdmitRequest,
  { counted, clientId }: Refusal,
): boolean {
  const sent = clientId !== undefined && BY_CONTRACT.has(counted) && identifyRetry(regulator, request, clientId);
  return sent ? answerRetry(regulator, request, sent) : false;
}

export interface Identity extends RequestIdentity {
  readonly plainId: RequestId;
}

/** Undefined while the regulator cannot read the key for request IDs. */
export function identify(regulator: AdmissionContext, request: AdmitRequest, clientId: string): Identity | undefined {
  const { hasher, makeKey } = regulator.dependencies;
  const { operation, key = `made-${makeKey()}` } = request;
  const inputDigest = digestInput(hasher, request.inputText);
  const call = { clientId, key, operation, inputDigest };
  const plainId = plainIdOf(regulator, call);
  const requestId = request.key === undefined ? plainId : requestIdOf(regulator, call, plainId);
  return requestId && { requestId, clientId, key, operation, inputDigest, plainId };
}

const identifyRetry = (regulator: AdmissionContext, request: AdmitRequest, clientId: string): Identity | undefined =>
  request.key === undefined || request.inputProblem ? undefined : identify(regulator, request, clientId);

/** Handles a request ID that is already in a log. Returns true if the request was answered or attached. */
function answerKnown(regulator: AdmissionContext, exchange: string, requestId: RequestId): boolean {
  const { logs, traffic } = regulator;
  const verified = logs.verified(requestId);
  const wasErased = logs.erased.has(requestId) || isErased(verified?.bodyText);
  if (wasErased || (verified && isPastWindow(regulator, verified.admittedAt))) {
    refuseExpired(regulator, exchange, requestId, wasErased);
    return true;
  }
  if (verified) {
    traffic.count("replayed");
    respond(regulator, exchange, replyResponse(verified, true));
    noteReplay(regulator, requestId, verified.status);
    return true;
  }
  const pending = logs.pending(requestId);
  if (pending) {
    if (pending.exchanges.length >= EXCHANGES_MAX) {
      traffic.count("rejected.client-limit");
      respond(regulator, exchange, problemResponse("too-many-requests", { requestId, retryAfterSeconds: 1 }));
    } else {
      attach(regulator, pending, exchange, true);
      note(regulator, pending, { kind: "repeated" });
      if (regulator.lifecycle.quorum.isMissing) answerBelowQuorum(regulator, pending);
      else if (pending.withheldFor !== undefined) answerWithheld(regulator, pending);
      else schedule(regulator, pending);
    }
    return true;
  }
  const malformed = logs.malformed(requestId);
  if (!malformed) return false;
  traffic.count(malformed.hold ? "held" : "rejected.known-malformed");
  const answer = quarantineResponse(regulator, malformed);
  respond(regulator, exchange, answer);
  noteReplay(regulator, requestId, answer.status);
  return true;
}

/** Traces a retry of a completed request, which gets the logged response. */
function noteReplay(regulator: AdmissionContext, requestId: RequestId, status: number): void {
  noteById(regulator, requestId, { kind: "repeated" });
  noteById(regulator, requestId, { kind: "answered", status, exchanges: 1, repeated: 1, because: "logged" });
}

export function attach(
  regulator: AdmissionContext,
  pending: PendingRequest,
  exchange: string,
  repeated: boolean,
  arrivedAt = regulator.step.now,
): void {
  const expiresAt = arrivedAt + regulator.settings.clientDeadlineMs;
  pending.exchanges.push({ exchange, repeated, expiresAt });
  regulator.logs.exchanges.set(exchange, pending);
}
