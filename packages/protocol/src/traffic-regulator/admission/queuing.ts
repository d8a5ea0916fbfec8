/** Connects admission to the fair queue: assigns callers to classes, and answers the requests that are shed. */
import { type CallerClass, isEndUser, isSystemPrincipal, isUserPrincipal, REPAIR_OPERATION } from "@redoubt/shared";
import { respond } from "../context.ts";
import type { Turn } from "../fairness/index.ts";
import { hasPauseBacklog, isAdmitting } from "../lifecycle/index.ts";
import type { PendingRequest } from "../logs/index.ts";
import { problemResponse, type Refusal } from "../problems.ts";
import type { AdmitRequest } from "../request-types.ts";
import type { AdmittedRecord } from "../types.ts";
import { isScreened } from "./rules/rule-matcher.ts";
import type { AdmissionContext } from "./state.ts";

/** The share of a client's timeout that its request may spend in the queue. */
const WAIT_SHARE = 0.8;
/** Time after an execution server's failure in which a long queue is not shortened. @limit Rate limits */
const BACKLOG_MS = 30_000;
/** Requests of an end user that are withheld or in the suspect lane; more get 429 `too-many-requests`. @limit Rate limits */
const SET_ASIDE_PER_USER_MAX = 64;
/** Such requests can fill L3, so the rest of it is kept for clients with a key. */
const END_USERS_SHARE = 0.75;

const TOO_MANY: Refusal = { problem: "too-many-requests", counted: "client-limit", retryAfterSeconds: 1 };
const OVERLOADED: Refusal = { problem: "overloaded", counted: "overload", retryAfterSeconds: 1 };
const SHED: Refusal = {
  ...TOO_MANY,
  detail: "The service is busy, and this caller has used its share. This attempt was not executed; retry it.",
};
export const SHED_RESPONSE = problemResponse(SHED.problem, SHED);

function classOf({ attribution, step }: AdmissionContext, principal: string): CallerClass {
  if (!isEndUser(principal)) return isSystemPrincipal(principal) ? "system" : "client";
  if (!isUserPrincipal(principal)) return "anonymous";
  return attribution.standings.isEstablished(principal, step.wall) ? "established" : "new";
}

/** Returns the turn if the request may go on now. Otherwise it has been queued or answered. */
export function takeTurn(
  regulator: AdmissionContext,
  request: AdmitRequest,
  principal: string,
  address: string,
): Turn | undefined {
  const { lifecycle, logs, settings } = regulator;
  const { scheduler, quorum } = lifecycle;
  const { now } = regulator.step;
  const turn = scheduler.arrive(request, principal, classOf(regulator, principal), address, now);
  // Steps of repairs and index builds run one at a time, and the requests in flight may be waiting for them.
  if (request.operation === REPAIR_OPERATION || request.indexStep || quorum.isMissing) return turn;
  if (refuseOverRate(regulator, turn)) return undefined;
  if (logs.pendingOf(principal) + turn.caller.waiting >= settings.pendingRequestsPerClientMax)
    refuse(regulator, turn, SHED);
  else if (scheduler.mayStart(turn, now)) return turn;
  else shed(regulator, scheduler.enqueue(turn, settings.pendingRequestsMax - logs.counts.L3, now));
  return undefined;
}

const hasRates = ({ request, caller }: Turn): boolean =>
  isScreened({ operation: request.operation, clientId: caller.name });

/** Answers a request that exceeds a rate limit, and returns true if it did. */
export function refuseOverRate(regulator: AdmissionContext, turn: Turn): boolean {
  const waitMs = hasRates(turn) ? regulator.lifecycle.scheduler.limit(turn, regulator.step.now) : 0;
  if (waitMs === 0) return false;
  refuse(regulator, turn, {
    ...TOO_MANY,
    problem: "rate-limited",
    detail: "The request exceeds a rate limit of the service. It was not executed.",
    retryAfterSeconds: Math.ceil(waitMs / 1_000),
  });
  return true;
}

/** Only a request that is admitted, or that a rule holds, uses up rates. A refused one would take them from other callers. */
export function chargeRates(
  { lifecycle, admission, step }: AdmissionContext,
  turn: Turn,
  record: AdmittedRecord,
): void {
  if (!hasRates(turn)) return;
  lifecycle.scheduler.charge(turn, step.now);
  admission.rules.charge(record, step.now);
}

/** Bounds L3, which also holds the requests that have been set aside. */
export function screenPending({ logs, settings }: AdmissionContext, { caller }: Turn): Refusal | undefined {
  const isUser = isEndUser(caller.name);
  const setAside = logs.pendingOf(caller.name) - caller.running;
  if (isUser && setAside >= SET_ASIDE_PER_USER_MAX) return TOO_MANY;
  const share = !isUser ? 1 : setAside > 0 ? END_USERS_SHARE / 2 : END_USERS_SHARE;
  return logs.counts.L3 >= share * settings.pendingRequestsMax ? OVERLOADED : undefined;
}

/** The suspect lane and the circuit breaker have limits of their own, and must not take up the others' window. */
export const isSetAside = ({ learning, attribution, step }: AdmissionContext, request: PendingRequest): boolean =>
  request.suspect ||
  request.state === "shadowing" ||
  request.state === "closing" ||
  request.withheldFor !== undefined ||
  learning.lane.waiting.has(request) ||
  (request.state === "waiting"
    ? request.record.lane !== undefined || attribution.suspects.has(request.record.clientId, step.now)
    : request.current?.disposable === true);

/** Call at the end of every step. Passes each request whose turn has come to `admit`. */
export function advanceQueue(
  regulator: AdmissionContext,
  admit: (regulator: AdmissionContext, request: AdmitRequest, turn: Turn) => void,
): void {
  const { lifecycle, leases, settings } = regulator;
  const { scheduler } = lifecycle;
  const { now } = regulator.step;
  if (scheduler.isReviewDue(now)) {
    const turns = scheduler.review(now, {
      waitMaxMs: WAIT_SHARE * settings.clientDeadlineMs,
      hasBacklog: leases.servers.hasFailedSince(now - BACKLOG_MS) || hasPauseBacklog(regulator),
      isMachineSlow: regulator.attribution.lateness.overloadWatch.isFound,
      isSetAside: (request) => isSetAside(regulator, request),
    });
    shed(regulator, turns);
    leases.moves.queued = scheduler.waiting;
  }
  if (scheduler.waiting === 0) return;
  // Admission tells them why they cannot be served.
  if (!isAdmitting(regulator) || lifecycle.quorum.isMissing)
    for (const turn of scheduler.takeAll(now)) admit(regulator, turn.request, turn);
  for (let turn = scheduler.next(now); turn; turn = scheduler.next(now)) admit(regulator, turn.request, turn);
}

/** While nothing is being answered, the fault is the cluster's and not the caller's. */
function shed(regulator: AdmissionContext, turns: readonly Turn[]): void {
  const { lifecycle, settings, step } = regulator;
  const isOutage = lifecycle.scheduler.isStalled(step.now, settings.clientDeadlineMs / 4);
  for (const turn of turns) refuse(regulator, turn, isOutage ? OVERLOADED : SHED);
}

function refuse(regulator: AdmissionContext, { request, caller }: Turn, refusal: Refusal): void {
  regulator.traffic.count(`rejected.${refusal.counted}`);
  const response = problemResponse(refusal.problem, refusal);
  regulator.admission.turnedAway.add(request, caller.name, response.status, refusal.problem, regulator.step.wall);
  respond(regulator, request.exchange, response);
}
