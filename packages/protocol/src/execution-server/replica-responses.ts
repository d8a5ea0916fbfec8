/**
 * Handles the replicas' answers to fetches and their refusals of tickets or changes, and retries fetches that got no
 * answer.
 */

import {
  type FetchedMessage,
  LIMITS,
  type ObjectClusterNumber,
  type RefusedMessage,
  type ServerName,
} from "@redoubt/shared";
import { put, send } from "../core.ts";
import { handledKey, type Engine, type Execution, type Step } from "./engine.ts";
import { isBackingOff, isStillWaiting } from "./fetch-backoff.ts";
import { adoptForShadow, adoptIntoCache, checkAgainLater, clustersOfMembers, NOTHING } from "./fetching.ts";
import { failExecution, PROMPT_FETCHES_MAX, proceed } from "./scheduler.ts";

/** Longer than a dedicated worker takes to start. */
const FETCH_TIMEOUT_MS = 5_000;

export function receiveFetched(engine: Engine, step: Step, from: ServerName, message: FetchedMessage): void {
  const execution = engine.fetching.get(message.fetch);
  const clusters = execution && clustersOfMembers(execution).get(from);
  if (!execution?.fetch || !clusters) return;
  if (message.objects.length > 2 * LIMITS.versionsPerChangeMax) return;
  const { applications } = engine;
  const at = execution.shadow?.at ?? NOTHING;
  const wanted = new Set(
    execution.objects.filter((object) => {
      const cluster = applications.clusterOf(object);
      return cluster !== undefined && clusters.has(cluster) && !at.has(object);
    }),
  );
  execution.fetch.tally.add(from, message, wanted, at, clusters);
  if (execution.shadow && execution.fetch.tally.isHopeless) {
    failExecution(engine, step, execution, "stale", "the starting versions are no longer available");
    return;
  }
  if (execution.shadow) adoptForShadow(execution);
  else adoptIntoCache(engine, execution);
  const isComplete = message.objects.length > 0 || message.tips.length > 0;
  if (isComplete && !isStillWaiting(engine, execution)) proceed(engine, step, execution, true);
}

/** A member refused to serve the ticket. The execution fails once t+1 have. */
export function fetchRefused(engine: Engine, step: Step, from: ServerName, message: RefusedMessage): void {
  for (const execution of [...engine.fetching.values()]) {
    const { body } = execution.ticket;
    if (body.requestId !== message.requestId || body.attempt !== message.attempt || !execution.fetch) continue;
    if (!clustersOfMembers(execution).has(from)) continue;
    execution.fetch.refusals.add(from);
    if (execution.fetch.refusals.size <= body.faultsTolerated) continue;
    const reason = message.reason === "stale-epoch" ? "stale" : "refused";
    failExecution(engine, step, execution, reason, `the replicas refused the ticket: ${message.reason.slice(0, 64)}`);
  }
}

/** Longer than the regulator's timeout. Measured on the local clock only, because clocks may be skewed. */
const timeoutMs = ({ dependencies }: Engine, { ticket }: Execution): number =>
  2 * dependencies.application.deadlineMsOf(ticket.body.operation) + FETCH_TIMEOUT_MS;

/** Beyond its prompt rounds, an execution asks for new objects only at these checks. */
const mayWait = (engine: Engine, execution: Execution, now: number): boolean =>
  isBackingOff(execution, now) && (execution.fetches < PROMPT_FETCHES_MAX || isStillWaiting(engine, execution));

export function retryFetches(engine: Engine, step: Step): void {
  for (const execution of engine.fetching.values()) {
    if (!execution.fetch || execution.fetch.againAt > step.now) return;
    if (step.now - execution.arrivedAt > timeoutMs(engine, execution))
      failExecution(engine, step, execution, "stale", "the fetch from the replicas timed out");
    else if (mayWait(engine, execution, step.now)) {
      checkAgainLater(engine, step, execution, execution.fetch);
      // Another request's fetch may have brought the objects.
      if (!isStillWaiting(engine, execution)) proceed(engine, step, execution, true);
    } else proceed(engine, step, execution);
  }
}

/** Discards the members' answers about these clusters, and restarts the fetches that involve them. */
export function fetchAnew(engine: Engine, step: Step, clusters: ReadonlySet<ObjectClusterNumber>): void {
  for (const execution of [...engine.fetching.values()]) {
    const isConcerned = execution.ticket.body.clusters.some(({ cluster }) => clusters.has(cluster));
    if (!isConcerned || execution.shadow || !execution.fetch) continue;
    engine.fetching.delete(execution.fetch.name);
    execution.fetch = undefined;
    proceed(engine, step, execution);
  }
}

/**
 * Members refused a change, so this server's view of those clusters was wrong. After t+1 refusals no honest majority
 * can accept it: the regulator is notified and the clusters are fetched again. The request is not rerun here, because a
 * second change for the same ticket would prove this server faulty.
 */
export function refused(engine: Engine, step: Step, from: ServerName, message: RefusedMessage): void {
  const { requestId, attempt, reason } = message;
  const sent = engine.outgoing.refuse(from, requestId, attempt, reason);
  if (!sent) return;
  const failure = {
    kind: "executionFailed",
    requestId,
    attempt,
    reason: reason === "stale-epoch" ? "stale" : "refused",
    detail: `the replicas refused the change: ${reason.slice(0, 64)}`,
    alsoInside: [],
  } as const;
  engine.handled.set(handledKey({ ticket: sent.record.ticket, shadow: undefined }), failure);
  put(step, send("traffic-regulator", engine.regulator, failure));
  const { body } = sent.record.ticket;
  engine.cache.doubt(body);
  fetchAnew(engine, step, new Set(body.clusters.map(({ cluster }) => cluster)));
}
