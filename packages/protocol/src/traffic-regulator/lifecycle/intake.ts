/**
 * Creates requests and adds them to L3: admitted client requests, the regulator's internal requests, and held requests
 * that are readmitted under the same ID. `recovery.ts` also creates its requests here, but adds them to L3 itself.
 */

import { applicationOf } from "../attribution/index.ts";
import { append, type BaseContext } from "../context.ts";
import { type Access, findAccess } from "../leases/index.ts";
import { type HeldEntry, note, type PendingRequest, RequestTrace } from "../logs/index.ts";
import type { AdmittedRecord } from "../types.ts";
import { enterWaiting } from "./dispatch.ts";
import { askOutcome } from "./master-queries.ts";
import type { LifecycleContext } from "./state.ts";
import { schedule } from "./timeouts/timers.ts";

/** True once the idempotency window has passed, after which a retry gets no reply (docs/internals/protocol.md §7). */
export const isPastWindow = (
  { settings, step: { wall } }: Pick<BaseContext, "settings" | "step">,
  admittedAt: number,
): boolean => wall - admittedAt > settings.windowMs;

/** Journals a new request, which is either `checking` or `waiting`, adds it to L3 and starts processing it. */
export function startRequest(regulator: LifecycleContext, pending: PendingRequest): void {
  append(regulator, pending.record);
  regulator.logs.admit(pending);
  // A released request was counted when it first arrived.
  if (!pending.internal && !pending.record.released)
    regulator.lifecycle.quota.add(pending.record.clientId, pending.record.admittedAt);
  regulator.traffic.count("admitted");
  note(regulator, pending, { kind: "entered", state: pending.state, because: "admitted" });
  if (pending.state === "checking") askOutcome(regulator, pending);
  else enterWaiting(regulator, pending);
  schedule(regulator, pending);
}

export function makePending(
  regulator: LifecycleContext,
  record: AdmittedRecord,
  access: Access,
  internal: PendingRequest["internal"],
  onTrial = false,
): PendingRequest {
  const application = applicationOf(regulator, record);
  const readOnly = application.isReadOnly(record.operation);
  return {
    record,
    requestId: record.requestId,
    isPlainIdUnused: false,
    internal,
    readOnly,
    isForReadBatch: readOnly,
    readRounds: 0,
    clusters: access.clusters,
    home: access.home,
    deadlineMs: application.deadlineMsOf(record.operation),
    arrivedAt: regulator.step.now,
    queuedMs: 0,
    trace: new RequestTrace(record.address, regulator.step.wall, regulator.step.now),
    exchanges: [],
    replies: new Map(),
    strikes: new Map(),
    trail: [],
    state: "checking",
    attempt: 0,
    current: undefined,
    disposition: "retry",
    blame: undefined,
    blamed: true,
    abortedAfter: 0,
    suspect: false,
    isBatched: false,
    hasFailedAlone: false,
    computedAlone: 0,
    failures: 0,
    softFailures: 0,
    lostAttempts: 0,
    cancellation: undefined,
    isFenced: false,
    firstAdmittedAt: undefined,
    untestable: 0,

    onTrial,
    cameSuspect: false,
    hasPassedShadowRun: false,
    hasFailed: false,
    diagnosis: undefined,
    withheldFor: undefined,
    withheldAs: undefined,
    fault: undefined,
    malformedAs: undefined,
    isCopyOfAttack: false,
    verified: undefined,
    survivor: undefined,
    assigned: undefined,
    ending: undefined,
    awaited: [],
    hintAt: Number.NEGATIVE_INFINITY,
    retryAt: undefined,
    retryDelayMs: 0,
    scheduledAt: undefined,
  };
}

/**
 * L1 → L3: an administrator released a held request, or the masters already have its outcome. It is dispatched only if
 * they have none, in a dedicated worker and with a new attempt number. If it fails again, it is rejected.
 */
export function readmit(regulator: LifecycleContext, entry: HeldEntry): PendingRequest {
  const { requestId, clientId, key, address, operation, applicationVersion, inputText, inputDigest, hold } = entry;
  const { admittedAt, seed, attempts } = hold;
  const record: AdmittedRecord = {
    kind: "admitted",
    requestId,
    clientId,
    key,
    address,
    operation,
    applicationVersion,
    inputText,
    inputDigest,
    admittedAt,
    seed,
    released: true,
  };
  const found = findAccess(applicationOf(regulator, record), operation, inputText, record.clientId);
  // If the contract no longer has the operation, members refuse the request and the usual rules apply.
  const access = "problem" in found ? { clusters: [hold.home], home: hold.home } : found;
  const pending: PendingRequest = {
    ...makePending(regulator, record, access, undefined),
    state: "checking",
    attempt: attempts,
  };
  regulator.logs.release(requestId);
  startRequest(regulator, pending);
  if (attempts > 0) append(regulator, { kind: "attempt", requestId, attempt: attempts });
  regulator.traffic.count("released-from-quarantine");
  return pending;
}
