/** Applies an event to a request: makes the transition, then runs the entry action of the new state. */

import { unreachable } from "@redoubt/shared";
import { abortAgain, enterShadowing } from "../attribution/index.ts";
import { isUsable } from "../leases/index.ts";
import type { PendingRequest, RequestEvent } from "../logs/index.ts";
import { enterEnded } from "./completion.ts";
import { enterRunning, enterWaiting, makeAttempt } from "./dispatch.ts";
import { holdOf } from "./holding.ts";
import { askOutcome, askToClose } from "./master-queries.ts";
import { askForReply, findReply, isReplyErased } from "./release/reply-texts.ts";
import type { LifecycleContext } from "./state.ts";
import { FIRST_RETRY_MS, retryAdaptively, retryAfter, schedule } from "./timeouts/timers.ts";
import { transition } from "./transitions.ts";

const UNKNOWN = { server: "", incarnation: "", publicKey: "" };

/** Returns whether the event changed the state. */
export function advance(regulator: LifecycleContext, request: PendingRequest, event: RequestEvent): boolean {
  if (!transition(regulator, request, event)) return false;
  enter(regulator, request);
  return true;
}

/** Runs the entry action of the request's current state. */
export function enter(regulator: LifecycleContext, request: PendingRequest): void {
  if (request.cancellation && (request.state === "waiting" || request.state === "shadowing")) {
    advance(regulator, request, "malformed");
    return;
  }
  switch (request.state) {
    case "checking":
      // Asked only once its clusters are settled under this regulator. Until then, "unknown" would mean nothing.
      askOutcome(regulator, request);
      return;
    case "waiting":
      enterWaiting(regulator, request);
      return;
    case "running":
      enterRunning(regulator, request);
      return;
    case "doomed":
      schedule(regulator, request);
      return;
    case "surviving":
      enterSurviving(regulator, request);
      return;
    case "shadowing":
      enterShadowing(regulator, request);
      return;
    case "closing":
      enterClosing(regulator, request);
      return;
    case "fetching":
      enterFetching(regulator, request);
      return;
    case "ended":
      enterEnded(regulator, request);
      return;
    default:
      unreachable(request.state);
  }
}

/** One of the request's changes survived its epoch. It no longer matters which regulator dispatched it. */
function enterSurviving(regulator: LifecycleContext, request: PendingRequest): void {
  const { survivor, assigned } = request;
  const domain = regulator.leases.placement.domainOf(request.home);
  if (survivor && request.current?.number !== survivor.attempt) {
    const server = assigned?.attempt === survivor.attempt ? assigned : UNKNOWN;
    const deadlineAt = Number.POSITIVE_INFINITY;
    request.attempt = Math.max(request.attempt, survivor.attempt);
    request.current = makeAttempt({
      number: survivor.attempt,
      domain,
      testers: [],
      server,
      disposable: false,
      startedAt: regulator.step.now,
      limitMs: request.deadlineMs,
      overtakenAt: Number.POSITIVE_INFINITY,
      deadlineAt,
    });
  }
  if (abortAgain(regulator, request)) return;
  regulator.lifecycle.toJudge.add(request);
  request.retryDelayMs = FIRST_RETRY_MS;
  retryAdaptively(regulator, request, FIRST_RETRY_MS);
}

function enterClosing(regulator: LifecycleContext, request: PendingRequest): void {
  regulator.attribution.shadows.drop(request);
  if (request.cancellation) blameNobody(request, request.cancellation);
  const hold = holdOf(regulator, request);
  if (hold) {
    request.ending = { kind: "held", hold };
    advance(regulator, request, "held");
  } else askToClose(regulator, request);
}

function blameNobody(request: PendingRequest, { cause, detail }: NonNullable<PendingRequest["cancellation"]>): void {
  const { attempt } = request;
  const nowhere = { server: "", incarnation: "", reads: [], direct: false };
  request.blamed = false;
  request.diagnosis = undefined;
  request.blame = { detector: "deadline", reason: "repeated-timeout", check: cause, detail, attempt, ...nowhere };
}

function enterFetching(regulator: LifecycleContext, request: PendingRequest): void {
  // A verified request cannot be closed. If it is a read whose reply is lost, it has to run again.
  request.cancellation = undefined;
  if (finishFetching(regulator, request)) return;
  askForReply(regulator, request);
  retryAfter(regulator, request, 100);
}

export function finishFetching(regulator: LifecycleContext, request: PendingRequest): boolean {
  const { verified } = request;
  if (verified && isReplyErased(regulator, request)) {
    request.ending = { kind: "expired", isErased: true };
    return advance(regulator, request, "closed");
  }
  const reply = verified && findReply(request, verified.replyDigest);
  if (!verified || reply === undefined || mayBeUnknownToFormer(regulator, request)) return false;
  request.ending = { kind: "reply", reply, changeDigest: verified.change.digest, by: "masters" };
  return advance(regulator, request, "replied");
}

/**
 * Until this regulator's first epoch is settled, a former one may still serve derived reads as of its own last release. They
 * would be stale if this one released a write that the former has not.
 */
function mayBeUnknownToFormer(regulator: LifecycleContext, { abortedAfter, home }: PendingRequest): boolean {
  const isOwn = regulator.epoch > 0 && abortedAfter > regulator.epoch;
  return !isOwn && !isUsable(regulator, regulator.leases.placement.domainOf(home));
}
