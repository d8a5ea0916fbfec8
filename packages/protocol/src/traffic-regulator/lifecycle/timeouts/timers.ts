/** Sets the timer of a single request. `retries.ts` acts when it fires. */
import type { PendingRequest } from "../../logs/index.ts";
import type { LifecycleContext } from "../state.ts";

/** Members are asked again when answers are missing for this long. */
export const FIRST_RETRY_MS = 100;

/** Arms the request's timer for the earliest of its retry, its attempt's deadline and its clients' timeouts. */
export function schedule(regulator: LifecycleContext, request: PendingRequest): void {
  let due = request.retryAt ?? Number.POSITIVE_INFINITY;
  if (request.state === "running" && request.current) due = Math.min(due, request.current.deadlineAt);
  for (const { expiresAt } of request.exchanges) due = Math.min(due, expiresAt);
  if (due === Number.POSITIVE_INFINITY) return;
  if (request.scheduledAt !== undefined && request.scheduledAt <= due) return;
  request.scheduledAt = due;
  request.timer ??= { request };
  regulator.lifecycle.deadlines.add(due, request.timer);
}

/** Retries after `delayMs`, scaled by the adaptive timeout while the cluster is slow. */
export const retryAdaptively = (regulator: LifecycleContext, request: PendingRequest, delayMs: number): void =>
  retryAfter(regulator, request, delayMs * regulator.lifecycle.adaptiveTimeout.stretch(regulator.logs.counts.L3));

export function retryAfter(regulator: LifecycleContext, request: PendingRequest, delayMs: number): void {
  request.retryAt = regulator.step.now + delayMs;
  schedule(regulator, request);
}
