/**
 * The suspect lane for requests that match a learned signature (docs/LEARNING.md). Such a request starts with a shadow
 * run, so a failure costs no execution server and no epoch, and blocks nobody. If it passes, it runs in its own worker.
 *
 * The lane is small on purpose. It has one place for established callers and one for all others, who also wait out the
 * pauses of `share.ts`. Where a weak signature's recent matches have mostly passed, further ones take the ordinary path
 * instead of waiting.
 */
import { isLearnedSignatureId, type ScreenedRequest, trimOldest } from "@redoubt/shared";
import type { PendingRequest } from "../logs/index.ts";
import type { AdmittedRecord, QuarantinedRecord } from "../types.ts";
import { demote } from "./changes.ts";
import { considerLearning } from "./lessons.ts";
import type { LearningContext } from "./state.ts";

/** Requests of callers that are not established that may wait for the suspect lane; more get 503. @limit Learning */
const WAITING_MAX = 8;
const WAITING_PER_CALLER_MAX = 2;
const ESTABLISHED_WAITING_MAX = 32;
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

const standingOf = ({ learning, step }: LearningContext, { clientId }: Caller) =>
  learning.standings.of(clientId, step.wall);

const scoreName = (regulator: LearningContext, id: string, caller: Caller): string =>
  `${id} ${standingOf(regulator, caller)}`;

function addToScore(regulator: LearningContext, record: AdmittedRecord, change: number): void {
  const { scores } = regulator.learning.lane;
  const name = scoreName(regulator, record.lane ?? "", record);
  const score = Math.max(-SCORE_MAX, Math.min(SCORE_MAX, (scores.get(name)?.score ?? 0) + change));
  scores.set(name, { score, at: regulator.step.now });
  trimOldest(scores, SCORES_MAX);
}

/** True if a match of this signature takes the ordinary path. */
export function maySkipLane(regulator: LearningContext, id: string, caller: Caller): boolean {
  const { signatures, lane, share } = regulator.learning;
  const { now } = regulator.step;
  const signature = signatures.get(id);
  if (!signature || signature.mode === "count" || signature.mode === "off") return true;
  const recent = lane.scores.get(scoreName(regulator, id, caller));
  if (signature.mode === "enforce" || !recent || recent.score <= 0 || standingOf(regulator, caller) === "distrusted")
    return false;
  const isBusy = lane.running.size > 0 || now < share.pausedUntil;
  return isBusy || (signature.isBroad && now < recent.at + BROAD_EVERY_MS);
}

export function hasRoomInLane(regulator: LearningContext, caller: Caller): boolean {
  const isEstablished = (each: Caller): boolean => standingOf(regulator, each) === "established";
  const waiting = [...regulator.learning.lane.waiting].map(({ record }) => record);
  if (isEstablished(caller)) return waiting.filter(isEstablished).length < ESTABLISHED_WAITING_MAX;
  const own = waiting.filter(({ clientId }) => clientId === caller.clientId).length;
  return own < WAITING_PER_CALLER_MAX && waiting.filter((each) => !isEstablished(each)).length < WAITING_MAX;
}

/** How a request that is ready for dispatch goes on. */
export function routeOf(regulator: LearningContext, request: PendingRequest): "ordinary" | "wait" | "shadow" | "alone" {
  const { record, requestId } = request;
  if (record.lane === undefined) return "ordinary";
  // Screening rules bound their own use of the lane.
  if (!isLearnedSignatureId(record.lane)) return "alone";
  const { lane, share, signatures } = regulator.learning;
  const { now } = regulator.step;
  const known = lane.routes.get(request);
  if (known) return known === "inside" ? "alone" : "ordinary";
  lane.waiting.delete(request);
  if (maySkipLane(regulator, record.lane, record)) {
    lane.routes.set(request, "skipped");
    regulator.learning.screened.delete(requestId);
    return "ordinary";
  }
  const isEstablished = standingOf(regulator, record) === "established";
  const isTaken = [...lane.running.values()].some((other) => other.isEstablished === isEstablished);
  if (isTaken || (!isEstablished && now < share.pausedUntil)) {
    lane.waiting.add(request);
    return "wait";
  }
  lane.routes.set(request, "inside");
  lane.running.set(request, { ...share.begin(now), isEstablished });
  // Variants of an attack must not open the circuit breaker, which would withdraw the signature. Failures of ordinary
  // inputs, and those under a new version, may be a bug.
  request.cameSuspect = !request.onTrial && !(isEstablished && signatures.get(record.lane)?.isBroad);
  regulator.traffic.count("screen.lane");
  return "shadow";
}

/** Frees the places of requests that have ended. */
export function reviewLane(regulator: LearningContext): void {
  const { lane, share } = regulator.learning;
  const before = lane.running.size;
  for (const request of lane.waiting) if (request.state === "ended") lane.waiting.delete(request);
  for (const [request, start] of lane.running) {
    const { state, withheldFor, record, requestId } = request;
    if (state !== "ended" && withheldFor === undefined) continue;
    lane.running.delete(request);
    share.end("lane", start, regulator.step.now);
    const status = regulator.logs.verified(requestId)?.status;
    if (status === undefined) continue;
    addToScore(regulator, record, 1);
    if (status < 400) demote(regulator, record.lane ?? "", "A matching request passed its acceptance test.");
  }
  if (lane.running.size < before) regulator.attribution.callbacks.dispatchWaiting();
}

/** The signature in whose lane the request failed. Undefined if it failed in a real attempt, like any other attack. */
export const laneOfFailure = ({ learning }: LearningContext, request: PendingRequest): string | undefined =>
  learning.lane.routes.get(request) === "inside" && !request.blame?.direct ? request.record.lane : undefined;

/** Called when a request that was executed is quarantined with blame. */
export function noteAttack(regulator: LearningContext, { record }: PendingRequest, entry: QuarantinedRecord): void {
  if (isLearnedSignatureId(record.lane ?? "")) {
    addToScore(regulator, record, -SCORE_MAX);
    regulator.learning.standings.distrust(record.clientId, regulator.step.wall);
  }
  considerLearning(regulator, entry);
}
