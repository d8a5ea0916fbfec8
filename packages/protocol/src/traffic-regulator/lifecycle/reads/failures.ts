/**
 * Ends a derived read that failed at t+1 members. Only trusted code took part, so the application is at fault: no server
 * is discarded, nobody is sanctioned, and nothing is learned. A read has no effect, so the masters need not close its ID.
 */
import { READ_ENDED_THREAD, type ReadFailure, trimOldest } from "@redoubt/shared";
import { errorResponse, failureResponse } from "../../attribution/index.ts";
import { append, respond } from "../../context.ts";
import { noteAnswered, type PendingRequest } from "../../logs/index.ts";
import type { QuarantinedRecord } from "../../types.ts";
import { quarantineRequest } from "../quarantining.ts";
import type { LifecycleContext } from "../state.ts";

/** Interval at which an operation's failed derived reads are quarantined; the others are only answered. @limit Quarantine */
const LOGGED_EVERY_MS = 10_000;
const OPERATIONS_MAX = 1_024;

export function endFailedRead(regulator: LifecycleContext, request: PendingRequest, failure: ReadFailure): void {
  const { record, requestId } = request;
  const entry = entryOf(regulator, request, failure);
  const isLogged = takeTurn(regulator, `${record.applicationVersion} ${record.operation} ${entry.failure}`);
  const answer =
    isLogged || entry.failure === "oversize"
      ? failureResponse(regulator, entry)
      : errorResponse(regulator, entry, "Nothing was changed.", requestId);
  regulator.traffic.count("derived-reads-failed");
  noteAnswered(regulator, request, answer.status, "replicas");
  if (isLogged) quarantineRequest(regulator, entry, request.trace.seen);
  else {
    append(regulator, { kind: "withdrawn", requestId });
    regulator.logs.withdraw(requestId);
  }
  if (failure.check === READ_ENDED_THREAD) {
    // It has stalled the threads that also test writes. Further calls must show in a shadow run that they will not.
    regulator.attribution.guards.failed(record, regulator.step.wall, true);
    regulator.attribution.recentFailures.add(record, regulator.step.now);
  }
  for (const { exchange } of request.exchanges) respond(regulator, exchange, answer);
}

/** Such failures are cheap to cause, and must not push attacks out of L1. */
function takeTurn({ lifecycle: { reads }, step: { now } }: LifecycleContext, name: string): boolean {
  if (now < (reads.loggedAt.get(name) ?? Number.NEGATIVE_INFINITY) + LOGGED_EVERY_MS) return false;
  reads.loggedAt.set(name, now);
  trimOldest(reads.loggedAt, OPERATIONS_MAX);
  return true;
}

function entryOf(
  { step }: LifecycleContext,
  { record }: PendingRequest,
  { check, detail, objects }: ReadFailure,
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
    attempt: 0,
    reason: "acceptance-test",
    check,
    detail,
    executionServer: "",
    blamed: false,
    ...(check === "oversize" ? { failure: check } : { failure: "thrown", diagnosis: { cause: "operation", objects } }),
    admittedAt: record.admittedAt,
    at: Math.trunc(step.wall),
  };
}
