/**
 * Creates requests and adds them to L3: admitted client requests, the regulator's internal requests, and the held
 * and rejected ones that a reviewer runs. `recovery.ts` also creates its requests here, but adds them to L3 itself.
 */

import type { RequestId } from "@redoubt/shared";
import { applicationOf, review } from "../attribution/index.ts";
import { append, type BaseContext } from "../context.ts";
import { type Access, findAccess } from "../leases/index.ts";
import {
  earlierIdOf,
  type HeldEntry,
  note,
  type PendingRequest,
  type RequestIdentity,
  RequestTrace,
  requestIdOf,
} from "../logs/index.ts";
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
  // The sender of a rerun does not retry it, so nothing would bring it back after a power cut.
  append(regulator, pending.record, pending.internal === "rerun" ? "synced" : "written");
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
    pin: undefined,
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
    timer: undefined,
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

/**
 * Adds the run of a rejected request to L3; undefined if the current version cannot run it. Its ID derives from the request's,
 * so it takes effect at most once, however often it is started.
 */
export function startRerun(
  regulator: LifecycleContext,
  { requestId, clientId, key, operation, inputDigest }: RequestIdentity,
  { address, inputText }: Pick<AdmittedRecord, "address" | "inputText">,
): PendingRequest | undefined {
  const { application, dependencies, logs, step } = regulator;
  const access = findAccess(application, operation, inputText, clientId);
  if ("problem" in access || application.validate(operation, inputText).length > 0) return undefined;
  const record: AdmittedRecord = {
    kind: "admitted",
    requestId,
    clientId,
    key,
    address,
    operation,
    applicationVersion: application.version,
    inputText,
    inputDigest,
    admittedAt: Math.trunc(step.wall),
    seed: dependencies.makeKey() as AdmittedRecord["seed"],
  };
  const pending = makePending(regulator, record, access, "rerun");
  pending.state = logs.seen.mayHave(requestId) || earlierIdOf(regulator, record) ? "checking" : "waiting";
  startRequest(regulator, pending);
  return pending;
}

/** Readmits a request that the masters have verified and that is not in L3, if a reviewer had run it. A failover may lose that record. */
export function recoverRun(regulator: LifecycleContext, requestId: RequestId): PendingRequest | undefined {
  const { logs } = regulator;
  const held = logs.held.get(requestId);
  if (held) return readmit(regulator, held);
  if (logs.which(requestId) !== undefined) return undefined;
  logs.seen.add(requestId);
  const origin = logs.laterRuns.originOf(requestId, (rejected) => {
    const entry = logs.malformed(rejected);
    return entry && requestIdOf(regulator, { ...entry, key: logs.laterRuns.keyOfRun(entry) });
  });
  const entry = origin && logs.laterRuns.latest(origin) === origin ? logs.malformed(origin) : undefined;
  if (!entry) return undefined;
  review(regulator, entry.requestId, "released", "recovered/", requestId);
  return startRerun(regulator, logs.laterRuns.identityOfRun(entry, requestId), entry);
}
