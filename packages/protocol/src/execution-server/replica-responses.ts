/**
 * Handles the replicas' answers to fetches and their refusals of tickets or changes, and retries fetches that got no
 * answer.
 */

import { type FetchedMessage, LIMITS, membersOf, type RefusedMessage, type ServerName } from "@redoubt/shared";
import { put, send } from "../core.ts";
import { closeBatches } from "./batching.ts";
import { type Engine, type Execution, handledKey, type Step } from "./engine.ts";
import { isBackingOff, isStillWaiting, isUnchanged } from "./fetch-backoff.ts";
import { adoptIntoCache, adoptIntoSnapshot, checkAgainLater, NOTHING } from "./fetching.ts";
import { failExecution, fetchMissing, proceed, PROMPT_FETCHES_MAX } from "./scheduler.ts";

/** Longer than a dedicated worker takes to start. */
const FETCH_TIMEOUT_MS = 5_000;
/** Giving up an attempt costs its domain an epoch, and on a slow machine the regulator waits far beyond the deadline. */
const ATTEMPT_FETCH_TIMEOUT_MS = 60_000;

export function receiveFetched(engine: Engine, step: Step, from: ServerName, message: FetchedMessage): void {
  const execution = engine.fetching.get(message.fetch);
  if (!execution?.fetch || !membersOf(execution.ticket.body).includes(from)) return;
  if (message.objects.length > 2 * LIMITS.versionsPerChangeMax) return;
  const at = execution.at ?? NOTHING;
  const wanted = new Set(execution.objects.filter((object) => !at.has(object)));
  execution.fetch.tally.add(from, message, wanted, at);
  if (execution.at && execution.fetch.tally.isHopeless) {
    failExecution(engine, step, execution, "stale", "the starting versions are no longer available");
    return;
  }
  if (execution.at) adoptIntoSnapshot(execution);
  if (!execution.shadow) adoptIntoCache(engine, execution);
  if (!isStillWaiting(engine, execution)) proceed(engine, step, execution, true);
}

/** A member refused to serve the ticket. The execution fails once t+1 have. */
export function fetchRefused(engine: Engine, step: Step, from: ServerName, message: RefusedMessage): void {
  for (const execution of [...engine.fetching.values()]) {
    const { body } = execution.ticket;
    if (body.requestId !== message.requestId || body.attempt !== message.attempt || !execution.fetch) continue;
    if (!membersOf(body).includes(from)) continue;
    execution.fetch.refusals.add(from);
    if (execution.fetch.refusals.size <= body.faultsTolerated) continue;
    const reason = message.reason === "stale-epoch" ? "stale" : "refused";
    failExecution(engine, step, execution, reason, `the replicas refused the ticket: ${message.reason.slice(0, 64)}`);
  }
}

/** Longer than the regulator's timeout. Measured on the local clock only, because clocks may be skewed. */
const timeoutMs = ({ dependencies }: Engine, { ticket, shadow }: Execution): number =>
  2 * dependencies.application.deadlineMsOf(ticket.body.operation) +
  (shadow ? FETCH_TIMEOUT_MS : ATTEMPT_FETCH_TIMEOUT_MS);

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
    } else if (!isUnchanged(engine, execution) || !fetchMissing(engine, step, execution, false))
      proceed(engine, step, execution);
  }
}

/** Discards the members' answers so far, and restarts the fetches. */
function refetch(engine: Engine, step: Step): void {
  for (const execution of [...engine.fetching.values()]) {
    if (execution.shadow || !execution.fetch) continue;
    engine.fetching.delete(execution.fetch.name);
    execution.fetch = undefined;
    proceed(engine, step, execution);
  }
}

/**
 * Members refused a batch, so this server's view of the domain was wrong. After t+1 refusals no honest majority can accept
 * it: the regulator is notified and the objects are fetched again. The requests are not rerun here, because a second change
 * for the same ticket would prove this server faulty.
 */
export function refused(engine: Engine, step: Step, from: ServerName, message: RefusedMessage): void {
  const sent = engine.outgoing.refuse(from, message);
  if (!sent) return;
  for (const { ticket } of sent.batch) {
    const failure = {
      kind: "executionFailed",
      requestId: ticket.body.requestId,
      attempt: ticket.body.attempt,
      reason: message.reason === "stale-epoch" ? "stale" : "refused",
      detail: `the replicas refused the change: ${message.reason.slice(0, 64)}`,
      alsoInside: [],
    } as const;
    engine.handled.set(handledKey({ ticket, shadow: undefined }), failure);
    put(step, send("traffic-regulator", engine.regulator, failure));
  }
  closeBatches(engine, step);
  engine.cache.doubt();
  refetch(engine, step);
}
