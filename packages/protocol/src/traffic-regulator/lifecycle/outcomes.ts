/**
 * Applies the final outcome of a request or an attempt: verified, closed, expired, unknown to the masters, or aborted
 * by a settlement (docs/internals/protocol.md §4, §5, §7).
 */
import type { Horizon, OutcomesMessage, RequestId, RequestOutcome } from "@redoubt/shared";
import { clearSuspicion } from "../attribution/index.ts";
import { keyedIdOf, type PendingRequest } from "../logs/index.ts";
import { advance } from "./advance.ts";
import { endedByMasters } from "./holding.ts";
import { isPastWindow, readmit } from "./intake.ts";
import { askOutcome } from "./master-queries.ts";
import { applyVerified } from "./release/answers.ts";
import type { LifecycleContext } from "./state.ts";

/** If the outcome is of an earlier admission, the reply is a replay and the window counts from then. */
export function applyOutcome(
  regulator: LifecycleContext,
  request: PendingRequest,
  outcome: Extract<RequestOutcome, { kind: "verified" }>,
): void {
  if (outcome.admittedAt !== request.record.admittedAt) request.firstAdmittedAt = outcome.admittedAt;
  applyVerified(regulator, request, outcome);
}

export function onOutcomes(regulator: LifecycleContext, { outcomes, horizon }: OutcomesMessage): void {
  for (const { requestId, outcome } of outcomes) {
    const request = pendingAfter(regulator, requestId, outcome.kind);
    if (!request) onPlainIdOutcome(regulator, requestId, outcome.kind);
    else if (isExpired(regulator, request, outcome)) expire(regulator, request);
    else if (outcome.kind === "verified") applyOutcome(regulator, request, outcome);
    else if (outcome.kind === "closed") closedByMasters(regulator, requestId);
    else if (request.state === "checking" && horizon && isBeforeHorizon(request, horizon)) expire(regulator, request);
    else advance(regulator, request, "unknown");
  }
}

/** A retry of a request that ended under its plain ID gets 410. Otherwise the masters are asked about its own ID. */
function onPlainIdOutcome(regulator: LifecycleContext, plainId: RequestId, outcome: RequestOutcome["kind"]): void {
  const requestId = keyedIdOf(regulator, plainId);
  const request = requestId && regulator.logs.pending(requestId);
  if (request?.state !== "checking" || request.isPlainIdUnused) return;
  request.isPlainIdUnused = outcome === "unknown";
  if (request.isPlainIdUnused) askOutcome(regulator, request);
  else expire(regulator, request);
}

/** Readmits a held request if the masters verified it, and rejects it if they closed it. */
function pendingAfter(
  regulator: LifecycleContext,
  requestId: RequestId,
  outcome: RequestOutcome["kind"],
): PendingRequest | undefined {
  const held = regulator.logs.held.get(requestId);
  if (held && outcome === "verified") return readmit(regulator, held);
  if (held && outcome === "closed") endedByMasters(regulator, held);
  return regulator.logs.pending(requestId);
}

/** It was verified in an earlier window, and this repetition is too late to get the reply. */
const isExpired = (
  regulator: LifecycleContext,
  { state, internal, record }: PendingRequest,
  outcome: RequestOutcome,
): boolean =>
  internal === undefined &&
  outcome.kind === "verified" &&
  outcome.admittedAt !== undefined &&
  (state === "checking" || record.admittedAt - outcome.admittedAt > regulator.settings.windowMs) &&
  isPastWindow(regulator, outcome.admittedAt);

/** Such a request may have had an outcome that nobody remembers any more, so it must not run again. */
export const isBeforeHorizon = (request: PendingRequest, { at, admittedThrough }: Horizon): boolean =>
  !request.internal && (request.firstAdmittedAt ?? request.record.admittedAt) <= Math.max(at, admittedThrough);

export function expire(regulator: LifecycleContext, request: PendingRequest): void {
  request.ending = { kind: "expired" };
  advance(regulator, request, "closed");
}

export function shed(regulator: LifecycleContext, request: PendingRequest, kind: "shed" | "unpinned" = "shed"): void {
  request.ending = { kind };
  advance(regulator, request, "closed");
}

/** No change of this id can be verified any more. */
export function closedByMasters(regulator: LifecycleContext, requestId: RequestId): void {
  const request = regulator.logs.pending(requestId);
  if (!request) {
    const held = regulator.logs.held.get(requestId);
    if (held) endedByMasters(regulator, held);
    if (regulator.logs.which(requestId) === undefined) regulator.logs.seen.add(requestId);
    return;
  }
  request.ending = { kind: "closed" };
  advance(regulator, request, "closed");
}

/** Decides what happens to a request after a settlement aborted its attempt. */
export function resolveAborted(regulator: LifecycleContext, request: PendingRequest): void {
  if (request.disposition === "condemn") advance(regulator, request, "deadCondemned");
  else if (request.disposition === "shadow") advance(regulator, request, "deadBlamed");
  else {
    clearSuspicion(regulator, request);
    advance(regulator, request, "deadInnocent");
  }
}
