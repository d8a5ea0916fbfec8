/**
 * The suspect lane, for requests that match a learned signature (docs/security/learning.md) or whose operation is restricted
 * (docs/security/sanctions.md). Such a request starts with a shadow run, so a failure costs no execution server and no epoch.
 *
 * The lane is small on purpose. It has one place for established callers and one for all others, who also wait out the
 * pauses of `lane-pause.ts`. A request that does not get its place soon is answered with 503. Where a weak signature's recent
 * matches have mostly passed, further ones take the ordinary path instead of waiting.
 */
import { isEndUser, isLearnedSignatureId, isServiceFault, type ScreenedRequest, trimOldest } from "@redoubt/shared";
import { type LaneNeed, laneNeedOf } from "../attribution/index.ts";
import type { PendingRequest } from "../logs/index.ts";
import { problemResponse } from "../problems.ts";
import type { AdmittedRecord, QuarantinedRecord } from "../types.ts";
import { demote } from "./changes.ts";
import { considerLearning } from "./lessons.ts";
import type { LearningContext } from "./state.ts";

/** Requests of callers that are not established that may wait for the suspect lane; more get 503. @limit Learning */
const WAITING_MAX = 8;
/** Time that a request waits for the suspect lane before it gets 503. @limit Learning */
const WAIT_MAX_MS = 4_000;
const WAITING_PER_CALLER_MAX = 2;
const ESTABLISHED_WAITING_MAX = 32;
const RETRY_AFTER_SECONDS = 2;
/** One failure outweighs this many passes. */
const SCORE_MAX = 4;
const SCORES_MAX = 10_000;
/** How often the lane takes a match of a signature that ordinary traffic matches too, while they keep passing. */
const BROAD_EVERY_MS = 10_000;
const SCREENED_MAX = 20_000;

type Caller = Pick<AdmittedRecord, "clientId">;

export function noteScreened({ learning: { screened } }: LearningContext, what: ScreenedRequest): void {
  screened.set(what.requestId, what);
  trimOldest(screened, SCREENED_MAX);
}

const reputationOf = ({ attribution, step }: LearningContext, { clientId }: Caller) =>
  attribution.standings.of(clientId, step.wall);

const scoreName = (regulator: LearningContext, id: string, caller: Caller): string =>
  `${id} ${reputationOf(regulator, caller)}`;

function addToScore(regulator: LearningContext, record: AdmittedRecord, change: number): void {
  const { scores } = regulator.learning.lane;
  const name = scoreName(regulator, record.lane ?? "", record);
  const score = Math.max(-SCORE_MAX, Math.min(SCORE_MAX, (scores.get(name)?.score ?? 0) + change));
  scores.set(name, { score, at: regulator.step.now });
  trimOldest(scores, SCORES_MAX);
}

/** True if a match of this signature takes the ordinary path. */
export function maySkipLane(regulator: LearningContext, id: string, caller: Caller): boolean {
  const { signatures, lane, pause } = regulator.learning;
  const { now } = regulator.step;
  const signature = signatures.get(id);
  if (!signature || signature.mode === "count" || signature.mode === "off") return true;
  const recent = lane.scores.get(scoreName(regulator, id, caller));
  if (signature.mode === "enforce" || !recent || recent.score <= 0 || reputationOf(regulator, caller) === "distrusted")
    return false;
  const isBusy = lane.running.size > 0 || now < pause.until;
  return isBusy || (signature.isBroad && now < recent.at + BROAD_EVERY_MS);
}

export function hasLaneCapacity(regulator: LearningContext, caller: Caller): boolean {
  const { lane, pause } = regulator.learning;
  const isEstablished = (each: Caller): boolean => reputationOf(regulator, each) === "established";
  const waiting = [...lane.waiting.keys()].map(({ record }) => record);
  if (isEstablished(caller)) return waiting.filter(isEstablished).length < ESTABLISHED_WAITING_MAX;
  if (pause.until >= regulator.step.now + WAIT_MAX_MS) return false;
  const own = waiting.filter(({ clientId }) => clientId === caller.clientId).length;
  return own < WAITING_PER_CALLER_MAX && waiting.filter((each) => !isEstablished(each)).length < WAITING_MAX;
}

export const isLaneFull = (regulator: LearningContext, record: AdmittedRecord): boolean =>
  laneNeedOf(regulator, record) === "required" && !hasLaneCapacity(regulator, record);

export function laneFullResponse(
  { learning: { pause }, step }: LearningContext,
  { requestId }: AdmittedRecord,
): ReturnType<typeof problemResponse> {
  const retryAfterSeconds = Math.max(RETRY_AFTER_SECONDS, Math.ceil((pause.until - step.now) / 1_000));
  const detail = "Requests like this one are checked one at a time, and too many are waiting. It was not executed.";
  return problemResponse("overloaded", { requestId, detail, retryAfterSeconds });
}

type Route = "ordinary" | "wait" | "shadow" | "alone";

