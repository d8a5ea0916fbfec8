/**
 * Ends a request whose failure testers have confirmed: a verified entry that reports one, or a derived read that failed at
 * t+1 members. Only trusted code decided, so no server is discarded, nobody is sanctioned, and nothing is learned. The
 * masters need not close its ID: the entry is its outcome, and a read has no effect.
 */
import { type Failure, POLICY_CHECK, READ_ENDED_THREAD, type ReadFailure, trimOldest } from "@redoubt/shared";
import { TokenBucket } from "../../token-bucket.ts";
import {
  conflictResponse,
  errorResponse,
  FAILURE_COSTS,
  type FailureCost,
  type FailureKind,
  limitResponse,
} from "../attribution/index.ts";
import { append, respond } from "../context.ts";
import { countFailure, noteAnswered, type PendingRequest } from "../logs/index.ts";
import type { QuarantinedRecord, RespondEffect } from "../types.ts";
import { quarantineRequest, quarantineResponse } from "./quarantining.ts";
import type { LifecycleContext } from "./state.ts";

type Response = Omit<RespondEffect, "kind" | "exchange">;

const OPERATIONS_MAX = 1_024;
/** By check. */
const OF_ENTRIES = new Map<string, FailureKind>([
  ["thrown", "error"],
  [POLICY_CHECK, "violation"],
]);
const OF_READS = new Map<string, FailureKind>([
  ["oversize", "limit"],
  [READ_ENDED_THREAD, "readHang"],
  [POLICY_CHECK, "violation"],
]);

/** Counts or quarantines it. A request that is not quarantined stays in L3, and the caller logs the response. */
export function noteVerifiedFailure(regulator: LifecycleContext, request: PendingRequest, failure: Failure): Response {
  const { record } = request;
  const isNew = request.firstAdmittedAt === undefined;
  if (failure.kind !== "bug") {
    if (isNew) countFailure(regulator, record, failure);
    const failed = { ...record, detail: failure.detail };
    return failure.kind === "limit"
      ? limitResponse(regulator, failed)
      : conflictResponse(regulator, failed, failure.conflict);
  }
  const cost = FAILURE_COSTS[OF_ENTRIES.get(failure.check) ?? "wrongResult"];
  const entry = entryOf(regulator, request, cost, { ...failure, objects: [] });
  const isLogged = isNew && takeTurn(regulator, entry, cost);
  if (isLogged) quarantineRequest(regulator, entry, request.trace.seen);
  return responseOf(regulator, entry, isLogged);
}

export function endFailedRead(regulator: LifecycleContext, request: PendingRequest, failure: ReadFailure): void {
  const { record, requestId } = request;
  const { check, detail } = failure;
  const cost = FAILURE_COSTS[OF_READS.get(check) ?? "readError"];
  const entry = entryOf(regulator, request, cost, failure);
  const isLogged = takeTurn(regulator, entry, cost);
  const isLimit = cost.reply === "limit-exceeded";
  if (isLimit) countFailure(regulator, record, { kind: "limit", detail });
  regulator.traffic.count("derived-reads-failed");
  const answer = isLimit ? limitResponse(regulator, entry) : responseOf(regulator, entry, isLogged);
  noteAnswered(regulator, request, answer.status, "replicas");
  if (isLogged) quarantineRequest(regulator, entry, request.trace.seen);
  else {
    append(regulator, { kind: "withdrawn", requestId });
    regulator.logs.withdraw(requestId);
  }
  // A hang has stalled the threads that also test writes. Further calls must show in a shadow run that they will not.
  if (cost.restrictsOperation) regulator.attribution.restrictions.failed(record, regulator.step.wall, true);
  if (cost.shadowsNextCalls) regulator.attribution.recentFailures.add(record, regulator.step.now);
  for (const { exchange } of request.exchanges) respond(regulator, exchange, answer);
}

const responseOf = (regulator: LifecycleContext, entry: QuarantinedRecord, isLogged: boolean): Response =>
  isLogged || entry.blamed
    ? quarantineResponse(regulator, entry)
    : errorResponse(regulator, entry, "Nothing was changed.", entry.requestId);

function takeTurn(
  { lifecycle, step: { now } }: LifecycleContext,
  entry: QuarantinedRecord,
  cost: FailureCost,
): boolean {
  const { quarantines } = cost;
  if (typeof quarantines === "string") return quarantines === "all";
  const name = `${entry.applicationVersion} ${entry.operation}`;
  const bucket = lifecycle.quarantineRates.get(name) ?? new TokenBucket(quarantines, now);
  lifecycle.quarantineRates.set(name, bucket);
  trimOldest(lifecycle.quarantineRates, OPERATIONS_MAX);
  return bucket.take(now);
}

function entryOf(
  { step }: LifecycleContext,
  { record, attempt }: PendingRequest,
  cost: FailureCost,
  { check, detail, objects }: Pick<ReadFailure, "check" | "detail" | "objects">,
): QuarantinedRecord {
  const { requestId, clientId, key, address, operation, applicationVersion, inputText, inputDigest } = record;
  return {
    kind: "quarantined",
    requestId,
    clientId,
    key,
    address,
    operation,
    applicationVersion,
    inputText,
    inputDigest,
    attempt,
    reason: "acceptance-test",
    check,
    detail,
    executionServer: "",
    ...(cost.reply === "rejected" ? { blamed: true, spared: true } : { blamed: false, failure: "thrown" }),
    diagnosis: { cause: "operation", objects },
    ...(!cost.restrictsOperation && { isBug: true }),
    admittedAt: record.admittedAt,
    at: Math.trunc(step.wall),
  };
}