/** How a request that is ready for dispatch goes on. */
export function routeOf(regulator: LearningContext, request: PendingRequest): Route {
  const { record, requestId } = request;
  const { lane, signatures, screened } = regulator.learning;
  const known = record.lane === undefined ? undefined : lane.routes.get(request);
  if (known === "inside") return "alone";
  const isLearned = record.lane !== undefined && isLearnedSignatureId(record.lane);
  if (isLearned && !known && !maySkipLane(regulator, record.lane, record)) {
    if (!takePlace(regulator, request)) return wait(regulator, request);
    lane.routes.set(request, "inside");
    // Variants of an attack must not open the circuit breaker, which would withdraw the signature. Failures of ordinary
    // inputs, and those under a new version, may be a bug.
    const isOrdinary = reputationOf(regulator, record) === "established" && signatures.get(record.lane)?.isBroad;
    request.cameSuspect = !request.onTrial && !isOrdinary;
    return "shadow";
  }
  if (isLearned && !known) {
    lane.routes.set(request, "skipped");
    screened.delete(requestId);
  }
  const need = needOf(regulator, request);
  if ((need === "required" || need === "if-free") && takePlace(regulator, request)) return "shadow";
  if (need === "sample" && takeSamplePlace(regulator, request)) return "shadow";
  if (need !== "none" && need !== "if-free") return wait(regulator, request);
  if (lane.waiting.size > 0) lane.waiting.delete(request);
  // Screening rules bound their own use of dedicated workers.
  return record.lane === undefined || isLearned ? "ordinary" : "alone";
}

/** Nobody waits for the lane twice, nor after an administrator's release. */
const needOf = (regulator: LearningContext, request: PendingRequest): LaneNeed =>
  request.hasPassedShadowRun || request.suspect || request.internal || request.record.released
    ? "none"
    : laneNeedOf(regulator, request.record);

function takePlace(regulator: LearningContext, request: PendingRequest): boolean {
  const { lane, pause } = regulator.learning;
  const { now } = regulator.step;
  if (lane.running.has(request)) return true;
  if (reputationOf(regulator, request.record) === "established") return occupy(regulator, request, "established");
  // A request that has had an attempt cannot be shed, so it does not wait out a pause either.
  return (now >= pause.until || request.attempt > 0) && occupy(regulator, request, "others");
}

/** Samples are few, so they need no pause, and an attack on another operation cannot crowd them out. */
function takeSamplePlace(regulator: LearningContext, request: PendingRequest): boolean {
  const { learning, leases, step } = regulator;
  if (learning.lane.running.has(request)) return true;
  return !leases.servers.hasBacklog(step.now) && occupy(regulator, request, `sample ${request.record.operation}`);
}

function occupy(
  { learning: { lane, pause }, step, traffic }: LearningContext,
  request: PendingRequest,
  place: string,
): boolean {
  if ([...lane.running.values()].some((other) => other.place === place)) return false;
  lane.waiting.delete(request);
  lane.running.set(request, { ...pause.begin(step.now), place });
  traffic.count("screen.lane");
  return true;
}

function wait({ learning: { lane }, step }: LearningContext, request: PendingRequest): "wait" {
  if (!lane.waiting.has(request)) lane.waiting.set(request, step.now);
  return "wait";
}

/** Sheds the requests that have waited too long, and frees the places of those that need none any more. */
export function reviewLane(regulator: LearningContext): void {
  const { lane, pause } = regulator.learning;
  const { now } = regulator.step;
  for (const [request, since] of lane.waiting) {
    if (request.state === "waiting" && request.attempt === 0 && now - since >= WAIT_MAX_MS)
      regulator.attribution.callbacks.shed(request);
    if (request.state !== "waiting") lane.waiting.delete(request);
  }
  let isFreed = false;
  for (const [request, start] of lane.running) {
    const { state, withheldFor, record, requestId } = request;
    const isLearned = lane.routes.get(request) === "inside";
    if (state !== "ended" && withheldFor === undefined && (isLearned || state === "shadowing")) continue;
    isFreed = lane.running.delete(request);
    pause.end(start, now);
    const status = isLearned ? regulator.logs.verified(requestId)?.status : undefined;
    if (status === undefined) continue;
    addToScore(regulator, record, 1);
    if (status < 400) demote(regulator, record.lane ?? "", "A matching request passed its acceptance test.");
  }
  if (isFreed) regulator.attribution.callbacks.dispatchWaiting();
}

/** The signature in whose lane the request failed. Undefined if it failed in a real attempt, like any other attack. */
export const laneOfFailure = ({ learning }: LearningContext, request: PendingRequest): string | undefined =>
  learning.lane.routes.get(request) === "inside" && !request.blame?.direct ? request.record.lane : undefined;

/** Called when a request that was executed is quarantined with blame. */
export function noteAttack(regulator: LearningContext, { record }: PendingRequest, entry: QuarantinedRecord): void {
  const isLearned = isLearnedSignatureId(record.lane ?? "");
  if (isLearned) addToScore(regulator, record, -SCORE_MAX);
  // Asking for another client's object looks like a fault of the service, and its variants are worth a signature.
  const isOfService = isServiceFault(entry.diagnosis?.cause);
  if (isOfService && isEndUser(record.clientId)) return;
  if (isLearned && !isOfService) regulator.attribution.standings.distrust(record.clientId, regulator.step.wall);
  considerLearning(regulator, entry);
}
